/** GET and unconditional SET, the most frequent commands: each is one request, and needs no `Keyspace`. */
import type { Requester } from '@holdfast/frontend';
import { type Effect, passingCopy, RequestError, type Session, storeCommand } from '@holdfast/protocol';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { decodeText, encodeText, textIn } from '../values/text-value.ts';
import { typeOf } from '../values/value.ts';
import { replyErrorOf, wrongType } from './problems.ts';
import { soleCall, type Unit } from './unit.ts';

/** Undefined unless all units are unconditional SETs. */
export function plainStores(units: readonly Unit[]): Effect[] | undefined {
  const stores: Effect[] = [];
  for (const unit of units) {
    const call = soleCall(unit);
    const set = call?.plainSet;
    if (call === undefined || set === undefined) return undefined;
    stores.push(storeCommand(call.key, encodeText(set.value), set.ttlMs === undefined ? {} : { ttlMs: set.ttlMs }));
  }
  return stores;
}

export function setString(requester: Requester, store: Effect, done: (reply: Reply) => void): void {
  requester.send(store, {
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
    return typeOf(session.data) === 'string' ? decodeText(session.data) : new ReplyError(wrongType);
  } catch (error) {
    return replyErrorOf(error, true);
  }
}
