import type { Logger } from '@holdfast/base';
import { isLoopback, splitHostPort } from '@holdfast/base';
import type { HttpSettings } from '@holdfast/http';
import { type BackupStatus, invalid, limits } from '@holdfast/protocol';
import { checkPlaintext, isMasterName, type RedisSettings } from '@holdfast/redis';
import type { Codec } from '@holdfast/storage';

/** `listen` defaults to loopback, at the node's port plus 1,000. */
type NodeHttpSettings = Omit<HttpSettings, 'listen'> & { readonly listen?: string };

/**
 * The reloaded root secrets, or the reason why the reload failed. `holdfast doctor` shows that reason until a reload
 * succeeds.
 */
export type SecretsReload =
  { readonly secrets: readonly [current: Uint8Array, next?: Uint8Array] } | { readonly problem: string };

/** Options for `startNode`. Omitted options are read from the data directory or take their defaults. */
export interface NodeConfig {
  /**
   * Directory for the node's persistent state. If it is empty, the node bootstraps a cluster or joins one via `join`.
   */
  readonly dataDirectory: string;
  /** Listen address as `host:port`; port 0 picks a free port. Default: the stored address, or 127.0.0.1:7400. */
  readonly listen?: string | undefined;
  /** `host:port` advertised to other nodes and clients. Default: the listen address. */
  readonly advertise?: string | undefined;
  /** Addresses of members of the cluster to join. */
  readonly join: readonly string[];
  /**
   * Number of empty nodes to wait for before bootstrapping a cluster. `join` must list them all, including this one.
   * Ignored if the node is already a member. Without `expect` and `join`, the node bootstraps a single-node cluster.
   */
  readonly expect?: number | undefined;
  /**
   * The cluster's root secret. Required to listen on a non-loopback address. It is not stored: pass it at every start.
   */
  readonly token?: Uint8Array | undefined;
  /** A second root secret, accepted during a rotation. */
  readonly nextToken?: Uint8Array | undefined;
  /**
   * Which clients must authenticate. With `remote`, connections from loopback have all rights without a token. Default:
   * `always` if `token` is set, and otherwise `remote`.
   */
  readonly auth?: 'remote' | 'always' | undefined;
  /**
   * After 10 seconds without a quorum, a node stops accepting access tokens, except monitor tokens. For this much
   * longer, native clients may still use them for stale reads by session ID, even if the tokens were revoked meanwhile.
   * Default 0.
   */
  readonly staleReadGraceMs?: number | undefined;
  /** HTTP listener for probes, metrics, the session API and the dashboard. Default: disabled. */
  readonly http?: NodeHttpSettings | undefined;
  /** Redis protocol listener. A non-loopback address requires `token`, and TLS or `plaintext`. Default: disabled. */
  readonly redis?: RedisSettings | undefined;
  /**
   * The Redis databases that evict keys; overrides `redis.caches`. It applies even without a Redis listener, because
   * clients may come through proxies.
   */
  readonly redisCaches?: RedisSettings['caches'] | undefined;
  /** Node name. Default: `node-` followed by eight characters of the peer id. */
  readonly name?: string | undefined;
  /** Host name that a node with an empty data directory takes as its default `name` and advertised host. */
  readonly defaultHost?: string | undefined;
  /**
   * Storage engine: `memory`, `disk`, or the path or package name of an engine module. Default: as stored, or `disk`.
   */
  readonly backend?: string | undefined;
  /**
   * Key file for encryption at rest. Must be set when the data directory is created and at every later start. Default:
   * no encryption.
   */
  readonly encryptionKeyFile?: string | undefined;
  /** Compression codec for stored sessions; can be changed at any restart. Default: brotli. */
  readonly compression?: Codec | undefined;
  /** Payloads smaller than this are not compressed. Default 1,024. */
  readonly compressionThresholdBytes?: number | undefined;
  /** Number of shards, fixed when the cluster is bootstrapped. Default 64. */
  readonly shards?: number | undefined;
  /**
   * Memory limit of the whole process, at least 192 MiB; `'auto'` is that of the container or machine. Near it, the node
   * shrinks its caches, disconnects the clients with the largest buffers, and refuses writes that add data. Default: 0,
   * no limit, because the memory of an embedding application counts too.
   */
  readonly memoryBytesMax?: number | 'auto' | undefined;
  /**
   * Maximum size of the in-memory session cache. A cache miss reads from the storage engine, which takes tens of
   * microseconds. Default: a third of the memory limit (a sixth below 1 GiB), at most 1 GiB. Without a memory limit,
   * the memory of the container or machine counts instead.
   */
  readonly sessionMemoryBytes?: number | undefined;
  /** Bytes of log retained after compaction. The leader keeps more while a follower lags. Default 64 MiB. */
  readonly logKeepBytes?: number | undefined;
  /**
   * Bytes of log retained for the next incremental backup, for at most a day. Past this limit, a full backup may be
   * needed. 0 disables retention. Default 1 GiB.
   */
  readonly backupLogBytesMax?: number | undefined;
  /** Reports the status of backups that the application takes from this node, for display in `status`. */
  readonly backupStatus?: (() => BackupStatus | null) | undefined;
  /** Expected interval between backups, used to warn when one is overdue. */
  readonly backupEveryMs?: number | undefined;
  /** Bandwidth limit for snapshots sent to other members; 0 means unlimited. Default 256 MiB per second. */
  readonly snapshotBytesPerSecond?: number | undefined;
  /**
   * Free disk space to reserve. Below it, writes that add data are rejected. 0 disables the reserve. Default: 64 MiB
   * or four log segments, whichever is more.
   */
  readonly diskReserveBytes?: number | undefined;
  /** The longest wait before expired sessions are removed; 0 disables automatic cleanup. Default 10,000. */
  readonly cleanupIntervalMs?: number | undefined;
  /** Keeps the cluster at its state machine version, so that nodes can be rolled back to the previous release. Default false. */
  readonly holdUpgrade?: boolean | undefined;
  /**
   * Raft tick interval. Heartbeats are sent every 2 ticks, and the election timeout is 10 to 19 ticks. Increase it if
   * network latency reaches tens of milliseconds. Must be the same on all nodes. Default 50.
   */
  readonly tickMs?: number | undefined;
  /**
   * Lets this node serve reads under a lease, without asking another: as one of three voters, or else as the leader.
   * Relies on bounded clock drift. Set it on all nodes, since only a leader that has it grants leases. Default false.
   */
  readonly leaseReads?: boolean | undefined;
  /**
   * What this node does while it is much slower than its peers. With `avoid`, the default, it transfers leadership and
   * advises its clients to move. With `report`, it only appears in the health checks and metrics.
   */
  readonly slowNodePolicy?: 'avoid' | 'report' | undefined;
  /**
   * Limit on writes accepted by the leader but not yet applied; further writes sent directly to it fail with
   * OVERLOADED. Default 32 MiB, or less under a low memory limit.
   */
  readonly uncommittedBytesMax?: number | undefined;
  /** Limit on committed entries queued for the state machine. Default 16 MiB, or less under a low memory limit. */
  readonly unappliedBytesMax?: number | undefined;
  /** Latency threshold of the slow log. Default 100. */
  readonly slowlogThresholdMs?: number | undefined;
  /** How long the history of ended sessions is kept. 0 turns it off, and erases it. Default 30 days. */
  readonly historyRetentionMs?: number | undefined;
  /**
   * Maximum size of the history of ended sessions, which is held in memory. It is capped at an eighth of the memory
   * limit. Default 32 MiB, at most 1/32 of that limit.
   */
  readonly historyBytesMax?: number | undefined;
  /** Descriptions of settings that the application could not apply. They are logged, and `doctor` shows them. */
  readonly ignoredSettings?: readonly string[] | undefined;
  /** Describes the settings that have changed since the start and need a restart, for display in `doctor`. */
  readonly changedSettings?: (() => readonly string[]) | undefined;
  /**
   * Called once, before the node waits for its peers. The application should then call `onReload` whenever it reloads
   * the root secrets.
   */
  readonly watchRootSecrets?: ((onReload: (reload: SecretsReload) => void) => void) | undefined;
  readonly log: Logger;
  /** Aborts startup. */
  readonly signal?: AbortSignal | undefined;
}

