/** GET and unconditional SET, the most frequent commands: each is one request, and needs no `Keyspace`. */
import type { Requester } from '@holdfast/frontend';
import { passingCopy, RequestError, type Session, storeCommand } from '@holdfast/protocol';
import { ok, type Reply } from '../protocol/reply.ts';
import { encodeText, textIn } from '../values/text-value.ts';
import { Keyspace } from './keyspace.ts';
import { replyErrorOf } from './problems.ts';

/** A string that replaces whatever its key holds. */
export interface PlainSet {
  readonly value: Uint8Array;
  readonly ttlMs: number | undefined;
}

export function setString(
  requester: Requester,
  id: string,
  { value, ttlMs }: PlainSet,
  done: (reply: Reply) => void,
): void {
  requester.send(storeCommand(id, encodeText(value), ttlMs === undefined ? {} : { ttlMs }), {
    reply: () => done(ok),
    fail: (_, failure) => done(replyErrorOf(new RequestError(failure), false)),
  });
}

export function getString(requester: Requester, id: string, done: (reply: Reply) => void): void {
  requester.send(
    { type: 'get', id, stale: false },
    {
      reply: (_, __, session) => done(replyOf(session as Session)),
      fail: (_, failure) => done(failure.code === 'NOT_FOUND' ? null : replyErrorOf(new RequestError(failure), true)),
    },
  );
}

function replyOf(session: Session): Reply {
  const text = textIn(session.data);
  // The node may use its memory for something else later.
  if (text !== undefined) return passingCopy(text);
  // A hash, a set, or what another program has stored.
  try {
    return new Keyspace(new Map([[session.id, session]]), 0).string(session.id) ?? null;
  } catch (error) {
    return replyErrorOf(error, true);
  }
}
