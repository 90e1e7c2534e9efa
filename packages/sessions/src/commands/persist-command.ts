import type { RequestOf } from '@holdfast/protocol';
import { expiryFrom, withTimes } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { type Context, done, getLive, notFound } from './context.ts';

export function runPersist(context: Context, { id }: RequestOf<'persist'>): Reply {
  const { state, changes } = context;
  const { timeMs } = context.times;
  const record = getLive(context, id);
  if (record === undefined) return notFound(id);
  const lastAccessedAt = Math.max(record.lastAccessedAt, timeMs);
  const expiresAt = expiryFrom(timeMs, null, record.createdAt, record.lifetimeMs);
  const persisted = withTimes(record, lastAccessedAt, expiresAt, null, state.revision + 1);
  return done('persist', changes.put(record, persisted));
}