export const defaults = {
  listen: '127.0.0.1:7400',
  backend: 'disk',
  shards: 64,
  sessionMemoryBytes: 1_024 * 1_048_576,
  logKeepBytes: 64 * 1_048_576,
  backupLogBytesMax: 1_024 * 1_048_576,
  snapshotBytesPerSecond: 256 * 1_048_576,
  diskReserveBytes: 64 * 1_048_576,
  cleanupIntervalMs: 10_000,
  slowlogThresholdMs: 100,
  historyRetentionMs: 30 * 86_400_000,
  historyBytesMax: 32 * 1_048_576,
} as const;

const COMPRESSION_THRESHOLD_BYTES_MAX = 16 * 1_048_576;
const MEMORY_BYTES_MIN = 192 * 1_048_576;
const SESSION_MEMORY_BYTES_MIN = 1_048_576;
const HISTORY_BYTES_MIN = 1_048_576;
const HISTORY_BYTES_MAX = 1_024 * 1_048_576;
const LOG_KEEP_BYTES_MIN = 1_048_576;
/** The lowest snapshot rate limit. Below it, the wait for a 256 KiB chunk would look like a stalled stream. */
const SNAPSHOT_BYTES_PER_SECOND_MIN = 1_048_576;
/** The minimum for `uncommittedBytesMax` and `unappliedBytesMax`. */
const WAITING_BYTES_MIN = 4 * 1_048_576;
/** A longer delay would overflow the timer, which would then fire continuously. */
const CLEANUP_INTERVAL_MS_MAX = 24 * 86_400_000;

