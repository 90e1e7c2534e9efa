import { type Effect, IdMap } from '@holdfast/protocol';
import type { PagedCollection } from '../collections/paged-collection.ts';
import type { Context } from '../commands/context.ts';
import { hashId } from '../hash.ts';
import { isLive } from '../records/session-record.ts';
import { type Charged, QuotaCharge } from './quota-charge.ts';

/**
 * Computes how the writes of Redis commands (effects) would change quota usage. Other writes are buffered and measured
 * before they are applied, but that buffer cannot hold collection members.
 * @param drafts for each `collection` effect in order, the collection that it would produce
 */
export function chargeOfEffects(
  { state: { quotas }, changes, times }: Context,
  operations: readonly Effect[],
  drafts: readonly PagedCollection[],
): QuotaCharge {
  const charge = new QuotaCharge(quotas);
  const written = new IdMap<Charged | undefined>();
  const replace = (id: string, after: Charged | undefined, keepsUser = false): void => {
    if (!quotas.covers(id)) return;
    const stored = written.has(id) ? undefined : changes.peek(id, hashId(id));
    const before = stored ?? written.get(id);
    const isKept = keepsUser && before !== undefined && (stored === undefined || isLive(stored, times.timeMs));
    const result = after !== undefined && isKept ? { ...after, user: before.user } : after;
    charge.replace(id, before, result);
    written.set(id, result);
  };
  let next = 0;
  for (const effect of operations) {
    if (effect.type === 'delete') for (const id of effect.ids) replace(id, undefined);
    else if (effect.type === 'store' || effect.type === 'collection') {
      const { id, data, user, keepTtl } = effect.type === 'store' ? effect : effect.store;
      const collectionBytes = effect.type === 'store' ? 0 : (drafts[next++]?.sizeBytes ?? 0);
      replace(id, { sizeBytes: data.length, collectionBytes, user }, keepTtl);
    }
  }
  return charge;
}
