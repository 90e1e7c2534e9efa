import { signsOfLoss } from './blocks.ts';
import type { PlantedBug } from './planted-bug.ts';

const options = { workload: 'restores', nodes: 1, seconds: 20, faults: [] } as const;

/** Bugs in staging a restore and switching to it. */
export const restoreBugs: readonly PlantedBug[] = [
  {
    name: 'restore undoes a logout during staging',
    source: 'an online copy must follow concurrent deletions',
    breaks: 'a session that is deleted after its chunk was staged comes back',
    patches: [
      {
        file: 'packages/sessions/src/restore/staged-generation.ts',
        find: 'if (this.#target.staysDeleted({ id, idHash }))',
        replace: 'if (false)',
      },
    ],
    options,
    foundBy: signsOfLoss,
  },
  {
    name: 'restore into an empty cluster drops new sessions',
    source: 'an online copy must follow concurrent writes',
    breaks: 'sessions that are stored during staging vanish at the switch',
    patches: [
      {
        file: 'packages/sessions/src/restore/staged-generation.ts',
        find: 'const current = live.records.get(id, idHash);',
        replace: 'const current = undefined;',
      },
    ],
    options,
    foundBy: signsOfLoss,
  },
  {
    name: 'restore switches sessions without their index',
    source: 'a table and its index change atomically',
    breaks: 'the index by user still describes the replaced sessions',
    patches: [
      {
        file: 'packages/sessions/src/records/contents.ts',
        find: "store.replace('rosters', store.tables.stagedRosters);",
        replace: '',
      },
    ],
    options,
    foundBy: signsOfLoss,
  },
  {
    name: 'staged sessions missing from a checkpoint',
    source: 'Raft thesis \u00a75: a checkpoint covers everything that was applied',
    breaks: 'a node that restarts during a restore switches to a part of the backup',
    patches: [
      {
        file: 'packages/sessions/src/tables/table-store.ts',
        find: "name === 'system' ?",
        replace: "name === 'system' || name === 'stagedSessions' ?",
      },
    ],
    foundBy: signsOfLoss,
  },
];
