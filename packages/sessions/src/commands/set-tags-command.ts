import type { RequestOf } from '@holdfast/protocol';
import { hashLabels } from '../hash.ts';
import { plain } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { type Context, conflict, done, getLive } from './context.ts';

export function runSetTags(context: Context, { id, tags, ifRevision }: RequestOf<'set-tags'>): Reply {
  const record = getLive(context, id);
  if (record?.revision !== ifRevision) return conflict(id, record?.revision ?? null);
  const after = plain(record);
  after.tags = tags;
  after.labelsHash = hashLabels(record.user, tags);
  after.revision = context.state.revision + 1;
  return done('set-tags', context.changes.put(record, after));
}
