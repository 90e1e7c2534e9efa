import type { PlantedBug } from './planted-bug.ts';
import { wrongReplies } from './settings.ts';

/** The invariants that a lost, stale or misplaced record can violate. The seed decides which fails first. */
export const signsOfLoss = [
  ...wrongReplies,
  'a restore undoes no deletion',
  'a restore brings back the rest',
  'a merge changes no existing session',
  'backups and restores succeed',
  'checkpoints are intact',
  'equal states',
  'equal replies',
  'equal snapshots',
  'a node stops only for its disk',
];
export const quiet = { workload: 'population', nodes: 1, seconds: 20, faults: [] } as const;

/** Bugs in the block store and its checkpoints. */
export const blockBugs: readonly PlantedBug[] = [
  {
    name: 'engine flush misses deletes',
    source: 'a deleted session that comes back: no logout',
    breaks: 'a deleted row stays live in its run, and is found again after the checkpoint',
    patches: [
      {
        file: 'packages/tables/src/write-changes.ts',
        find: 'stored.removeKey(',
        replace: 'if (!isDeleted) stored.removeKey(',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'bitmap missing from a checkpoint',
    source: 'LevelDB: the manifest changes atomically with the live files',
    breaks: 'only the first bitmap of a segment is stored',
    patches: [
      {
        file: 'packages/tables/src/blocks/manifest.ts',
        find: "io.add({ type: 'put', key: bitmapKey(",
        replace: "if (!io.engine.get(bitmapKey(segment.firstBlock))) io.add({ type: 'put', key: bitmapKey(",
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'blocks deleted before the root is written',
    source: 'LevelDB: obsolete files are deleted after the manifest is written',
    breaks: 'a crash during a checkpoint leaves a root that refers to deleted blocks',
    patches: [
      {
        file: 'packages/tables/src/blocks/manifest.ts',
        find: '    this.#sets = sets;\n    for (const segment',
        replace: '    this.#sets = sets;\n    await this.#deleteObsolete();\n    for (const segment',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'compaction deletes blocks that a view reads',
    source: 'LevelDB: iterators pin the files of their version',
    breaks: 'a snapshot or a scan reads blocks that were deleted after it began',
    patches: [
      {
        file: 'packages/tables/src/blocks/manifest.ts',
        find: 'this.#obsolete.filter(({ pins }) => pins === 0)',
        replace: 'this.#obsolete.splice(0)',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'view shares its bitmap with later checkpoints',
    source: 'a missing copy in a copy-on-write store',
    breaks: 'rows that are replaced while a snapshot is read are missing from it',
    patches: [
      {
        file: 'packages/tables/src/blocks/segment.ts',
        find: 'this.live = this.live.slice();',
        replace: 'void 0;',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'compaction commits the newest state with old tables',
    source: 'etcd 3.5 postmortem (#13766)',
    breaks: 'the root claims entries whose changes are only in memory',
    patches: [
      {
        file: 'packages/sessions/src/engine/table-store.ts',
        find: 'const { logTimeMs } = machine;',
        replace: 'const { logTimeMs } = machine;\n    this.machine = machine;',
      },
      {
        file: 'packages/sessions/src/engine/table-store.ts',
        find: 'commit(this.#committed.state,',
        replace:
          'commit(this.machine ? { ...this.#committed.state, bytes: encodeState(this.machine) } : this.#committed.state,',
      },
    ],
    foundBy: signsOfLoss,
  },
  {
    name: 'log trimmed before the checkpoint is synced',
    source: 'etcd#20426',
    breaks: 'a power cut takes the engine back to before the start of the log',
    patches: [
      {
        file: 'packages/replica/src/state/state-keeper.ts',
        find: 'await engine.checkpoint()',
        replace: "engine.kind !== 'memory'",
      },
    ],
    foundBy: ['a node stops only for its disk'],
  },
  {
    name: 'sweeper misses checkpointed sessions',
    source: 'an expiry index that covers only the cache',
    breaks: 'a session that expires after it was written to a block is never removed',
    patches: [
      {
        file: 'packages/tables/src/blocks/segment.ts',
        find: 'if (isLive) this.bounds.note(',
        replace: 'if (false) this.bounds.note(',
      },
    ],
    foundBy: ['expired sessions are swept'],
  },
];
