/** Unconditional SET, the most frequent write: it depends on no state, and needs no `Keyspace`. */
import type { Requester } from '@holdfast/frontend';
import { RequestError, type SessionEffect, storeCommand } from '@holdfast/protocol';
import { ok, type Reply } from '../protocol/reply.ts';
import { encodeText } from '../values/text-value.ts';
import { replyErrorOf } from './problems.ts';
import { plainCall, type Unit } from './unit.ts';

/** Undefined unless all units are unconditional SETs. */
export function plainStores(units: readonly Unit[]): SessionEffect[] | undefined {
  const stores: SessionEffect[] = [];
  for (const unit of units) {
    const call = plainCall(unit);
    const set = call?.plainSet;
    if (call === undefined || set === undefined) return undefined;
    stores.push(storeCommand(call.key, encodeText(set.value), set.ttlMs === undefined ? {} : { ttlMs: set.ttlMs }));
  }
  return stores;
}

export function setString(requester: Requester, store: SessionEffect, done: (reply: Reply) => void): void {
  requester.send(store, {
    reply: () => done(ok),
    fail: (_, failure) => done(replyErrorOf(new RequestError(failure), false)),
  });
}
