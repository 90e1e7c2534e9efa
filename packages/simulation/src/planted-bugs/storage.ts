import type { PlantedBug } from './planted-bug.ts';
import { aimedAt, longReplays, wrongReplies } from './settings.ts';

/** Bugs in the Raft log, snapshot files and the storage engine. */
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
    foundBy: ['durable stays durable', 'a node stops only for its disk', 'nothing is thrown'],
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
    name: 'fsync failure taken as success',
    source: 'PostgreSQL fsyncgate; Rebello 2020',
    breaks: 'after a failed fsync the log goes on as if what it wrote were on disk',
    patches: [
      {
        file: 'packages/storage/src/log/log-writer.ts',
        find: "(error) => this.#fail(failed('fsync', active.path, active.usedBytes, error)),",
        replace: '() => this.#durable(batch, sequence),',
      },
    ],
    foundBy: ['durable stays durable', 'a node stops only for its disk'],
    options: { nodes: 3, seconds: 10, faults: ['fsync-error', 'crash'] },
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
    foundBy: ['durable stays durable', 'a node stops only for its disk', 'recovery keeps the whole log'],
  },
  {
    name: 'bad checksum accepted',
    source: 'etcd#6515, PAR (FAST 2018), LevelDB 1.20',
    breaks: 'an entry whose bytes changed on disk is replayed as if nothing had happened',
    patches: [
      {
        file: 'packages/storage/src/log/log-scan.ts',
        find: 'if (checksum(data.subarray(at, at + sizeBytes)) !== sum) return',
        replace: 'if (checksum(data.subarray(at, at + sizeBytes)) !== sum && meta.length === 0) return',
      },
      {
        file: 'packages/storage/src/log/log-reader.ts',
        find: 'if (checksum(data) !== location.checksum) {',
        replace: 'if (checksum(data) !== location.checksum && data.length !== location.sizeBytes) {',
      },
    ],
    foundBy: ['equal replies', 'equal states', 'log matching', 'a node stops only for its disk'],
    options: { ...aimedAt(['bit-flip']), workload: 'population', seconds: 10 },
    setting: longReplays,
  },
  {
    name: 'log trimmed before the state is durable',
    source: 'etcd#20426, quorum#845',
    breaks: 'the log is cut behind a state that exists in memory only: after a crash nothing can rebuild it',
    patches: [
      {
        file: 'packages/replica/src/state/state-keeper.ts',
        find: 'const checkpoint = isDurable ? at : await this.#writeSnapshotFile();',
        replace: 'const checkpoint = isDurable || at.index > 0 ? at : await this.#writeSnapshotFile();',
      },
    ],
    foundBy: ['durable stays durable', 'liveness', 'a node stops only for its disk'],
    options: { workload: 'population', nodes: 1, seconds: 20, faults: ['kill'] },
  },
  {
    name: 'snapshot file not synced before the log begins behind it',
    source: 'redisraft#43, canonical/raft#199',
    breaks: 'after a power cut the log begins behind a snapshot that is torn',
    patches: [
      {
        file: 'packages/storage/src/snapshots/snapshot-file.ts',
        find: '      this.#put(this.#frames.footer());\n      await this.#file.sync();',
        replace: '      this.#put(this.#frames.footer());',
      },
    ],
    foundBy: ['durable stays durable', 'liveness', 'a node stops only for its disk', 'nothing is thrown'],
  },
  {
    name: 'snapshot install half done',
    source: 'openraft#1894, hashicorp/raft#85',
    breaks: 'the log behind a snapshot is used before the state machine holds that snapshot',
    patches: [
      {
        file: 'packages/replica/src/driver/driver.ts',
        find: '.then(() => (snapshot === undefined ? undefined : work.installSnapshot(snapshot)))',
        replace: '.then(() => void (snapshot === undefined || work.installSnapshot(snapshot)))',
      },
    ],
    foundBy: ['a node stops only for its disk', 'equal states'],
  },
  {
    name: 'applied index not atomic with state',
    source: 'etcd 3.5 postmortem (#13766)',
    breaks: 'a stored state says that it ends one entry earlier than it does: that entry is applied twice',
    patches: [
      {
        file: 'packages/sessions/src/machine-state.ts',
        find: '    state.version,\n    state.appliedIndex,',
        replace: '    state.version,\n    Math.max(1, state.appliedIndex - 1),',
      },
    ],
    foundBy: [...wrongReplies, 'equal states', 'equal replies', 'a node stops only for its disk'],
  },
];
