import type { PlantedBug } from './planted-bug.ts';
import { only, wrongReplies } from './settings.ts';

const options = { workload: 'collections', nodes: 1, seconds: 10, faults: [] } as const;
/** The invariants that fail if the product's own page audit, which runs during snapshots, finds the bug first. */
const audit = ['a node stops only for its disk', 'checkpoints are intact'];
const orphans = ['no orphan pages', ...audit];

/** Bugs in paged hashes, sets, lists and sorted sets. */
export const collectionBugs: readonly PlantedBug[] = [
  {
    name: 'page split puts the halves in the wrong order',
    source: 'B+tree: the new page follows the old one',
    breaks: 'a list changes its order when it grows',
    patches: [
      {
        file: 'packages/sessions/src/collections/tree.ts',
        find: 'page.insertChild(at + CHILD_BYTES, pager.add(right));',
        replace: "page.insertChild(pager.head.kind === 'list' ? at : at + CHILD_BYTES, pager.add(right));",
      },
    ],
    options,
    foundBy: wrongReplies,
  },
  {
    name: 'page merge leaks a page',
    source: 'B+tree: a merge frees the right page',
    breaks: 'the emptied page stays stored forever',
    patches: [
      {
        file: 'packages/sessions/src/collections/tree.ts',
        find: 'pager.free(parent.pageAt(nextAt));',
        replace: '',
      },
    ],
    options,
    foundBy: orphans,
  },
  {
    name: 'overflow page outlives its member',
    source: 'SQLite: deleting a cell frees its overflow chain',
    breaks: 'a long member stays stored after its removal',
    patches: [
      {
        file: 'packages/sessions/src/collections/tree.ts',
        find: 'this.#pager.freeOverflow(overflow);',
        replace: 'void overflow;',
      },
    ],
    options,
    foundBy: orphans,
  },
  {
    name: 'deleted collection is not reclaimed',
    source: 'Redis lazy freeing',
    breaks: 'the pages of a deleted, expired or overwritten key stay stored',
    patches: [
      {
        file: 'packages/sessions/src/collections/reclaimer.ts',
        find: 'if (balance < 0)',
        replace: 'if (balance < -1)',
      },
    ],
    options,
    foundBy: orphans,
  },
  {
    name: 'rename frees the pages that it moved',
    source: 'use after free',
    breaks: 'the old name of a collection counts as deleted, so its pages are reclaimed',
    patches: [
      {
        file: 'packages/sessions/src/collections/reclaimer.ts',
        find: 'if (balance < 0)',
        replace: 'if (balance <= 0)',
      },
    ],
    options,
    foundBy: [...wrongReplies, ...audit],
  },
  {
    name: 'sorted set trusts a stale index entry',
    source: 'a secondary index that is cleaned up lazily',
    breaks: 'a member is still found by name after its range was removed',
    patches: [
      {
        file: 'packages/sessions/src/collections/paged-collection.ts',
        find: 'if (!isEqual || this.#isStale(leaf.scoreAt(at), name))',
        replace: 'if (!isEqual)',
      },
    ],
    options,
    setting: [only(`callers: ['redis', 'redis'], commands: named(/^(zadd|zremrangebyrank|zmscore|zscore) /), keys: 2`)],
    foundBy: wrongReplies,
  },
];
