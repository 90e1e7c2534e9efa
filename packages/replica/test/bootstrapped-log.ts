import type { SnapshotMeta } from '@holdfast/raft';
import { Log, type LogOptions, type MemoryDisk } from '@holdfast/storage';
import { bytes } from './messages.ts';

/** The start of the log of a cluster that node 1 bootstrapped. */
export const bootstrap: SnapshotMeta = {
  index: 1,
  term: 1,
  conf: { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
};

/** The empty log of node 1 at bootstrap, unless `options` say otherwise. */
export function bootstrappedLog(
  disk: MemoryDisk,
  options: Partial<LogOptions> & { readonly base?: SnapshotMeta } = {},
): Promise<Log> {
  return Log.create(disk, {
    directory: '/log',
    clusterId: 'c',
    nodeId: 1,
    randomBytes: (count) => bytes(count),
    base: bootstrap,
    hardState: { term: 1, vote: 0, commit: 1 },
    ...options,
  });
}
