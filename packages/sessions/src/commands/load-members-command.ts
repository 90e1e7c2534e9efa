import {
  collectionEffect,
  type Effect,
  encodeMemberChanges,
  loadedTag,
  type MemberChange,
  type RequestOf,
  storeCommand,
} from '@holdfast/protocol';
import { openCollection } from '../collections/paged-collection.ts';
import { hashId } from '../hash.ts';
import { admitCreation } from '../policies/admit-creation.ts';
import { expiryFrom, metadataOf } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { type Context, conflict, done, notFound, peekLive } from './context.ts';
import { applyEffects } from './effects-command.ts';

export function runLoadMembers(context: Context, command: RequestOf<'load-members'>): Reply {
  const { id, kind, base, ttlMs } = command;
  const { timeMs } = context.times;
  let size = 0;
  if (base !== null) {
    const record = peekLive(context, base.id);
    if (record?.revision !== base.revision || record.collectionBytes === 0) return notFound(base.id);
    size = openCollection(record.data, context.pages.read).size;
  }
  const revision = peekLive(context, id)?.revision ?? null;
  if (revision !== command.ifRevision) return conflict(id, revision);
  admitCreation(context, id, hashId(id), true);

  const changes = command.members.map(
    (member, i): MemberChange =>
      kind === 'list' ? { type: 'insert', rank: size + i, value: member.value } : { type: 'put', ...member },
  );
  const tag = loadedTag({ revision: context.state.revision + 1, expiresAt: expiryFrom(timeMs, ttlMs, timeMs, null) });
  const store = storeCommand(id, encodeMemberChanges(changes), { tags: [...new Set([...command.tags, tag])] });
  const effects: Effect[] = [collectionEffect({ ...store, ttlMs }, kind, base?.id ?? null)];
  if (base !== null && base.id !== id) effects.unshift({ type: 'delete', ids: [base.id] });
  applyEffects(context, effects);
  const stored = peekLive(context, id);
  if (stored === undefined) throw new Error('a loaded collection is missing');
  return done('load-members', metadataOf(stored));
}
