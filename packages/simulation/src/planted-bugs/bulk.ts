import { quiet, signsOfLoss } from './blocks.ts';
import type { PlantedBug } from './planted-bug.ts';

const merges = { ...quiet, workload: 'restores' } as const;

/** Bugs in snapshot transfers of storage blocks, and in merging a backup into a live cluster. */
export const bulkBugs: readonly PlantedBug[] = [
  {
    name: 'transferred segment ignores its bitmap',
    source: 'a copy of files that misses the deletion markers',
    breaks: 'a member that has received blocks has the deleted and replaced sessions too',
    patches: [
      {
        file: 'packages/sessions/src/snapshots/block-items.ts',
        find: 'if (isSet(rest, ordinal)) set.activate(',
        replace: 'set.activate(',
      },
    ],
    foundBy: [...signsOfLoss, 'counted reads'],
  },
  {
    name: 'merge copies only one step of the existing sessions',
    source: 'a paged scan that takes a full page for the last',
    breaks: 'sessions that existed before a merge are gone after it',
    patches: [
      {
        file: 'packages/sessions/src/restore/staged-generation.ts',
        find: '{ lastKey: key, isDone: false }',
        replace: '{ lastKey: key, isDone: true }',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'deletion of a missing session is not recorded',
    source: 'a logout while a backup is being merged',
    breaks: 'the merge brings the session back',
    patches: [
      {
        file: 'packages/sessions/src/restore/missed-deletions.ts',
        find: ' || (isOpen(restore) && !misses.hasOverflowed)',
        replace: '',
      },
    ],
    options: merges,
    foundBy: signsOfLoss,
  },
];
