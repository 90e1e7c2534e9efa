/** The stress tests of partitions, name resolution and slow nodes. */
import type { StressTests } from '../stress-test.ts';

export const networkTests: StressTests = {
  partitions: {
    does: 'Partitions all links of five loaded nodes that share one core, and resets their connections. Needs root. Options: --partitions, --clone.',
    passesIf: 'no node exits, and no acknowledged write is lost',
    minutes: 12,
    smoke: '--partitions 5',
    program: 'e2e/src/networks/partitions-main.ts',
  },
  'mixed-history': {
    does: 'Runs Redis, native and HTTP clients through SIZE rounds of partitions and kills. Needs root.',
    passesIf: 'every history is linearizable, and planted stale reads and lost writes are detected',
    minutes: 10,
    size: 50,
    load: async () => (await import('../mixed-history.ts')).proveInNamespaces.bind(null, 'mixed-history'),
  },
  'redis-order': {
    does: 'Runs Redis pipelines, transactions and scripts through SIZE rounds of partitions and kills. Needs root.',
    passesIf: 'every history is strictly serializable, in the order of each connection',
    minutes: 3,
    smoke: '5',
    hasProxyRoute: true,
    size: 15,
    load: async () => (await import('../mixed-history.ts')).proveInNamespaces.bind(null, 'redis-order'),
  },
  'lease-history': {
    does: 'Runs the clients of mixed-history, and in every fourth round those of redis-order, for SIZE seconds on nodes with --lease-reads. Adds one-way links and pauses of followers, and leadership transfers. Needs root.',
    passesIf:
      'every history is linearizable, every node serves reads under a lease, and planted stale reads and lost writes are detected',
    minutes: 21,
    smoke: '20',
    size: 1_200,
    load: async () => (await import('../mixed-history.ts')).proveInNamespaces.bind(null, 'lease-history'),
  },
  'lease-costs': {
    does: 'Compares writes with and without --lease-reads while every node serves reads: their speed, their longest pause when a node is killed, frozen or cut off, a disk hangs or a link works one way, and their speed beside a slow disk. Options: --only, --rounds (of each fault), --seconds (of each speed). Needs root.',
    passesIf:
      'leases slow writes by a factor of at most 1.2, also from 10 s after a disk became slow, and add at most 0.35 s to the median pause of each fault',
    minutes: 5,
    smoke: '--only speed,follower-frozen,leader-killed --rounds 1 --seconds 1',
    program: 'e2e/src/leases/costs-main.ts',
  },
  networks: {
    does: 'Runs nodes on paths that drop large packets, behind a firewall that forgets idle connections, and on IPv4, IPv6 and both. Restarts them with drain --wait, beside faults and all at once. Needs root. Options: --only, --rounds (of restarts), --clone, --from (a clone of the release to upgrade).',
    passesIf:
      'only a node whose own paths drop packets leaves service, and it returns; idle connections survive; the deployment files work with each family; a drain waits until the others can commit a write, and restarts fail no request',
    minutes: 11,
    smoke: '--only mtu,families,restarts --rounds 1',
    program: 'e2e/src/networks/main.ts',
  },
  'slow-names': {
    does: 'Leaves the name of a dead member unanswered, and cuts the link between the survivors. Needs root. Options: --seconds, --faults, --clone.',
    passesIf: 'the survivors serve within 3 s after each fault; a new client connects, and a command exits, within 3 s',
    minutes: 2,
    smoke: '--seconds 10 --faults 2',
    program: 'e2e/src/networks/slow-names-main.ts',
  },
  'name-servers': {
    does: 'Resolves names through failing, refusing, silent and slow name servers, restarts a cluster behind one, and times that beside dns.lookup. Needs root. Options: --only, --clone.',
    passesIf: 'every lookup agrees with getent, and the restarted nodes serve, sooner than with dns.lookup',
    minutes: 2,
    program: 'e2e/src/networks/name-servers-main.ts',
    smoke: '--only lookups,restart',
  },
  'slow-nodes': {
    does: 'Slows the disk, CPU or network of the node that a proxy and a native client use for 200 requests a second. Options: --only, --seconds, and --beside DIR for another built clone and etcd. --sweep all, or a list of points, varies the severity instead, --rounds times. Needs root.',
    passesIf:
      'no request fails; after 10 s the median is within twice the normal one plus 2 ms, and the p99 under 100 ms; with a slow disk or CPU none takes over 1.5 s; status, doctor and the metric name node and cause. In a sweep, no request of those two fails, and direct Redis clients see no more failures than with --beside',
    minutes: 6,
    smoke: '--only leader-fsync-300 --seconds 1',
    program: 'e2e/src/slow-nodes/main.ts',
  },
  'hand-overs': {
    does: 'Runs full load, large values, a join, a backup, equally slow disks and a distant member; then slows each new leader. Options: --only, --seconds. Needs root.',
    passesIf: 'the leader never changes, and at most three times in five minutes when the slowness follows it',
    minutes: 13,
    smoke: '--only equal-disks --seconds 1',
    program: 'e2e/src/slow-nodes/controls-main.ts',
  },
  comparison: {
    does: 'Runs Holdfast through a proxy, Valkey with Sentinel, and etcd, and cuts off, freezes and slows the leader of each. Measures throughput and latency too, also of the native client. Needs root, and installs its programs. Options: --only speed or faults, --stores, --rounds, --seconds.',
    passesIf: 'Holdfast loses no acknowledged write, and the same check finds those that Valkey loses',
    minutes: 12,
    smoke: '--only faults --stores holdfast,valkey --rounds 1',
    program: 'e2e/src/comparison/main.ts',
  },
};
