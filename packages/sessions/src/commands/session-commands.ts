/** Commands on whole sessions. They depend only on the context and the command. */

import { type ExpireCommand, type RequestOf, stringHeadBytes } from '@holdfast/protocol';
import { hashId, hashLabels } from '../hash.ts';
import { admitCreation } from '../policies/admit-creation.ts';
import { GROUP_LENGTH } from '../records/record-store.ts';
import {
  expiryAfterTouch,
  expiryFrom,
  isLive,
  logicalBytes,
  metadataOf,
  withTimes,
} from '../records/session-record.ts';
import type { Reply, SessionRecord } from '../types.ts';
import { type Context, conflict, done, getLive, notFound } from './context.ts';
import { byId } from './end-causes.ts';
import { allChanged } from './field-revisions.ts';
import { removeByIds, removeWithinBudget } from './remove-within-budget.ts';
import { revise } from './session-changes.ts';
import { enforceUserLimit } from './user-commands.ts';

/** @param collectionBytes the collection's total size, if the data is the root record of a Redis collection */
export function runStore(context: Context, command: RequestOf<'store'>, collectionBytes = 0): Reply {
  const { state, changes } = context;
  const { timeMs } = context.times;
  const { id, ifRevision } = command;
  const idHash = hashId(id);
  const stored = changes.peek(id, idHash);
  const live = stored !== undefined && isLive(stored, timeMs) ? stored : undefined;
  if (command.ifAbsent && live !== undefined) return conflict(id, live.revision);
  if (ifRevision !== null && live?.revision !== ifRevision) return conflict(id, live?.revision ?? null);

  const keepsLabels = command.keepTtl && live !== undefined;
  const { tags, ttlMs, lifetimeMs } = keepsLabels ? live : command;
  const user = live !== undefined && (keepsLabels || keepsUser(context, command, live)) ? live.user : command.user;
  // A dropped write must not end the user's other sessions, so it is not checked against their limit.
  const isAdmitted = stored !== undefined || admitCreation(context, id, idHash, command.ifAbsent);
  const refusal = enforceUserLimit(context, id, live?.user ?? null, user, isAdmitted ? command.userLimit : null);
  if (refusal !== undefined) return refusal;

  const revision = state.revision + 1;
  const { data } = command;
  const createdAt = live?.createdAt ?? timeMs;
  const fields = allChanged(revision);
  const record: SessionRecord = {
    id,
    shard: idHash % state.counters.shards,
    data,
    sizeBytes: data.length,
    collectionBytes,
    createdAt,
    lastAccessedAt: Math.max(live?.lastAccessedAt ?? 0, timeMs),
    expiresAt: keepsLabels ? live.expiresAt : expiryFrom(timeMs, ttlMs, createdAt, lifetimeMs),
    ttlMs,
    lifetimeMs,
    accessCount: live?.accessCount ?? 0,
    createdRevision: live?.createdRevision ?? revision,
    revision,
    user,
    tags,
    fieldsRevision: fields.fieldsRevision,
    fields: fields.fields,
    idHash,
    dataHash: context.hashBytes(data, 0) >>> 0,
    labelsHash: keepsLabels ? live.labelsHash : hashLabels(user, tags),
    fieldsHash: fields.fieldsHash,
  };
  const kind = context.renamedIds?.has(record.id) ? 'rename' : 'write';
  return done('store', isAdmitted ? changes.put(stored, record, kind) : metadataOf(record));
}

/**
 * Under a policy, a Redis SET keeps the session's user, which it has no way to name. It arrives as an unconditional
 * `store` of a string, even from a proxy of an earlier release. A native `store` of that shape cannot be told from it.
 */
function keepsUser(
  { state }: Context,
  { id, data, user, ifRevision }: RequestOf<'store'>,
  live: SessionRecord,
): boolean {
  if (user !== null || live.user === null || ifRevision !== null) return false;
  return stringHeadBytes(data[0] ?? 0) !== undefined && state.policies.policyOf(id) !== undefined;
}

/** @param isChange the session gets a new revision even if its TTL stays the same */
export function runTouch(context: Context, command: RequestOf<'touch'>, isChange = false): Reply {
  const { state, changes } = context;
  const { timeMs } = context.times;
  const record = getLive(context, command.id);
  if (record === undefined) return notFound(command.id);
  const ttlMs = command.ttlMs ?? record.ttlMs;
  const expiresAt = expiryAfterTouch(record, ttlMs, timeMs);
  const lastAccessedAt = Math.max(record.lastAccessedAt, timeMs);
  const isTouch = !isChange && ttlMs === record.ttlMs;
  const revision = isTouch ? record.revision : state.revision + 1;
  const touched = withTimes(record, lastAccessedAt, expiresAt, ttlMs, revision);
  return done('touch', revise(changes, record, touched, isTouch));
}

export function runDelete(context: Context, { ids }: RequestOf<'delete'>): Reply {
  return done('delete', removeByIds(context, ids, context.causeOfDelete ?? byId));
}

export function runExpire(context: Context, command: ExpireCommand): Reply {
  const { state, changes, times, contents } = context;
  const { records, userIndexes } = contents.live;
  let removed = 0;
  userIndexes.expectRemovals(command.ids.length);
  const hashes = command.ids.map(hashId);
  const left = removeWithinBudget(context, command.ids, (id, at) => {
    if (at % GROUP_LENGTH === 0) records.table.prefetch(hashes.slice(at, at + GROUP_LENGTH), true);
    const record = changes.peek(id, hashes[at] as number);
    if (record === undefined || isLive(record, times.timeMs)) return 0;
    changes.remove(record, 'expired');
    removed += 1;
    return logicalBytes(record);
  });
  state.expiredTotal += removed;
  const removedSinceLastCleanup = state.expiredTotal - state.expiredAtCleanup;
  if (command.endsCleanup === true) state.expiredAtCleanup = state.expiredTotal;
  return done('expire', { removed, removedSinceLastCleanup, left });
}
