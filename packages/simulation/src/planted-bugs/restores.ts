import { signsOfLoss } from './blocks.ts';
import type { PlantedBug } from './planted-bug.ts';

const sequence = 'packages/backup/src/restore-sequence.ts';
const options = { workload: 'restores', nodes: 1, seconds: 20, faults: [] } as const;

/** Bugs in uploading (staging) a backup's sessions, and in making them live. */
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
        find: "store.replace('userIndexes', store.tables.stagedUserIndexes);",
        replace: '',
      },
    ],
    options,
    foundBy: signsOfLoss,
  },
  {
    name: 'deletion by user leaves its scope during a restore',
    source: 'release 0.4.0: the scope of database 0 was recorded as an empty prefix',
    breaks: "a token for database 0 keeps the user's sessions in other databases from being restored",
    patches: [
      {
        file: 'packages/sessions/src/restore/missed-writes.ts',
        find: 'misses.addMany(user, { scope, prefix, isLogin })',
        replace:
          "misses.addMany(user, { scope: scope?.db === 0 && scope.prefix === '' ? null : scope, prefix, isLogin })",
      },
    ],
    foundBy: ['a restore brings back the rest'],
  },
  {
    name: 'restore registers after replaying its chain',
    source: 'release 0.4.0: restore-begin followed the replay',
    breaks: 'a logout during the replay is undone if only the backup holds its session',
    patches: [
      { file: sequence, find: '  await registration.begin();\n', replace: '' },
      {
        file: sequence,
        find: 'await registration.renewDuring(() => verifyAndReplay(run, parts, point));',
        replace:
          'await (parts.length > 1 ? verifyAndReplay(run, parts, point).finally(() => registration.begin()) : registration.begin().then(() => verifyAndReplay(run, parts, point)));',
      },
      { file: sequence, find: 'options.onRegistered?.();', replace: '' },
    ],
    foundBy: ['a restore undoes no deletion'],
  },
  {
    name: 'staged sessions missing from a checkpoint',
    source: 'Raft thesis \u00a75: a checkpoint covers everything that was applied',
    breaks: 'a node that restarts during a restore switches to a part of the backup',
    patches: [
      {
        file: 'packages/sessions/src/engine/table-store.ts',
        find: "name === 'system' ?",
        replace: "name === 'system' || name === 'stagedSessions' ?",
      },
    ],
    foundBy: signsOfLoss,
  },
];