/** @throws {RequestError} VALIDATION, naming what is wrong and what would be right */
export function checkConfig(config: NodeConfig): void {
  const { name, listen, advertise, token, memoryBytesMax, snapshotBytesPerSecond } = config;
  checkBytes('--disk-reserve', config.diskReserveBytes, 0, 'specify a size such as 64M, or 0');
  if (!isWhole(config.shards, 1, limits.shardsMax)) {
    throw invalid(`invalid --shards: ${config.shards}`, `specify an integer from 1 to ${limits.shardsMax}`);
  }
  if (memoryBytesMax !== 0 && memoryBytesMax !== 'auto') {
    const hint = 'specify at least 192M, such as 2G, or 0 for no limit';
    checkBytes('--max-memory', memoryBytesMax, MEMORY_BYTES_MIN, hint);
  }
  const { sessionMemoryBytes, cleanupIntervalMs, compressionThresholdBytes: thresholdBytes } = config;
  checkBytes('--session-memory', sessionMemoryBytes, SESSION_MEMORY_BYTES_MIN, 'specify at least 1M, such as 1G');
  checkBytes('--log-keep-size', config.logKeepBytes, LOG_KEEP_BYTES_MIN, 'specify at least 1M');
  checkBytes('--backup-log-limit', config.backupLogBytesMax, 0, 'specify a size such as 1G, or 0');
  if (snapshotBytesPerSecond !== 0 && !isWhole(snapshotBytesPerSecond, SNAPSHOT_BYTES_PER_SECOND_MIN)) {
    const problem = `invalid --snapshot-rate: ${snapshotBytesPerSecond} bytes per second`;
    throw invalid(problem, 'specify at least 1M, or 0 for no limit');
  }
  if (!isWhole(cleanupIntervalMs, 0, CLEANUP_INTERVAL_MS_MAX)) {
    const problem = `invalid --cleanup-interval: ${cleanupIntervalMs} ms`;
    throw invalid(problem, 'specify 0 or a duration such as 10s, at most 24d');
  }
  if (!isWhole(thresholdBytes, 1, COMPRESSION_THRESHOLD_BYTES_MAX)) {
    const problem = `invalid --compression-threshold: ${thresholdBytes} bytes`;
    throw invalid(problem, 'specify a size from 1 to 16M, such as 1k');
  }
  for (const bytes of [config.uncommittedBytesMax, config.unappliedBytesMax]) {
    checkBytes('limit for uncommitted or unapplied writes', bytes, WAITING_BYTES_MIN, 'specify at least 4M');
  }
  if (config.slowlogThresholdMs !== undefined && !(config.slowlogThresholdMs >= 0)) {
    throw invalid(`invalid --slowlog-threshold: ${config.slowlogThresholdMs} ms`, 'specify a duration such as 100ms');
  }
  if (!isWhole(config.historyRetentionMs, 0)) {
    throw invalid(
      `invalid --history-retention: ${config.historyRetentionMs} ms`,
      'specify 0 or a duration such as 30d',
    );
  }
  if (!isWhole(config.historyBytesMax, HISTORY_BYTES_MIN, HISTORY_BYTES_MAX)) {
    const hint = 'specify a size from 1M to 1G; --history-retention 0 turns the history off';
    throw invalid(`invalid --history-size: ${config.historyBytesMax} bytes`, hint);
  }
  for (const option of ['tickMs', 'backupEveryMs'] as const) {
    const durationMs = config[option] ?? 0;
    if (!(durationMs >= 0)) throw invalid(`invalid ${option}: ${durationMs}`, 'specify a number of milliseconds');
  }
  if (!['avoid', 'report', undefined].includes(config.slowNodePolicy)) {
    throw invalid(`invalid --slow-node-policy: ${config.slowNodePolicy}`, 'specify avoid or report');
  }
  checkName(name);
  for (const address of [listen, config.redis?.listen]) {
    if (address !== undefined && !isLoopbackAddress(address) && token === undefined) refuseOpen(address);
  }
  if (config.redis !== undefined) checkPlaintext(config.redis);
  for (const { database, sizeBytesMax, unusedMsMax = 1 } of config.redisCaches ?? config.redis?.caches ?? []) {
    if (!(Number.isInteger(database) && database >= 1 && database <= 15)) {
      throw invalid(`database ${database} cannot be a cache`, 'choose 1 to 15: database 0 holds the sessions');
    }
    if (!(sizeBytesMax > 0 && unusedMsMax > 0)) {
      throw invalid(
        `the limits of cache ${database} are not valid`,
        'specify sizeBytesMax and unusedMsMax as positive numbers',
      );
    }
  }
  const masterName = config.redis?.sentinelName;
  if (masterName !== undefined && !isMasterName(masterName)) {
    throw invalid(
      `${JSON.stringify(masterName)} is not a valid master name`,
      'use 1 to 128 characters without spaces, commas or =',
    );
  }
  const redisAddresses = {
    '--redis-advertise': config.redis?.advertise,
    '--redis-sentinel-advertise': config.redis?.sentinelAdvertise,
  };
  for (const [option, address] of Object.entries(redisAddresses)) {
    if (address === undefined || /^(?!0\.0\.0\.0:|\[::\]:)\S+:[1-9]\d*$/.test(address)) continue;
    throw invalid(
      `${option} ${address} is not an address that clients can connect to`,
      'specify the HOST:PORT at which clients reach this node',
    );
  }
  if (advertise !== undefined && /:0$/.test(advertise)) {
    throw invalid(`--advertise ${advertise} has port 0`, 'specify the port at which other nodes reach this node');
  }
}

