/** Disk space and fsync latency. */

import { formatBytes } from '@holdfast/base';
import { bad, type Check, notice, perNode, type TitledFinding, warning } from './check.ts';
import { isUp, isVoter, type JudgedCluster, type JudgedNode, quorumOf } from './cluster.ts';
import { slowNodes } from './slow-nodes.ts';
import { duration, milliseconds, names } from './wording.ts';

const DISK_HEADROOM_BYTES_MIN = 2 ** 30;
const DISK_SLOW_AFTER_MS = 120_000;
const FSYNC_NOTICE_MS = 50;
const FSYNC_STALLED_MS = 2_000;

export const disk: Check = {
  name: 'disk',
  covers: ({ diskFreeBytes }) => diskFreeBytes !== null,
  summary: ({ nodes }) =>
    `at least ${formatBytes(Math.min(...nodes.flatMap(({ diskFreeBytes }) => diskFreeBytes ?? [])))} free`,
  findings: (cluster) => [...noSpace(cluster), ...perNode(cluster.nodes, (node) => diskSpace(node, cluster))],
};

function noSpace({ leader, nodes }: JudgedCluster): TitledFinding[] {
  const hasSpace = (node: JudgedNode) => node.disk === null || node.disk === 'ok';
  const voters = nodes.filter(isVoter);
  const short = voters.filter((node) => !hasSpace(node));
  const writable = voters.filter(isUp).filter(hasSpace);
  if (leader === null || short.length === 0 || writable.length >= quorumOf(voters.length)) return [];
  const text = `Too few voters have disk space to form a quorum. Free space on ${names(short)}. Reads and deletes still work.`;
  return [bad('no-space', 'Out of disk space: sessions cannot be stored', text)];
}

function diskSpace(node: JudgedNode, { sessionBytes, nodes }: JudgedCluster): TitledFinding[] {
  const { name, disk: state, diskFreeBytes, info } = node;
  const advice = 'Free space or grow the volume; do not delete files in the data directory.';
  if (state === 'full') return [warning('disk-full', 'a disk is full', `The disk on ${name} is full. ${advice}`)];
  if (state === 'low') {
    return [warning('disk-low', 'a disk is nearly full', `The disk on ${name} is nearly full. ${advice}`)];
  }
  // Installing a snapshot or restoring a backup temporarily needs further copies of the data.
  const snapshotBytes = nodes.length > 1 ? (info?.snapshotBytes ?? 0) : 0;
  const wantedBytes = Math.max(DISK_HEADROOM_BYTES_MIN, sessionBytes + Math.max(sessionBytes, snapshotBytes));
  if (diskFreeBytes === null || diskFreeBytes >= wantedBytes) return [];
  if (diskFreeBytes < snapshotBytes) {
    const text = `${name} has ${formatBytes(diskFreeBytes)} of free disk space, but a snapshot of the sessions and tombstones takes ${formatBytes(snapshotBytes)}. If it falls behind, it cannot catch up. ${advice}`;
    return [warning('disk-small', 'a disk has no room for a snapshot', text)];
  }
  const text = `${name} has ${formatBytes(diskFreeBytes)} of free disk space. Keep ${formatBytes(wantedBytes)} free for snapshots and the log.`;
  return [notice('disk-headroom', text)];
}

export const fsync: Check = {
  name: 'fsync',
  // `startedAtMs` is set for every node that reports metrics, whereas `fsyncP99Ms` is null on idle nodes.
  covers: ({ startedAtMs }) => startedAtMs !== null,
  summary({ nodes }) {
    const latenciesMs = nodes.flatMap(({ fsyncP99Ms }) => fsyncP99Ms ?? []);
    if (latenciesMs.length === 0) return 'no writes in the last minute';
    return `p99 latency up to ${milliseconds(Math.max(...latenciesMs))}`;
  },
  findings: ({ atMs, nodes }) => [
    ...perNode(nodes, ({ name, fsyncP99Ms, diskSlowSinceMs, info }) => {
      const { fsyncRunningMs = 0 } = info ?? {};
      if (fsyncRunningMs >= FSYNC_STALLED_MS) {
        const text = `An fsync on ${name} has not returned for ${duration(fsyncRunningMs)}. Check the disk.`;
        return [warning('disk-stalled', 'a disk is not responding', text, 'iostat -x 5')];
      }
      if (fsyncP99Ms === null || fsyncP99Ms < FSYNC_NOTICE_MS) return [];
      const text = `The p99 fsync latency on ${name} is ${milliseconds(fsyncP99Ms)}. Check for competing I/O, or use a faster disk.`;
      const isSustained = diskSlowSinceMs !== null && atMs - diskSlowSinceMs >= DISK_SLOW_AFTER_MS;
      return [isSustained ? warning('disk-slow', 'a disk is slow', text, 'iostat -x 5') : notice('fsync-high', text)];
    }),
    ...slowNodes(nodes, 'disk'),
  ],
};
