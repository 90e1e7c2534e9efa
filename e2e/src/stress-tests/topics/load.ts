/** The stress tests of overload, memory and large data sets. */
import type { StressTests } from '../stress-test.ts';

export const loadTests: StressTests = {
  overload: {
    does: 'Sends three times the capacity, natively, on a busy host and over Redis; then slow scripts, fifty proxies with slow scripts and large values, short commands with results of 1 and 8 MiB, greedy clients and bulk loads. Options: --seconds, --only, --commands, --sizes.',
    passesIf:
      'natively, 70% of the capacity completes within 1 s and latency is normal 2 s later; over Redis, every counter is exact; at most 2% of the outcomes are unknown on the busy host and none elsewhere, other clients wait at most 1 s, logouts through proxies take about as long as direct ones, no request fails beside large results, no native or HTTP rewrite is refused before 3.5 s or unless 64 MiB of them complete, and bulk loads succeed',
    minutes: 25,
    smoke: '--seconds 1 --only native,redis,scripts,proxy-mixed',
    program: 'e2e/src/overload/main.ts',
  },
  'library-overload': {
    does: 'Sends three times the capacity from redis-py, go-redis and Lettuce, and then to Valkey. Needs root, and installs its programs. Options: --seconds, --stores.',
    passesIf: 'counters are exact with long timeouts; HAProxy marks no node down, and logouts take at most 1 s',
    minutes: 7,
    smoke: '--seconds 6 --stores holdfast',
    program: 'e2e/src/applications/overload-main.ts',
  },
  'memory-limits': {
    does: 'Runs misbehaving clients, singly and together, against nodes limited to 256 and 512 MiB. Options: --seconds, --limits, --nodes, --only, --election-timeout, --verbose.',
    passesIf: 'no node dies, no acknowledged write is lost, all ordinary reads succeed, and 400,000 sessions fit',
    minutes: 40,
    smoke: '--seconds 1 --limits 512 --nodes 1 --only unread-gets',
    program: 'e2e/src/memory-limits/main.ts',
  },
  soak: {
    does: 'Fills the bounded parts of the nodes with 100,000 expiring sessions, and their history with expiring login records. Then runs logins, logouts, expiry, short-lived connections and subscribers, natively and through a proxy, at half of the capacity, with policies, login records and their history, users who come and go, late saves, DUMP and RESTORE, an HTTP event stream from each node, a BullMQ queue, scheduled backups and leader changes. Installs BullMQ, except in a smoke run, which has no queue. Plots memory, disk, descriptors and latency in soak.svg, and prints the trends of memory in the second half. --plant heap,native,resident plants a leak of each kind, which the test must then find. Other options: --minutes or --seconds, --rate and --jobs per second, --sessions (100 times the rate, at most 100,000), --out DIR, --election-ms (the election timeout, for a slow machine); --churn N makes rare events N times as frequent, and --snapshot-every N saves heap snapshots, which distort the verdict.',
    passesIf:
      'no request fails, every job runs exactly once, late saves are dropped, unchanged ones are skipped, and each event stream reports every logout; in the second half, the heap grows by at most 2 MiB per hour, native memory by 16 and resident memory by 40; from the third sixth of the run to the last, descriptors grow by at most 10%, the disk without dead rows by 4 MiB, and the peak of the disk by 25%; tombstones, log and backups, which count separately, take what the manual says',
    minutes: 93,
    smoke: '--seconds 5 --rate 200 --sessions 2000',
    program: 'e2e/src/soak/main.ts',
  },
  deletions: {
    does: 'Deletes 8,000 login records by age and by user, while ten of them get new IDs without a pause and new users log in. Repeats that in database 0, and with EXCEPT, beside 650,000 keys that the deletion must spare. Option: another number of such keys.',
    passesIf: 'every deletion succeeds, leaves nothing that it matched, and deletes nothing else',
    minutes: 6,
    smoke: '1100',
    program: 'e2e/src/deletions/main.ts',
  },
  tombstones: {
    does: 'Sets and deletes SIZE distinct keys, also in scripts and transactions and with TTLs, on one node with 1 GiB (384 MiB below ten million keys). Then kills it, backs it up and merges. Prints memory and disk.',
    passesIf:
      'memory grows by at most 15% in the second half; no login fails or outlasts the default timeout; the backups from before and after the flood merge, and undo no logout',
    minutes: 50,
    smoke: '10000',
    size: 30_000_000,
    load: async () => (await import('../../tombstones/prove-tombstones.ts')).proveTombstones,
  },
  'tombstone-limit': {
    does: 'Sets and deletes keys of 2 kB on a volume of 200 MiB, ten times as many as would fill it with tombstones. Needs root. Options: --keys, --nodes; --memory SIZE uses the memory backend with that budget instead.',
    passesIf:
      'no login fails; the newest backup merges and undoes no logout, and the oldest is declined with the reason',
    minutes: 5,
    smoke: '--keys 80000',
    program: 'e2e/src/tombstones/small-volume.ts',
  },
  'temporary-data': {
    does: 'Restores a backup and transfers snapshots on small volumes that hold tombstones. Needs root. Name restore, transfer or limit to run one case.',
    passesIf:
      'no restore or transfer drops a tombstone; a follower near the limit catches up; doctor names one that cannot',
    minutes: 8,
    smoke: 'restore',
    program: 'e2e/src/tombstones/temporary-data.ts',
  },
  'bot-flood': {
    does: 'Sends SIZE anonymous sessions through two followers, against a quota of a tenth of that with eviction.',
    passesIf: '1,000 users lose nothing, every new login succeeds, usage is exact and at most 120% of the quota',
    minutes: 5,
    smoke: '3000',
    size: 1_000_000,
    load: async () => (await import('../bot-flood.ts')).proveBotFlood,
  },
  'bad-requests': {
    does: 'Sends SIZE malformed requests to each port, beside 1,000 idle connections.',
    passesIf: 'writes take under 2 s, memory grows by at most 64 MiB, and idle non-Redis connections close',
    minutes: 5,
    smoke: '300',
    size: 100_000,
    load: async () => (await import('../bad-requests.ts')).proveBadRequests,
  },
  'new-clients': {
    does: 'Connects SIZE clients at once, then kills a follower and the leader.',
    passesIf: 'CPU per connect <= 4 ms (node), 10 ms (client); all served in 5 s, 2 s after a kill; no extra election',
    minutes: 1,
    smoke: '6',
    size: 300,
    load: async () => (await import('../new-clients.ts')).proveNewClients,
  },
  'short-lived-clients': {
    does: 'Sends SIZE simulated callers with request IDs through a restart and a snapshot, then thousands through real followers.',
    passesIf: 'no new client is refused, and no retry is applied twice',
    minutes: 4,
    smoke: '10000',
    size: 1_000_000,
    load: async () => (await import('../short-lived-clients.ts')).proveShortLivedClients,
  },
  footprint: {
    does: 'Measures memory with SIZE sessions, and after five times as many writes and reads.',
    passesIf: 'the median list by user takes at most 20 ms',
    minutes: 3,
    smoke: '1000',
    size: 100_000,
    load: async () => (await import('../../costs/footprint.ts')).proveFootprint,
  },
  'login-checks': {
    does: 'Compares the CPU of SESSION.CHECK with that of GET, in SIZE alternating turns, with a connection for each of 64 visitors, on a node and through a proxy.',
    passesIf: 'a check costs at most 1.5 times as much',
    minutes: 1,
    smoke: '1',
    size: 10,
    load: async () => (await import('../../costs/login-records.ts')).proveCheckCost,
  },
  'large-user': {
    does: "Lists and deletes the SIZE login records of one user, among 6.5 times as many keys, while another user's login is checked on the same connection. Then logs the user in under a limit.",
    passesIf:
      'behind a command on another application or on one device, the checks wait less than a tenth as long as behind a list of all records; a deletion misses no renamed record; and the limit keeps the devices in use',
    minutes: 4,
    smoke: '5000',
    size: 100_000,
    load: async () => (await import('../../login-records/large-user.ts')).proveLargeUser,
  },
  'login-sizes': {
    does: 'Measures the memory and disk of a node with SIZE login records, and with their tombstones.',
    passesIf: 'all records are stored and deleted',
    minutes: 1,
    smoke: '2000',
    size: 100_000,
    load: async () => (await import('../../costs/login-records.ts')).proveRecordSizes,
  },
  growth: {
    does: 'Compares CPU per store and per get with SIZE sessions and with 10,000.',
    passesIf: 'a store costs at most 1.3 times as much',
    minutes: 15,
    smoke: '500',
    size: 1_000_000,
    load: async () => (await import('../../costs/growth.ts')).proveGrowth,
  },
  'large-collections': {
    does: 'Adds, reads and removes one member among SIZE and among 100, for each type, including streams. Prints memory beside Redis. Then drains a stream of 256 MiB through a proxy.',
    passesIf:
      'the large collection takes at most 3 times as long, and deleting it delays no client by 250 ms; the consumer gets every entry once',
    minutes: 6,
    smoke: '10000',
    size: 1_000_000,
    load: async () => (await import('../../costs/large-collections.ts')).proveLargeCollections,
  },
};
