/** A fast path for unconditional SET, the most frequent write. It reads no state, so it is proposed to Raft directly. */
import { type SessionEffect, storeCommand } from '@holdfast/protocol';
import { encodeText } from '../values/text-value.ts';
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
