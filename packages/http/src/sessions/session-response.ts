import { metadataDocument, sessionDocument } from '@holdfast/api-json';
import type { Requester } from '@holdfast/frontend';
import { decodeStored, type Session, type SessionMetadata } from '@holdfast/protocol';
import { etagOf } from '../api/conditions.ts';
import { BYTES_TYPE } from '../api/content.ts';
import { type HttpResponse, json } from '../exchange/http-response.ts';
import type { HttpRequest } from '../exchange/route.ts';

/** Responds with a session and its data. Binary data is sent raw if the Accept header asks for it. */
export function sessionResponse(session: Session, { headers, requester }: HttpRequest): HttpResponse {
  const data = decodeStored(session.data);
  if (!(data instanceof Uint8Array) || !headers.accept?.includes(BYTES_TYPE)) {
    return withRevision(json(sessionDocument(session, data, wallOffsetOf(requester))), session.metadata);
  }
  return withRevision({ status: 200, headers: { 'content-type': BYTES_TYPE }, body: data }, session.metadata);
}

export function metadataResponse(
  requester: Requester,
  id: string,
  metadata: SessionMetadata,
  details?: object,
): HttpResponse {
  const document = { id, ...details, metadata: metadataDocument(metadata, wallOffsetOf(requester)) };
  return withRevision(json(document), metadata);
}

function withRevision(response: HttpResponse, { revision }: SessionMetadata): HttpResponse {
  return { ...response, headers: { ...response.headers, etag: etagOf(revision) } };
}

/**
 * The milliseconds to add to a stored timestamp to get the members' wall clock time, which the API uses. Stored
 * timestamps use a separate clock, with which the leader stamps Raft entries.
 */
export function wallOffsetOf({ service }: Requester): number {
  return service.state.wallOffsetMs();
}
