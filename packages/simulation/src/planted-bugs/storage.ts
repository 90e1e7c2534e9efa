import type { PlantedBug } from './planted-bug.ts';
import { manySalvages, signsOfLoss, wideSessions } from './settings.ts';

/** Bugs in the log, checkpoints, snapshots, restores and salvages. */
export const storageBugs: readonly PlantedBug[] = [
  {
    name: 'ack before fsync',
    source: 'etcd#14140, NATS 2.12.1 (Jepsen); classic-level without sync',
    breaks: 'a write counts as durable when it is in the cache of the system',
    patches: [
      {
        file: 'packages/storage/src/log/log-writer.ts',
        find: '    active.file.sync().then(',
        replace: '    Promise.resolve().then(',
      },
    ],
    foundBy: ['nothing is thrown', 'durable stays durable', 'a node stops only for its disk'],
  },
  {
    name: 'checkpoint ahead of the WAL',
    source: 'the rule that an entry is applied only once it is durable in the local log',
    breaks:
      'a node with a slow log checkpoints entries that only its peers have synced, and cannot start after a power cut',
    patches: [
      {
        file: 'packages/raft/src/config.ts',
        find: '    applyUnstableEntries: false,',
        replace: '    applyUnstableEntries: true,',
      },
    ],
    foundBy: ['what is durable would start'],
  },
  {
    name: 'new log file without a sync of its directory',
    source: 'google/leveldb#195',
    breaks: 'after a power cut the newest file of the log is not there under its name',
    patches: [
      {
        file: 'packages/storage/src/log/log-writer.ts',
        find: '      await disk.rename(spare.path, path);\n      await disk.syncDirectory(directory);',
        replace: '      await disk.rename(spare.path, path);',
      },
    ],
    foundBy: ['recovery keeps the whole log', 'durable stays durable', 'a node stops only for its disk'],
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
    name: 'idle log does not record its end',
    source: 'damage before the durable end of the WAL is reported',
    breaks: 'zeros over the last acknowledged writes pass for a torn write',
    patches: [{ file: 'packages/replica/src/driver/driver.ts', find: '    log.recordDurableEnd();\n', replace: '' }],
    foundBy: ['damage to an idle log is reported'],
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
    foundBy: ['checkpoints are intact', ...signsOfLoss],
  },
  {
    name: 'snapshot resumes after the last chunk sent',
    source: 'sent is not received',
    breaks: 'the chunks that were in flight when a stream broke are never sent again',
    patches: [
      {
        file: 'packages/node/src/snapshots/snapshot-upload.ts',
        find: 'for (let next = from; ; next += 1) {',
        replace: 'for (let next = this.#received + this.#window.length; ; next += 1) {',
      },
    ],
    foundBy: ['a snapshot resumes where it broke'],
  },
  {
    name: 'dedupe table missing from the snapshot',
    source: 'Raft thesis §6.3; khepri#250',
    breaks: 'a node that was filled by a snapshot applies a repeated request again, the others do not',
    patches: [
      {
        file: 'packages/sessions/src/snapshots/snapshot-source.ts',
        find: 'systemItem(itemKinds.client, writer)',
        replace: '() => undefined',
      },
    ],
    foundBy: ['equal snapshots', 'equal states', 'equal replies'],
  },
  {
    name: 'record too large to restore',
    source: 'Holdfast 0.2.0',
    breaks: 'the names that a last-write save removes stay in the record, which outgrows a chunk of a restore',
    patches: [
      {
        file: 'packages/sessions/src/commands/field-revisions.ts',
        find: 'if (version >= sinceVersion.boundedFields) fields = fields.filter(isNameable);',
        replace: '',
      },
      {
        file: 'packages/sessions/src/restore/restore-source.ts',
        find: 'const short = withoutFieldRevisions(original);',
        replace: 'const short = original;',
      },
    ],
    // Scales down the inputs and the restore chunk limit, because a seed with 8 MiB inputs takes ten times as long.
    setting: [
      {
        file: 'packages/protocol/src/limits/limits.ts',
        find: 'restoreChunkBytesMax: 9 * 1_048_576,',
        replace: 'restoreChunkBytesMax: 300_000,',
      },
      ...wideSessions('save'),
      { file: 'packages/simulation/src/mix/inputs.ts', find: 'this.random.pick([2, 5, 16, 130])', replace: '130' },
    ],
    options: { workload: 'boundaries', inputBytes: 260_000, nodes: 1, faults: [], thresholds: [] },
    foundBy: ['the state can be restored'],
  },
  {
    name: 'deletion by user leaves its scope during a restore',
    source: 'release 0.4.0: the scope of database 0 was recorded as an empty prefix',
    breaks: "a token for database 0 keeps the user's sessions in other databases from being restored",
    patches: [
      {
        file: 'packages/sessions/src/restore/missed-writes.ts',
        find: 'misses.addMany(user, reach)',
        replace: "misses.addMany(user, scope?.db === 0 && scope.prefix === '' ? { ...reach, scope: null } : reach)",
      },
    ],
    foundBy: ['a restore brings back the rest'],
  },
  {
    name: 'restore registers after replaying its chain',
    source: 'release 0.4.0: restore-begin followed the replay',
    breaks: 'a logout during the replay is undone if only the backup holds its session',
    patches: [
      { file: 'packages/backup/src/restore-sequence.ts', find: '  await registration.begin();\n', replace: '' },
      {
        file: 'packages/backup/src/restore-sequence.ts',
        find: 'await registration.renewDuring(() => verifyAndReplay(run, parts, point));',
        replace:
          'await (parts.length > 1 ? verifyAndReplay(run, parts, point).finally(() => registration.begin()) : registration.begin().then(() => verifyAndReplay(run, parts, point)));',
      },
      { file: 'packages/backup/src/restore-sequence.ts', find: 'options.onRegistered?.();', replace: '' },
    ],
    foundBy: ['a restore undoes no deletion'],
  },
  {
    name: 'restore forgets an earlier restore',
    source: 'release 0.11.0: only the history of ended sessions told of one',
    breaks: 'a login returns whose logout found it missing, because the earlier restore had removed it',
    patches: [
      {
        file: 'packages/sessions/src/restore/restore-commands.ts',
        find: '  state.lastRestoreRevision = revision;\n',
        replace: '',
      },
    ],
    foundBy: ['logins return only by choice'],
    options: { workload: 'restores', nodes: 1, proxies: 0, seconds: 10, faults: [], thresholds: [] },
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
    foundBy: ['a merge changes no existing session', ...signsOfLoss],
  },
  {
    name: 'staged sessions missing from a checkpoint',
    source: 'Raft thesis §5: a checkpoint covers everything that was applied',
    breaks: 'a node that restarts during a restore switches to a part of the backup',
    patches: [
      {
        file: 'packages/sessions/src/engine/table-store.ts',
        find: "name === 'system' ?",
        replace: "name === 'system' || name === 'stagedSessions' ?",
      },
    ],
    foundBy: ['backups and restores succeed', ...signsOfLoss],
  },
  {
    name: 'salvage trusts shifted revisions',
    source: 'after a salvage, a session is in its last acknowledged state or dropped',
    breaks: 'a conditional write is refused in the replay, and the old value stays',
    patches: [
      { file: 'packages/sessions/src/salvage/revision-drift.ts', find: '    this.max += revisions;\n', replace: '' },
    ],
    setting: manySalvages,
    options: { workload: 'population', nodes: 1, seconds: 3, faults: ['lost-quorum'] },
    foundBy: ['a salvage keeps nothing outdated'],
  },
  {
    name: 'salvage leaves no tombstones',
    source: 'a merge after a salvage restores no session that the log changed or deleted',
    breaks: 'a merge brings back a lost session that was logged out',
    patches: [
      {
        file: 'packages/sessions/src/restore/restores.ts',
        find: 'for (const id of ids) tombstones.set({ id, idHash: hashId(id) }, tombstone, version);',
        replace: '',
      },
    ],
    setting: manySalvages,
    options: { workload: 'population', nodes: 1, seconds: 3, faults: ['lost-quorum'] },
    foundBy: ['a merge after a salvage undoes nothing'],
  },
  {
    name: 'cutoff for temporary data',
    source: 'a restore that fails changes nothing',
    breaks: 'a restore or a snapshot transfer that runs out of space drops tombstones',
    patches: [
      {
        file: 'packages/replica/src/maintenance/tombstone-keeper.ts',
        find: 'if (state.hadTemporaryData()) {',
        replace: 'if (false) {',
      },
    ],
    options: {
      workload: 'restores',
      nodes: 1,
      seconds: 10,
      faults: ['small-volume'],
      thresholds: ['replica.tombstoneBytesMin'],
    },
    foundBy: ['temporary data causes no cutoff'],
  },
];
