/** The stress tests of Redis compatibility and migration. */
import type { StressTests } from '../stress-test.ts';

export const redisTests: StressTests = {
  'login-races': {
    does: 'Races six pending logins of one user for a limit of one to three devices, SIZE times, through three proxies. Kills the leader during every third group of ten races.',
    passesIf: 'the limit holds once each login has come back, somebody stays logged in, and no ended login returns',
    minutes: 2,
    size: 300,
    smoke: '30',
    load: async () => (await import('../../login-records/races.ts')).proveLoginRaces,
  },
  'check-races': {
    does: 'Races a due check from a new address with a deletion, at least SIZE times, through three proxies, while other logins stay in use for longer than their TTL. Kills the leader during every third group of ten races.',
    passesIf: 'no ended login returns, no login in use expires, and a record gets at most one new address a minute',
    minutes: 2,
    size: 300,
    smoke: '30',
    load: async () => (await import('../../login-records/check-races.ts')).proveCheckRaces,
  },
  differential: {
    does: 'Sends boundary inputs over all protocols, with kills, a join, backup and restore. Options: --minutes, --seed, --kills.',
    passesIf: 'every reply and all final keys equal those of redis-server, and shared counters are exact',
    minutes: 6,
    smoke: '--kills 1',
    hasProxyRoute: true,
    program: 'e2e/src/differential/main.ts',
  },
  'redis-suites': {
    does: 'Runs the test suites of Valkey, BullMQ, redis-py, ioredis and connect-redis from checkouts in DIR.',
    passesIf: 'every test passes that is not excluded with a reason',
    minutes: 22,
    hasProxyRoute: true,
    program: 'e2e/src/redis-suites/main.ts',
    requires: 'DIR',
  },
  'redis-scripts': {
    does: 'Sends a leader SIZE rounds of concurrent Lua scripts that exhaust time or memory.',
    passesIf: 'they are aborted and write nothing, bulk writes of keys and members succeed, and no election occurs',
    minutes: 1,
    smoke: '1',
    size: 3,
    load: async () => (await import('../redis-scripts.ts')).proveRedisScripts,
  },
  'redis-round-trip': {
    does: 'Imports SIZE keys of all types from a Redis and exports them to another, under load and with a leader kill in each direction.',
    passesIf: 'both cutovers succeed, a second import changes nothing, and no key is missing, different or extra',
    minutes: 7,
    smoke: '30000',
    size: 1_000_000,
    load: async () => (await import('../../redis-migration/round-trip.ts')).proveRedisRoundTrip,
  },
  'redis-cluster': {
    does: 'Imports SIZE keys from a Valkey cluster of three shards, under load and with slot migrations. Then kills and freezes the leader under the cluster clients of ioredis, node-redis, redis-py, go-redis and Lettuce. Installs these programs.',
    passesIf: 'no key is missing, different or extra, and no request fails or is applied twice',
    minutes: 3,
    smoke: '4000',
    size: 20_000,
    load: async () => (await import('../redis-cluster.ts')).proveRedisCluster,
  },
  'queue-round-trip': {
    does: 'Imports SIZE BullMQ jobs, SIZE pending entries of a stream and some HyperLogLogs from Valkey, works off a part, and exports them again. Installs these programs.',
    passesIf: 'each job and entry is handled exactly once, both servers count alike, and the export reports its losses',
    minutes: 2,
    smoke: '400',
    size: 2_000,
    load: async () => (await import('../../redis-migration/queue-round-trip.ts')).proveQueueRoundTrip,
  },
  'import-check': {
    does: 'Runs import --check against Valkey after jobs of RQ and BullMQ, also with CONFIG and INFO denied; after sessions with a replica and an exporter; and on SIZE keys. Installs these programs.',
    passesIf:
      'it only warns of the queues, finds nothing after sessions, and takes under 10 s with no command of 50 ms',
    minutes: 2,
    smoke: '20000',
    size: 1_000_000,
    load: async () => (await import('../../redis-migration/import-check.ts')).proveImportCheck,
  },
};
