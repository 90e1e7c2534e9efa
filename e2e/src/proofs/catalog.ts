/** The stress tests that `npm run prove` runs: scenarios too long for `npm test`. */

interface Description {
  readonly does: string;
  readonly passesIf: string;
  /** A rough estimate for two cores. */
  readonly minutes: number;
  /** The arguments of a short run, which the long tier makes with `--smoke`. Each that needs only Node.js has one. */
  readonly smoke?: string;
}

/** Takes one number: kills, rounds, sessions, seconds or requests. */
export interface SizedProof extends Description {
  readonly size: number;
  /** The function throws if the test fails. */
  readonly load: () => Promise<(size: number) => Promise<void>>;
}

/** Parses its own arguments, and exits with 0 if it passes. */
interface ProgramProof extends Description {
  /** Relative to the repository. */
  readonly program: string;
  /** Arguments without a default. `--all` skips such a program. */
  readonly requires?: string;
}

export const catalog: Readonly<Record<string, SizedProof | ProgramProof>> = {
  failover: {
    does: 'Kills the leader SIZE times under one writer.',
    passesIf: 'no acknowledged write is lost; write outage median <= 500 ms, maximum <= 2 s',
    minutes: 1,
    smoke: '1',
    size: 20,
    load: async () => (await import('./failover.ts')).proveFailover,
  },
  'recovery-times': {
    does: 'Freezes and cuts off the leader and a follower, SIZE times each, under a native client and a proxy that use that node. Prints the time of etcd too. Needs root.',
    passesIf: 'no request fails; for each fault and route, the longest wait is under 1 s, and its median under 0.7 s',
    minutes: 8,
    smoke: '1',
    size: 20,
    load: async () => (await import('../failure-detection/recovery-times.ts')).proveRecoveryTimes,
  },
  'proxy-failover': {
    does: 'Kills a node SIZE times, and freezes one as often, under plain connections to a proxy. Then sends a script of 1.5 s, a read of 2 s and a bulk write.',
    passesIf: 'no command fails, every counter is exact, and each long request runs once and causes no election',
    minutes: 5,
    smoke: '1',
    size: 30,
    load: async () => (await import('../failure-detection/proxy-failover.ts')).proveProxyFailover,
  },
  elections: {
    does: 'Counts elections at full load, and with members 100 ms apart. Options: --minutes or --seconds for each, --only, and --beside DIR for another built clone.',
    passesIf: 'there is no election, or no more than with the other build',
    minutes: 20,
    smoke: '--seconds 1',
    program: 'e2e/src/failure-detection/elections-main.ts',
  },
  differential: {
    does: 'Sends boundary inputs over all protocols, with kills, a join, backup and restore. Options: --minutes, --seed, --kills.',
    passesIf: 'every reply and all final keys equal those of redis-server, and shared counters are exact',
    minutes: 6,
    smoke: '--kills 1',
    program: 'e2e/src/differential/main.ts',
  },
  'memory-limits': {
    does: 'Runs misbehaving clients, singly and together, against nodes limited to 256 and 512 MiB. Options: --seconds, --limits, --nodes, --only, --election-timeout, --verbose.',
    passesIf: 'no node dies, no acknowledged write is lost, all ordinary reads succeed, and 400,000 sessions fit',
    minutes: 40,
    smoke: '--seconds 1 --limits 512 --nodes 1 --only unread-gets',
    program: 'e2e/src/memory-limits/main.ts',
  },
  overload: {
    does: 'Sends three times the capacity, natively and over Redis; then slow scripts, greedy clients and bulk loads. Options: --seconds, --only.',
    passesIf:
      'natively, 70% of the capacity completes within 1 s and latency is normal 2 s later; over Redis, every counter is exact; no outcome is unknown, other clients wait at most 1 s, and bulk loads succeed',
    minutes: 10,
    smoke: '--seconds 1 --only native,redis,scripts',
    program: 'e2e/src/overload/main.ts',
  },
  'late-writes': {
    does: 'Freezes followers and the leader for 3 to 30 s, SIZE times, while Redis, HTTP and native clients fail over, save and log out.',
    passesIf: 'no session returns after its logout',
    minutes: 9,
    smoke: '1',
    size: 30,
    load: async () => (await import('./late-writes.ts')).proveLateWrites,
  },
  'short-pauses': {
    does: 'Pauses followers and the leader for 0.5 to 5 s, SIZE times, while Redis and HTTP clients with a timeout of 1 s fail over, save and log out.',
    passesIf: 'no session returns after its logout',
    minutes: 3,
    smoke: '1',
    size: 40,
    load: async () => (await import('./late-writes.ts')).proveShortPauses,
  },
  'short-lived-clients': {
    does: 'Sends SIZE simulated callers with request IDs through a restart and a snapshot, then thousands through real followers.',
    passesIf: 'no new client is refused, and no retry is applied twice',
    minutes: 4,
    smoke: '10000',
    size: 1_000_000,
    load: async () => (await import('./short-lived-clients.ts')).proveShortLivedClients,
  },
  applications: {
    does: 'Runs the recipes of six languages through the proxy, HAProxy and Sentinel, under every event. Needs root, and installs its programs. Options: --only, --routes, --events, --store, --size.',
    passesIf:
      'no user is logged out, no change lost, no logout undone and no lock held twice; a drain fails no request, nor does any single failure behind the proxy',
    minutes: 22,
    program: 'e2e/src/applications/main.ts',
  },
  'library-overload': {
    does: 'Sends three times the capacity from redis-py, go-redis and Lettuce, and then to Valkey. Needs root, and installs its programs.',
    passesIf: 'counters are exact with long timeouts; HAProxy marks no node down, and logouts take at most 1 s',
    minutes: 7,
    program: 'e2e/src/applications/overload-main.ts',
  },
  'slow-names': {
    does: 'Leaves the name of a dead member unanswered, and cuts the link between the survivors. Needs root. Options: --seconds, --faults, --clone.',
    passesIf: 'the survivors serve within 3 s after each fault; a new client connects, and a command exits, within 3 s',
    minutes: 2,
    program: 'e2e/src/networks/slow-names-main.ts',
  },
  partitions: {
    does: 'Partitions all links of five loaded nodes that share one core, and resets their connections. Needs root. Options: --partitions, --clone.',
    passesIf: 'no node exits, and no acknowledged write is lost',
    minutes: 12,
    program: 'e2e/src/networks/partitions-main.ts',
  },
  networks: {
    does: 'Runs nodes on paths that drop large packets, behind a firewall that forgets idle connections, and on IPv4, IPv6 and both. Needs root. Options: --only, --clone.',
    passesIf:
      'only a node whose own paths drop packets leaves service, and it returns; idle connections survive; the deployment files work with each family',
    minutes: 4,
    program: 'e2e/src/networks/main.ts',
  },
  kills: {
    does: 'Runs stores, increments and transfers while the leader is killed or frozen, or all nodes are killed. Options: --rounds, --workloads, --faults.',
    passesIf: 'no acknowledged write is lost or applied twice, and the history of the transfers is linearizable',
    minutes: 5,
    smoke: '--rounds 1 --workloads increments,transfers',
    program: 'e2e/src/kills/main.ts',
  },
  'lost-quorum': {
    does: 'Destroys two of three disks after SIZE writes, recovers the survivor and adds two nodes; plain and encrypted.',
    passesIf: "every write in the survivor's log is there, no revision repeats, and the client was not restarted",
    minutes: 1,
    smoke: '100',
    size: 5_000,
    load: async () => (await import('./lost-quorum.ts')).proveLostQuorum,
  },
  copies: {
    does: 'Restarts copies of one and of three data directories during rolling restarts, SIZE times.',
    passesIf: 'every copy is refused; members and data are unchanged; a move and a disk replacement still work',
    minutes: 1,
    smoke: '1',
    size: 1,
    load: async () => (await import('./copies.ts')).proveCopies,
  },
  'old-directories': {
    does: 'Opens single directories of the release built in DIR on every backend, and restores its backups.',
    passesIf: 'every session survives, although nodes are killed during a flush and during the conversion',
    minutes: 2,
    program: 'e2e/src/upgrade/directories.ts',
    requires: 'DIR',
  },
  'full-stop': {
    does: 'Upgrades three nodes of the release built in DIR with a full stop, then uses its backups and clients.',
    passesIf: 'every session survives, the missing member is named, and nodes that cannot run together are refused',
    minutes: 2,
    program: 'e2e/src/upgrade/full-stop.ts',
    requires: 'DIR',
  },
  clocks: {
    does: 'Corrects clocks that were hours or a year off, also under the release in DIR; then fails over, restarts, joins and restores.',
    passesIf: 'absolute times and earlier TTLs are right to a second, and clients of that release keep working',
    minutes: 5,
    program: 'e2e/src/clocks.ts',
    requires: 'DIR',
  },
  'clock-corrections': {
    does: 'Sets the clocks of one node and of three back by two days, also under release 0.4.0 in DIR, and corrects them in every way.',
    passesIf:
      'no session or token is lost, real downtime still ends them, and a restore undoes a start with clocks that were ahead',
    minutes: 8,
    program: 'e2e/src/clock-corrections.ts',
    requires: 'DIR',
  },
  upgrade: {
    does: 'Upgrades from 0.4.0, built in DIR, at versions 5, 4 and 3: holds, catches up, rolls back and switches, under load.',
    passesIf: 'no acknowledged native or Redis write is lost, and the replicas agree after every restart',
    minutes: 4,
    program: 'e2e/src/upgrade/main.ts',
    requires: 'DIR',
  },
  snapshot: {
    does: 'Adds a node from a snapshot of SIZE sessions, under load.',
    passesIf: 'all nodes have equal hashes, the leader does not change and no request takes 500 ms',
    minutes: 2,
    smoke: '2000',
    size: 200_000,
    load: async () => (await import('./snapshot.ts')).proveSnapshot,
  },
  footprint: {
    does: 'Measures memory with SIZE sessions, and after five times as many writes and reads.',
    passesIf: 'the median list by user takes at most 20 ms',
    minutes: 3,
    smoke: '1000',
    size: 100_000,
    load: async () => (await import('../costs/footprint.ts')).proveFootprint,
  },
  growth: {
    does: 'Compares CPU per store and per get with SIZE sessions and with 10,000.',
    passesIf: 'a store costs at most 1.3 times as much',
    minutes: 15,
    smoke: '500',
    size: 1_000_000,
    load: async () => (await import('../costs/growth.ts')).proveGrowth,
  },
  'redis-order': {
    does: 'Runs Redis pipelines, transactions and scripts through SIZE rounds of partitions and kills. Needs root.',
    passesIf: 'every history is strictly serializable, in the order of each connection',
    minutes: 3,
    size: 15,
    load: async () => (await import('./mixed-history.ts')).proveInNamespaces.bind(null, 'redis-order'),
  },
  'mixed-history': {
    does: 'Runs Redis, native and HTTP clients through SIZE rounds of partitions and kills. Needs root.',
    passesIf: 'every history is linearizable, and planted stale reads and lost writes are detected',
    minutes: 10,
    size: 50,
    load: async () => (await import('./mixed-history.ts')).proveInNamespaces.bind(null, 'mixed-history'),
  },
  expiries: {
    does: 'Expires SIZE sessions within a second under load and watchers, also during a failover.',
    passesIf: 'each watcher gets every expiry once, in one order; p99 of other requests at most triples',
    minutes: 1,
    smoke: '500',
    size: 10_000,
    load: async () => (await import('./expiries.ts')).proveExpiries,
  },
  backup: {
    does: 'Takes a full and three incremental backups of SIZE sessions under load, and restores them.',
    passesIf: 'each point-in-time restore matches an independent record; every flipped byte is detected',
    minutes: 2,
    smoke: '200',
    size: 5_000,
    load: async () => (await import('./backup.ts')).proveBackup,
  },
  merge: {
    does: 'Merges an incremental chain of SIZE sessions while scoped tokens log users out and in, and kills the leader.',
    passesIf: 'no logout is undone, nothing outside a scope changes, and every request succeeds',
    minutes: 2,
    smoke: '2000',
    size: 100_000,
    load: async () => (await import('./merge.ts')).proveMerge,
  },
  secrecy: {
    does: 'Searches the files of encrypted nodes for SIZE sessions, and rotates the key under load.',
    passesIf: 'no id, user, tag or value is readable, and the files do not open without the key',
    minutes: 2,
    smoke: '1500',
    size: 10_000,
    load: async () => (await import('./secrecy.ts')).proveSecrecy,
  },
  outage: {
    does: 'Kills two nodes and then all, for SIZE seconds, under every supported web framework.',
    passesIf: 'no application exits, every request gets a response, and no session is lost',
    minutes: 1,
    smoke: '4',
    size: 10,
    load: async () => (await import('./outage.ts')).proveOutage,
  },
  adoption: {
    does: 'Installs the package with npm, pnpm, yarn and Git, and uses it from Jest and TypeScript.',
    passesIf: 'every installation works',
    minutes: 10,
    size: 10,
    load: async () => (await import('./adoption.ts')).proveAdoption,
  },
  'npm-start': {
    does: 'Stops `npm start` with Ctrl-C, and with SIGTERM and SIGKILL to npm alone, SIZE times.',
    passesIf: 'no process is left',
    minutes: 1,
    smoke: '1',
    size: 1,
    load: async () => (await import('./npm-start.ts')).proveNpmStart,
  },
  'react-router': {
    does: 'Installs the packed file in a React Router application, and races requests of one session SIZE times.',
    passesIf: 'concurrent changes both survive, no slow request undoes a logout, and the server exits on SIGTERM',
    minutes: 2,
    size: 50,
    load: async () => (await import('./react-router.ts')).proveReactRouter,
  },
  'bot-flood': {
    does: 'Sends SIZE anonymous sessions through two followers, against a quota of a tenth of that with eviction.',
    passesIf: '1,000 users lose nothing, every new login succeeds, usage is exact and at most 120% of the quota',
    minutes: 5,
    smoke: '3000',
    size: 1_000_000,
    load: async () => (await import('./bot-flood.ts')).proveBotFlood,
  },
  'new-clients': {
    does: 'Connects SIZE clients at once, then kills a follower and the leader.',
    passesIf: 'CPU per connect <= 4 ms (node), 10 ms (client); all served in 5 s, 2 s after a kill; no extra election',
    minutes: 1,
    smoke: '6',
    size: 300,
    load: async () => (await import('./new-clients.ts')).proveNewClients,
  },
  founding: {
    does: 'Bootstraps 3, 5 and 7 nodes SIZE times, with late, restarted and wiped nodes.',
    passesIf: 'each round forms one cluster with all nodes',
    minutes: 10,
    smoke: '1',
    size: 50,
    load: async () => (await import('./founding.ts')).proveFounding,
  },
  readiness: {
    does: 'Compares /readyz with real writes through kills, quorum loss, full disks and drains.',
    passesIf: 'a node that reports ready commits a write within a second',
    minutes: 2,
    smoke: '1',
    size: 1,
    load: async () => (await import('./readiness.ts')).proveReadiness,
  },
  'bad-requests': {
    does: 'Sends SIZE malformed requests to each port, beside 1,000 idle connections.',
    passesIf: 'writes take under 2 s, memory grows by at most 64 MiB, and idle non-Redis connections close',
    minutes: 5,
    smoke: '300',
    size: 100_000,
    load: async () => (await import('./bad-requests.ts')).proveBadRequests,
  },
  'redis-round-trip': {
    does: 'Imports SIZE keys of all types from a Redis and exports them to another, under load and with a leader kill in each direction.',
    passesIf: 'both cutovers succeed, a second import changes nothing, and no key is missing, different or extra',
    minutes: 7,
    size: 1_000_000,
    load: async () => (await import('../redis-migration/round-trip.ts')).proveRedisRoundTrip,
  },
  'redis-scripts': {
    does: 'Sends a leader SIZE rounds of concurrent Lua scripts that exhaust time or memory.',
    passesIf: 'they are aborted and write nothing, bulk writes of keys and members succeed, and no election occurs',
    minutes: 1,
    smoke: '1',
    size: 3,
    load: async () => (await import('./redis-scripts.ts')).proveRedisScripts,
  },
  'redis-libraries': {
    does: 'Runs session, lock and rate limit libraries while the leader is killed SIZE times. Lists the Debian packages it needs.',
    passesIf: 'no session is lost, no lock has too many holders, and no limit is exceeded',
    minutes: 1,
    size: 3,
    load: async () => (await import('./redis-libraries.ts')).proveRedisLibraries,
  },
  'large-collections': {
    does: 'Adds, reads and removes one member among SIZE and among 100, for each type. Prints memory beside Redis.',
    passesIf: 'the large collection takes at most 3 times as long, and deleting it delays no client by 250 ms',
    minutes: 2,
    size: 1_000_000,
    load: async () => (await import('../costs/large-collections.ts')).proveLargeCollections,
  },
  'power-cuts': {
    does: 'Cuts power to one node SIZE times, and half as often to all, on ext4 under load. Needs root.',
    passesIf: 'no reply is wrong, and every round ends with three identical voters',
    minutes: 10,
    smoke: '1',
    size: 50,
    load: async () => (await import('./power-cuts.ts')).provePowerCuts,
  },
  transfers: {
    does: 'Interrupts SIZE joins, catch-ups and rebuilds with kills, power cuts, damaged blocks and full disks, and kills merges; plain and encrypted. Needs root.',
    passesIf: 'no reply is wrong, a merge is atomic, and every round ends with three identical voters',
    minutes: 20,
    smoke: '1',
    size: 18,
    load: async () => (await import('./transfers.ts')).proveTransfers,
  },
  faults: {
    does: 'Injects 20 rounds of each disk fault under load.',
    passesIf: 'no reply is wrong, and every round ends with three identical voters',
    minutes: 15,
    smoke: '--rounds 1 --faults fsync-eio,torn-tail,engine-bit',
    program: 'e2e/src/faults/main.ts',
  },
  'redis-suites': {
    does: 'Runs the test suites of Valkey, redis-py, ioredis and connect-redis from checkouts in DIR.',
    passesIf: 'every test passes that is not excluded with a reason',
    minutes: 10,
    program: 'e2e/src/redis-suites/main.ts',
    requires: 'DIR',
  },
  access: {
    does: 'Tests tokens behind nginx, with Express and Django, revocation and rotation; with CLONE, the commands of a release.',
    passesIf: 'no access without a token; revocation takes under 1 s; rotation fails no request; no secret is stored',
    minutes: 2,
    program: 'e2e/src/access/main.ts',
  },
  'large-data': {
    does: 'Replicates, backs up, recovers and imports the largest keys and values; with CLONE, for a client of 0.1.0.',
    passesIf: 'every value is read back whole; large writes cause no election',
    minutes: 2,
    program: 'e2e/src/large-data/main.ts',
  },
  fuzz: {
    does: 'Feeds 100,000 mutated inputs to every reader of stored data.',
    passesIf: 'each yields the original data or a typed error within 30 s',
    minutes: 20,
    smoke: '--count 20',
    program: 'packages/simulation/src/fuzz/main.ts',
  },
  mutation: {
    does: 'Runs the Raft tests against 50 mutations of the Raft core.',
    passesIf: 'the tests detect at least 85 %',
    minutes: 15,
    smoke: '--count 1 --only quorum --tests packages/raft/test/quorum.test.ts',
    program: 'packages/simulation/src/mutation/prove.ts',
  },
  'planted-bugs': {
    does: 'Plants known bugs of other systems in the source, and runs the simulator.',
    passesIf: 'every bug is found within the seed limit',
    minutes: 20,
    smoke: '--only local --seeds 20 --clean 1',
    program: 'packages/simulation/src/planted-bugs/prove.ts',
  },
};
