import { sinceVersion } from '../machine-versions.ts';

/** Limits on requests and on the cluster's resources. Input is checked wherever it enters: client, CLI and node. */
export const limits = {
  /** A session ID in UTF-8: enough for a binary Redis key of 32 KiB. Stored formats have 16 bits for its length. */
  idBytesMax: 44 * 1_024,
  /** The ID of a session that has a user. The limit is lower, because one record lists up to 1,000 of a user's IDs. */
  userSessionIdBytesMax: 512,
  /** Encoded session data. Raw bytes are measured without their 5-byte msgpack header. */
  valueBytesMax: 8 * 1_048_576,
  /** The number of keys and values in session data, at all levels. It bounds how long decoding blocks the event loop. */
  valueItemsMax: 1_048_576,
  /** The number of top-level fields or elements in data over 1 MiB. Changing one field rewrites the whole value. */
  largeValueMembersMax: 65_536,
  /** The members of one Redis hash, set, list or sorted set, or a stream's entries and consumer group records. */
  collectionMembersMax: 10_000_000,
  collectionBytesMax: 1_024 * 1_048_576,
  /** The data that `take` (like GETDEL) may return. The reply is cached for retries. */
  takeBytesMax: 3 * 1_048_576,
  /** The nesting depth of maps and arrays that the decoder accepts. */
  valueDepthMax: 128,
  /**
   * The nesting depth that `encodeValue` accepts. To stay within `valueDepthMax`, it encodes deep subtrees separately
   * and embeds them as bytes.
   */
  valueLevelsMax: 1_000,
  userBytesMax: 512,
  tagsMax: 16,
  tagBytesMax: 64,
  /** The reason that a client gives for ending sessions. */
  reasonBytesMax: 100,
  /** The arguments of a Redis request or transaction. */
  transactionBytesMax: 16 * 1_048_576,
  /** One encoded command: a whole transaction with its overhead. */
  commandBytesMax: 20 * 1_048_576,
  /** A batch of commands for one log entry takes no more once it reaches this size. */
  batchBytesMax: 1_048_576,
  /** The payload of one log entry. */
  entryBytesMax: 22 * 1_048_576,
  /** One frame between authenticated peers that both support large frames. */
  frameBytesMax: 24 * 1_048_576,
  listPageBytesMax: 1_048_576,
  listLimitMax: 10_000,
  /** The approximate number of events in a watch response. Only a response with one event may exceed `eventPageBytesMax`. */
  eventsPerPageMax: 1_000,
  eventPageBytesMax: 1_048_576,
  /** How long a node keeps a watcher waiting for the next event. */
  watchWaitMsMax: 60_000,
  cursorBytesMax: 2_048,
  /** The length of a node name, address, nonce, or peer, backup or restore ID. */
  nameBytesMax: 512,
  /** Requests or replies in one frame, commands in one batch. */
  itemsPerFrameMax: 65_535,
  timeoutMsMax: 3_600_000,
  /** The length of a field name that a command sets, removes or compares. */
  fieldBytesMax: 512,
  /** Fields that one command sets and removes. */
  fieldsPerCommandMax: 1_000,
  /**
   * Limits each part of an if/then/else transaction: its conditions, and each branch's operations. Every ID of a delete
   * counts as one operation.
   */
  txnOperationsMax: 128,
  /** The highest per-user session limit, and the most sessions of a user that one command deletes. */
  sessionsPerUserMax: 1_000,
  /** IDs or collection members in one bulk command, such as `delete`. Redis commands can exceed it. */
  idsPerCommandMax: 1_000,
  /**
   * Once a `delete`, `expire`, `evict` or `delete-unchanged` has removed this much data, it stops and reports how many
   * IDs are left. The limit does not apply to transactions or, from state machine version 4, deletions by user, which
   * must be atomic.
   */
  endedBytesPerCommandMax: 4 * 1_048_576,
  /**
   * The session data that one command's watch events for deletions and expiries may include. Events that would exceed
   * it omit theirs.
   */
  eventDataBytesPerCommandMax: 16 * 1_048_576,
  /** Stored data that one transaction reads plus what it writes, from state machine version 4 on. */
  commandWorkBytesMax: 128 * 1_048_576,
  /**
   * Once a log entry has read and written this much stored data, its remaining client writes are deferred to another
   * entry, from state machine version 4. Deletions continue until they alone reach this amount, but never overtake
   * their client's deferred write.
   */
  entryWorkBytesMax: 32 * 1_048_576,
  ttlMsMax: 100 * 365 * 86_400_000,
  /** Responses that the cluster caches for one client's retries. */
  clientWindow: 1_024,
  /**
   * The size of one client's unacknowledged `take` and transaction responses at which the client delays new writes.
   * Before state machine version 4, the cluster also refuses all of its writes then, except the oldest pending one.
   */
  clientKeptBytesMax: 1_048_576,
  /** A client ID is remembered at least this long after its last write, by the log's timestamps. */
  clientIdleMs: 10 * 60_000,
  /** Before state machine version 4, the cluster remembers this many client IDs, and refuses further ones. */
  clientsMax: 100_000,
  shardsMax: 4_096,
  /** The data of one `restore-chunk` command: enough for one session of the maximum size. */
  restoreChunkBytesMax: 9 * 1_048_576,
  /** Backups that may hold back log compaction at once. A further one replaces the oldest. */
  backupHoldsMax: 8,
  /** Concurrent chunk reads of one backup, from state machine version 3 on. */
  backupReadsMax: 8,
  /** The longest that the log is retained for the next incremental backup, by the log's timestamps. */
  backupHoldMs: 24 * 3_600_000,
} as const;

/** The limits before state machine version 3. They must not change, because log replay and stored IDs depend on them. */
export const legacyLimits = {
  idBytesMax: 512,
  valueBytesMax: 1_048_576,
  commandBytesMax: 2 * 1_048_576,
  frameBytesMax: 4 * 1_048_576,
  restoreChunkBytesMax: 1_572_864,
} as const;

export function hasLegacyLimits(machineVersion: number): boolean {
  return machineVersion < sinceVersion.largeValues;
}

export function limitsAt(machineVersion: number): Readonly<Record<keyof typeof legacyLimits, number>> {
  return hasLegacyLimits(machineVersion) ? legacyLimits : limits;
}

/** The time that timeouts add for sending and replicating a large request: half a second for each whole MiB. */
export function transferMs(sizeBytes: number): number {
  return Math.floor(sizeBytes / 1_048_576) * 500;
}
