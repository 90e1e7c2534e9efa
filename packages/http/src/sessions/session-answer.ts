/** How one session is answered. */

import { itemDocument, sessionDocument } from '@holdfast/api-json';
import { decodeStored, type Session, type SessionMetadata } from '@holdfast/protocol';
import { etagOf } from '../api/conditions.ts';
import { bytesType } from '../api/content.ts';
import { type Answer, json } from '../exchange/answer.ts';
import type { Asked } from '../exchange/route.ts';

/** With its data: bytes as they are to those who ask for them. */
export function sessionAnswer(session: Session, { headers }: Asked): Answer {
  const data = decodeStored(session.data);
  if (!(data instanceof Uint8Array) || !headers.accept?.includes(bytesType)) {
    return withRevision(json(sessionDocument(session, data)), session.metadata);
  }
  return withRevision({ status: 200, headers: { 'content-type': bytesType }, body: data }, session.metadata);
}

/** After a change, or without the data. */
export function changedAnswer(id: string, metadata: SessionMetadata): Answer {
  return withRevision(json(itemDocument({ id, metadata })), metadata);
}

export function withRevision(answer: Answer, { revision }: SessionMetadata): Answer {
  return { ...answer, headers: { ...answer.headers, etag: etagOf(revision) } };
}