/** @throws {RequestError} VALIDATION */
export function checkName(name: string | undefined): void {
  if (name === undefined || /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/.test(name)) return;
  throw invalid(`"${name}" is not a valid node name`, 'use 1 to 63 letters, digits, dots, dashes or underscores');
}

/**
 * Checks whether the node may start without the root secret (`token`). Such a node refuses all remote clients and
 * joins, so the start fails on a non-loopback address. On loopback, it continues, with a warning if `hadToken` is set.
 * @param listen the configured or stored listen address
 * @param hadToken whether an earlier start had a token
 * @throws {RequestError} VALIDATION
 */
export function checkToken({ token, log }: NodeConfig, listen: string, hadToken: boolean): void {
  if (token !== undefined) return;
  if (!isLoopbackAddress(listen)) refuseOpen(listen);
  if (hadToken)
    log('warn', 'started without the root secret, so only local connections are accepted; specify --token-file');
}

function isLoopbackAddress(address: string): boolean {
  return isLoopback(splitHostPort(address).host);
}

function refuseOpen(listen: string): never {
  throw invalid(
    `listening on ${listen} without a token would allow unauthenticated remote access`,
    "specify --token-file with the cluster's root secret, or listen on 127.0.0.1",
  );
}

function checkBytes(option: string, bytes: number | undefined, min: number, hint: string): void {
  if (!isWhole(bytes, min)) throw invalid(`invalid ${option}: ${bytes} bytes`, hint);
}

function isWhole(value: number | undefined, min: number, max = Number.MAX_SAFE_INTEGER): boolean {
  return value === undefined || (Number.isSafeInteger(value) && value >= min && value <= max);
}
