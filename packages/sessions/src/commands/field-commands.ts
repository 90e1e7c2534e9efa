/** Commands on top-level fields of session data. All other bytes of the data are preserved exactly. */

import {
  dataOfFields,
  decodeNumber,
  encodeNumber,
  type FieldValue,
  isSameValue,
  limitsAt,
  type RequestOf,
  spliceFields,
} from '@holdfast/protocol';
import { hashId, hashLabels } from '../hash.ts';
import { admitCreation } from '../policies/admit-creation.ts';
import { expiryFrom, metadataOf, plain, type WritableRecord } from '../records/session-record.ts';
import type { Reply, SessionRecord } from '../types.ts';
import { type Context, conflict, done, getLive, notFound, refused } from './context.ts';
import { allChanged, revisionOfField, withChanged } from './field-revisions.ts';
import { type Fields, parseFields } from './parse-fields.ts';
import { revise } from './session-changes.ts';
import { enforceUserLimit } from './user-commands.ts';

/** By field: its new value, undefined where it is removed. */
type FieldChanges = ReadonlyMap<string, Uint8Array | undefined>;

export function runPatch(context: Context, command: RequestOf<'patch'>): Reply {
  const { changes } = context;
  const { id, ifRevision } = command;
  const record = getLive(context, id);
  if (record === undefined) return ifRevision === null ? notFound(id) : conflict(id, null);
  if (ifRevision !== null && record.revision !== ifRevision) return conflict(id, record.revision);
  const fields = parseFields(context, record);
  const changed = differing(fields, wantedBy(command.set, command.unset));
  const patched = withFields(context, record, fields, changed);
  return done('patch', revise(changes, record, patched, changed.size === 0));
}

export function runSave(context: Context, command: RequestOf<'save'>): Reply {
  const { state, changes } = context;
  const { timeMs } = context.times;
  const { id, baseRevision, ownChanges, policy, labels } = command;
  const record = getLive(context, id);
  // The session that the client read was deleted, even if a newer session has its ID. A save must not undo a logout.
  if (record === undefined || record.createdRevision > baseRevision)
    return done('save', { metadata: null, conflicts: 0 });

  const fields = parseFields(context, record);
  const wanted = wantedBy(command.set, command.unset);
  if (policy === 'last-write')
    for (const name of fields.spans.keys()) if (!wanted.has(name)) wanted.set(name, undefined);
  const changed = differing(fields, wanted);
  const seen = new Map(ownChanges.map(({ field, revision }) => [field, revision]));
  const history = { fields: record.fields, fieldsRevision: record.fieldsRevision, fieldsHash: record.fieldsHash };
  let conflicts = 0;
  for (const name of changed.keys()) {
    if (revisionOfField(history, name) > Math.max(baseRevision, seen.get(name) ?? 0)) conflicts += 1;
  }
  if (policy === 'reject' && conflicts > 0) return conflict(id, record.revision);
  const after = withFields(context, record, fields, changed);

  const { user, tags, userLimit } = labels ?? { user: record.user, tags: record.tags, userLimit: null };
  const refusal = enforceUserLimit(context, id, record.user, user, userLimit);
  if (refusal !== undefined) return refusal;
  const labelsHash = labels === null ? record.labelsHash : hashLabels(user, tags);
  const ttlMs = command.ttlMs ?? record.ttlMs;
  const lifetimeMs = command.lifetimeMs ?? record.lifetimeMs;
  const isSameExpiry = ttlMs === record.ttlMs && lifetimeMs === record.lifetimeMs;
  const isTouch = changed.size === 0 && isSameExpiry && isSameLabels(record, user, tags);
  after.expiresAt = expiryFrom(timeMs, ttlMs, record.createdAt, lifetimeMs);
  after.ttlMs = ttlMs;
  after.lifetimeMs = lifetimeMs;
  after.user = user;
  after.tags = tags;
  after.labelsHash = labelsHash;
  if (!isTouch) after.revision = state.revision + 1;
  state.conflictsTotal += conflicts;
  return done('save', { metadata: revise(changes, record, after, isTouch), conflicts });
}

