/** The stress tests in which nodes are slow without failing. */
import type { ProgramStressTest } from './stress-test.ts';

export const slowNodeTests: Readonly<Record<string, ProgramStressTest>> = {
  'slow-nodes': {
    does: 'Slows the disk, CPU or network of the node that a proxy and a native client use for 200 requests a second. Options: --only, --seconds, and --beside DIR for another built clone and etcd. --sweep all, or a list of points, varies the severity instead, --rounds times. Needs root.',
    passesIf:
      'no request fails; after 10 s the median is within twice the normal one plus 2 ms, and the p99 under 100 ms; with a slow disk or CPU none takes over 1.5 s; status, doctor and the metric name node and cause. In a sweep, no request of those two fails, and direct Redis clients see no more failures than with --beside',
    minutes: 6,
    smoke: '--only leader-fsync-300 --seconds 1',
    program: 'e2e/src/slow-nodes/main.ts',
  },
  comparison: {
    does: 'Runs Holdfast through a proxy, Valkey with Sentinel, and etcd, and cuts off, freezes and slows the leader of each. Measures throughput and latency too, also of the native client. Needs root, and installs its programs. Options: --only speed or faults, --stores, --rounds, --seconds.',
    passesIf: 'Holdfast loses no acknowledged write, and the same check finds those that Valkey loses',
    minutes: 12,
    program: 'e2e/src/comparison/main.ts',
  },
  'hand-overs': {
    does: 'Runs full load, large values, a join, a backup, equally slow disks and a distant member; then slows each new leader. Options: --only, --seconds. Needs root.',
    passesIf: 'the leader never changes, and at most three times in five minutes when the slowness follows it',
    minutes: 13,
    smoke: '--only equal-disks --seconds 1',
    program: 'e2e/src/slow-nodes/controls-main.ts',
  },
};
