import {
  type CollectionEffect,
  collectionPageBytes,
  decodeMemberChanges,
  type Effect,
  invalid,
  limits,
  type RequestOf,
  tooLarge,
} from '@holdfast/protocol';
import { collectionKindOf } from '../collections/head.ts';
import { newCollection, openCollection, type PagedCollection } from '../collections/paged-collection.ts';
import { hashId } from '../hash.ts';
import type { Reply } from '../types.ts';
import { type Context, done } from './context.ts';
import { commandWorkBytes, tooMuchWork } from './work-meter.ts';

/**
 * Applies the `collection` effects, in order, to private copies of their collections. Also checks these effects and any
 * TTL changes against the work budget.
 * @throws {RequestError} VALIDATION or TOO_LARGE, with nothing changed
 */
export function draftCollections(context: Context, operations: readonly Effect[]): PagedCollection[] {
  if (context.work.isEnforced) checkRewrites(context, operations);
  return context.work.bounded(() => draftAll(context, operations));
}

/** Limits the work of TTL changes, which are small in the log but rewrite whole sessions. */
function checkRewrites({ changes }: Context, operations: readonly Effect[]): void {
  let sizeBytes = 0;
  for (const effect of operations) {
    if (effect.type !== 'touch' && effect.type !== 'persist') continue;
    sizeBytes += 2 * (changes.peek(effect.id, hashId(effect.id))?.sizeBytes ?? 0);
    if (commandWorkBytes.isExceededBy(sizeBytes)) throw tooMuchWork(sizeBytes);
  }
}

function draftAll(context: Context, operations: readonly Effect[]): PagedCollection[] {
  const drafts: PagedCollection[] = [];
  let { nextId } = context.pages.counters;
  for (const effect of operations) {
    if (effect.type !== 'collection') continue;
    const draft = effect.source === null ? create(effect, nextId++) : open(context, effect, effect.source);
    for (const change of decodeMemberChanges(effect.store.data)) draft.apply(change);
    const { kind, size, sizeBytes } = draft;
    if (sizeBytes > limits.collectionBytesMax) throw tooLarge(`the ${kind}`, sizeBytes, limits.collectionBytesMax);
    if (size === 0 || size > limits.collectionMembersMax) {
      throw invalid(`the ${kind} would have ${size} members`, `keep 1 to ${limits.collectionMembersMax} under one key`);
    }
    drafts.push(draft);
  }
  return drafts;
}

function create({ kind, pageBytes }: CollectionEffect, id: number): PagedCollection {
  const { min, max } = collectionPageBytes;
  if (pageBytes < min || pageBytes > max) throw invalid(`the page size is ${pageBytes}`, `use ${min} to ${max} bytes`);
  return newCollection(kind, pageBytes, id);
}

function open({ changes, pages }: Context, { kind }: CollectionEffect, source: string): PagedCollection {
  const record = changes.peek(source, hashId(source));
  if (!record?.collectionBytes || collectionKindOf(record.data) !== kind) {
    throw invalid(`the key does not hold a ${kind}`, 'read the key again');
  }
  return openCollection(record.data, pages.read);
}

/** Advances the ID counter past the IDs that `draftCollections` gave to new collections. */
export function reserveCollectionIds({ pages }: Context, operations: readonly Effect[]): void {
  for (const effect of operations) if (effect.type === 'collection' && effect.source === null) pages.counters.nextId++;
}

export function runReclaim({ state, reclaimer }: Context, { pages }: RequestOf<'reclaim'>): Reply {
  // Freeing collections' unused pages changes the replicated state, and each revision must identify exactly one state.
  if (reclaimer.hasJobs) state.revision += 1;
  reclaimer.step(pages);
  return done('reclaim', { isDone: !reclaimer.hasJobs });
}
