import {
  type Effect,
  type EffectsDependencies,
  isRequestError,
  isStreamDelivery,
  limits,
  RequestError,
  type RequestOf,
  type TxnOperation,
} from '@holdfast/protocol';
import { encodeHead } from '../collections/head.ts';
import type { PagedCollection } from '../collections/paged-collection.ts';
import { hashId } from '../hash.ts';
import { admitCreation } from '../policies/admit-creation.ts';
import { refusalOfDeliveries } from '../quotas/deliveries.ts';
import { chargeOfEffects } from '../quotas/effect-charge.ts';
import { isLive } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { draftCollections, reserveCollectionIds } from './collection-commands.ts';
import { type Context, done } from './context.ts';
import { causeInEffects } from './end-causes.ts';
import { runPersist } from './persist-command.ts';
import { runDelete, runStore, runTouch } from './session-commands.ts';

/**
 * Applies the writes (effects) that the leader computed for Redis commands, or replies `retry` if they are stale.
 *
 * The leader may have computed them on top of earlier effects that were not applied yet. Two checks make that safe:
 * - The entry must be at the expected `index`, which shows that no other entry came between.
 * - `revision` or `dependencies.position` must match the state, which shows that no earlier effects were skipped or
 *   refused.
 */
export function runEffects(context: Context, command: RequestOf<'effects'>): Reply {
  const { index, revision, dependencies, operations, causes, output } = command;
  const { state, recent, deletions, times } = context;
  if (index !== undefined && index !== state.appliedIndex + 1) return retryExecution();
  const isStale =
    dependencies === undefined ? revision !== null && revision !== state.revision : !holds(context, dependencies);
  if (isStale) return retryExecution();
  try {
    if (context.work.isEnforced) checkReplaced(context, operations);
    applyEffects(causes.length === 0 ? context : withCauses(context, command), operations);
  } catch (error) {
    // Other writes filled the quota after the leader executed these commands. Execute again to see which still fit.
    if (dependencies !== undefined && isRequestError(error) && error.code === 'QUOTA_EXCEEDED') return retryExecution();
    throw error;
  }
  if (dependencies !== undefined) state.lastRound = { round: dependencies.round, applied: dependencies.position + 1 };
  recent.noteCauses(state.revision + 1, causes);
  for (const { id, cause } of causes) if (cause === 'dropped') deletions.countDrop(id, hashId(id), times.timeMs);
  return done('effects', { outcome: 'applied', output });
}

function withCauses(context: Context, command: RequestOf<'effects'>): Context {
  const renamedIds = new Set(command.causes.filter(({ cause }) => cause === 'rename_to').map(({ id }) => id));
  return { ...context, causeOfDelete: causeInEffects(command), renamedIds };
}

/**
 * Whether all earlier effects of the round (a series of requests that the leader executed in order) were applied, and
 * the keys that this request read are unchanged. A changed key means that the leader overlooked a pending write, and
 * must execute the request again.
 */
function holds({ state, changes, times, recent }: Context, { round, position, reads }: EffectsDependencies): boolean {
  if (position > 0 && (state.lastRound?.round !== round || state.lastRound.applied !== position)) return false;
  const isCurrent = reads.every(({ id, revision, expiresAt }) => {
    const record = changes.peek(id, hashId(id));
    if (record === undefined || !isLive(record, times.timeMs)) return revision === null;
    return record.revision === revision && record.expiresAt === expiresAt;
  });
  if (!isCurrent) recent.staleEffects += 1;
  return isCurrent;
}

/**
 * For a large batch of effects, charges the replaced records and their per-user indexes to the work budget before
 * anything changes. The leader executes without those indexes, so this is checked only when the entry is applied.
 * @throws {RequestError} TOO_LARGE
 */
function checkReplaced({ applied, changes, contents, work }: Context, operations: readonly Effect[]): void {
  if (countWrites(operations) <= limits.txnOperationsMax) return;
  work.bounded(() => {
    for (const effect of operations) {
      const write = effect.type === 'collection' ? effect.store : effect;
      if (write.type === 'touch' || write.type === 'persist') continue;
      if (write.type === 'delete') contents.live.userIndexes.expectRemovals(write.ids.length);
      for (const id of write.type === 'delete' ? write.ids : [write.id]) {
        const from = changes.peek(id, hashId(id))?.user ?? null;
        applied.chargeMove(from, write.type === 'delete' ? null : write.keepTtl ? from : write.user);
      }
    }
  });
}

export function countWrites(operations: readonly (Effect | TxnOperation)[]): number {
  return operations.reduce((sum, effect) => sum + (effect.type === 'delete' ? effect.ids.length : 1), 0);
}

export function retryExecution(): Reply {
  return done('effects', { outcome: 'retry', output: null });
}

/**
 * Changes nothing, and returns the collections as the effects would leave them.
 * @throws {RequestError} QUOTA_EXCEEDED, VALIDATION, TOO_LARGE
 */
export function checkEffects(context: Context, operations: readonly Effect[]): PagedCollection[] {
  const drafts = draftCollections(context, operations);
  if (context.state.quotas.all.length === 0) return drafts;
  const charge = chargeOfEffects(context, operations, drafts);
  const refusal = operations.every(isStreamDelivery)
    ? refusalOfDeliveries(context, charge, operations, drafts)
    : charge.refusal(context.pendingCharge);
  if (refusal !== undefined) throw new RequestError(refusal);
  return drafts;
}

/** @throws {RequestError} as `checkEffects`, with nothing changed */
export function applyEffects(context: Context, operations: readonly Effect[]): void {
  const drafts = checkEffects(context, operations);
  reserveCollectionIds(context, operations);
  const stored: PagedCollection[] = [];
  let next = 0;
  for (const operation of operations) {
    if (operation.type === 'store') runStore(context, operation);
    else if (operation.type === 'touch') runTouch(context, operation, true);
    else if (operation.type === 'persist') runPersist(context, operation);
    else if (operation.type === 'delete') runDelete({ ...context, isAtomic: true }, operation);
    else {
      const draft = drafts[next++] as PagedCollection;
      const { id } = operation.store;
      if (!admitCreation(context, id, hashId(id), false)) continue;
      const reply = runStore(context, { ...operation.store, data: encodeHead(draft.pager.head) }, draft.sizeBytes);
      if (!reply.ok) throw new Error('the head of a collection was not stored');
      stored.push(draft);
    }
  }
  // Write the collections' pages last: a rename sends watchers the old key's contents, which must be read from the
  // unchanged pages.
  for (const { pager } of stored) pager.commit(context.pages.write);
}
