/** `regenerate`, which moves a session to a new ID, and `take`, which returns and deletes it. */

import { copyOf } from '@holdfast/base';
import { limits, type RequestOf, type Session, tooLarge } from '@holdfast/protocol';
import { isStream, memberCountOf, requireNativeData } from '../collections/native-data.ts';
import { hashId } from '../hash.ts';
import { admitCreation } from '../policies/admit-creation.ts';
import { isLive, logicalBytes, metadataOf, plain } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { type Context, conflict, done, notFound } from './context.ts';
import { allChanged } from './field-revisions.ts';
import { PARSE_BYTES } from './work-meter.ts';

/**
 * Moves a session to a new ID. The session gets a new `createdRevision`, so that a client that has read an earlier
 * session under `newId` cannot save over it.
 */
export function runRegenerate(context: Context, { id, newId }: RequestOf<'regenerate'>): Reply {
  const { state, changes, times, admitted = [] } = context;
  const { timeMs } = times;
  const record = changes.get(id, hashId(id));
  if (record === undefined || !isLive(record, timeMs)) return notFound(id);
  const idHash = hashId(newId);
  const existing = changes.peek(newId, idHash);
  if (existing !== undefined && isLive(existing, timeMs)) return conflict(newId, existing.revision);
  admitCreation(context, newId, idHash, true);
  const revision = state.revision + 1;
  changes.remove(record, 'renamed');
  const moved = plain(record);
  Object.assign(moved, allChanged(revision));
  moved.id = newId;
  moved.idHash = idHash;
  moved.shard = idHash % state.counters.shards;
  moved.lastAccessedAt = Math.max(record.lastAccessedAt, timeMs);
  moved.createdRevision = revision;
  moved.revision = revision;
  for (const login of admitted) if (login.id === id) login.id = newId;
  return done('regenerate', changes.put(existing, moved, 'rename'));
}

export function runTake({ changes, pages, times, work }: Context, { id }: RequestOf<'take'>): Reply {
  const record = changes.get(id, hashId(id));
  if (record === undefined || !isLive(record, times.timeMs)) return notFound(id);
  const sizeBytes = logicalBytes(record);
  if (sizeBytes > limits.takeBytesMax) throw tooLarge('the data to take', sizeBytes, limits.takeBytesMax);
  // Charge the work of encoding a stream here. `changes.remove` charges for other collections, which it encodes for
  // watchers.
  if (isStream(record)) work.charge(PARSE_BYTES * memberCountOf(record, pages.read));
  const answer: Session = { id, data: copyOf(requireNativeData(record, pages.read)), metadata: metadataOf(record) };
  changes.remove(record, 'deleted');
  return done('take', answer);
}