export function runIncrement(context: Context, command: RequestOf<'increment'>): Reply {
  const { changes } = context;
  const { id, field, by } = command;
  const record = getLive(context, id);
  if (record === undefined) return command.create ? createCounter(context, command) : notFound(id);
  const fields = parseFields(context, record);
  const span = fields.spans.get(field);
  const current = span === undefined ? 0 : decodeNumber(fields.data.subarray(span.valueStart, span.end));
  const value = current === undefined ? Number.NaN : current + by;
  if (!isCountable(value)) return refused(notCountable(field));
  const changed = differing(fields, new Map([[field, encodeNumber(value)]]));
  const after = withFields(context, record, fields, changed);
  const metadata = revise(changes, record, after, changed.size === 0);
  return done('increment', { value, metadata });
}

function createCounter(context: Context, { id, field, by, ttlMs }: RequestOf<'increment'>): Reply {
  const { state, changes, hashBytes } = context;
  const { timeMs } = context.times;
  if (!isCountable(by)) return refused(notCountable(field));
  const idHash = hashId(id);
  const revision = state.revision + 1;
  const data = dataOfFields(new Map([[field, encodeNumber(by)]]));
  const record: SessionRecord = {
    id,
    shard: idHash % state.counters.shards,
    data,
    sizeBytes: data.length,
    collectionBytes: 0,
    createdAt: timeMs,
    lastAccessedAt: timeMs,
    expiresAt: expiryFrom(timeMs, ttlMs, timeMs, null),
    ttlMs,
    lifetimeMs: null,
    accessCount: 0,
    createdRevision: revision,
    revision,
    user: null,
    tags: [],
    ...allChanged(revision),
    idHash,
    dataHash: hashBytes(data, 0) >>> 0,
    labelsHash: hashLabels(null, []),
  };
  const isAdmitted = admitCreation(context, id, idHash, false);
  const metadata = isAdmitted ? changes.put(changes.get(id, idHash), record) : metadataOf(record);
  return done('increment', { value: by, metadata });
}

function wantedBy(set: readonly FieldValue[], unset: readonly string[]): Map<string, Uint8Array | undefined> {
  const wanted = new Map<string, Uint8Array | undefined>();
  for (const { field, value } of set) wanted.set(field, value);
  for (const field of unset) wanted.set(field, undefined);
  return wanted;
}

function differing({ data, spans }: Fields, wanted: FieldChanges): FieldChanges {
  const changes = new Map<string, Uint8Array | undefined>();
  for (const [name, value] of wanted) {
    const span = spans.get(name);
    const current = span === undefined ? undefined : data.subarray(span.valueStart, span.end);
    const isSame = value === undefined || current === undefined ? value === current : isSameValue(current, value);
    if (!isSame) changes.set(name, value);
  }
  return changes;
}

/** Copies the record, applies the field changes, and sets its last access time to now. */
function withFields(
  { state, times, hashBytes }: Context,
  record: SessionRecord,
  fields: Fields,
  changed: FieldChanges,
): WritableRecord {
  const after = plain(record);
  after.lastAccessedAt = Math.max(after.lastAccessedAt, times.timeMs);
  if (changed.size === 0) return after;
  after.data = spliceFields(fields.data, fields.spans, changed, limitsAt(state.version).valueBytesMax);
  after.sizeBytes = after.data.length;
  // If the session was a Redis hash stored in pages, it is now a single value.
  after.collectionBytes = 0;
  after.dataHash = hashBytes(after.data, 0) >>> 0;
  after.revision = state.revision + 1;
  return Object.assign(after, withChanged(after, changed, after.revision, state.version));
}

function isSameLabels(record: SessionRecord, user: string | null, tags: readonly string[]): boolean {
  return user === record.user && tags.length === record.tags.length && tags.every((tag, i) => tag === record.tags[i]);
}

/** Integers must stay exact, or an increment could succeed without changing the counter. */
function isCountable(value: number): boolean {
  return Number.isFinite(value) && (!Number.isInteger(value) || Number.isSafeInteger(value));
}

function notCountable(field: string) {
  return {
    code: 'VALIDATION',
    problem: `the field ${field} does not hold a number that this can be added to`,
    hint: 'increment numbers only, and whole ones below 2^53',
  } as const;
}
