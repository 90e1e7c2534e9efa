import { sinceVersion } from '../machine-versions.ts';

/** What one request may be. Every limit is checked where bytes enter: by the client, the CLI and the node. */
export const limits = {
  /** Session id, UTF-8 bytes: room for a binary Redis key of 32 KiB. Stored formats have 16 bits for its length. */
  idBytesMax: 44 * 1_024,
  /** The id of a session that has a user: one record lists up to 1,000 of them. */
  userSessionIdBytesMax: 512,
  /** Session data as stored, bytes. Data that is nothing but bytes counts without the 5 that mark it as such. */
  valueBytesMax: 8 * 1_048_576,
  /** Keys and values in session data, at all levels. Decoding them blocks the event loop. */
  valueItemsMax: 1_048_576,
  /** Top-level fields or members of data over 1 MiB. A change to one of them rewrites all. */
  largeValueMembersMax: 65_536,
  /** A Redis hash, set, list or sorted set, or the rows of a stream. */
  collectionMembersMax: 10_000_000,
  collectionBytesMax: 1_024 * 1_048_576,
  /** Data that `take` returns. The reply is kept for retries, and must fit the frame of every client. */
  takeBytesMax: 3 * 1_048_576,
  /** Maps and arrays inside each other, where data is decoded. */
  valueDepthMax: 128,
  /** Objects and lists inside each other, of data that `encodeValue` makes: what is deeper than msgpack may be is packed. */
  valueLevelsMax: 1_000,
  userBytesMax: 512,
  tagsMax: 16,
  tagBytesMax: 64,
  /** The arguments of a Redis request or transaction. */
  transactionBytesMax: 16 * 1_048_576,
  /** One encoded command: a whole transaction with its overhead. */
  commandBytesMax: 20 * 1_048_576,
  /** A batch is closed when it reaches this. */
  batchBytesMax: 1_048_576,
  /** One log entry without its record header. */
  entryBytesMax: 22 * 1_048_576,
  /** One frame between authenticated ends that both support it. */
  frameBytesMax: 24 * 1_048_576,
  listPageBytesMax: 1_048_576,
  listLimitMax: 10_000,
  /** Events of one answer to a watcher, about; and their bytes, unless one alone has more. */
  eventsPerPageMax: 1_000,
  eventPageBytesMax: 1_048_576,
  /** How long a node keeps a watcher waiting for the next event. */
  watchWaitMsMax: 60_000,
  /** A list cursor, characters. */
  cursorBytesMax: 2_048,
  /** Names and addresses of nodes, peer ids and nonces, bytes. */
  nameBytesMax: 512,
  /** Requests or replies in one frame, commands in one batch. */
  itemsPerFrameMax: 65_535,
  /** How long a request may ask to be worked on. */
  timeoutMsMax: 3_600_000,
  /** Name of a field of session data that a command sets, removes or compares, bytes. */
  fieldBytesMax: 512,
  /** Fields that one command sets and removes. */
  fieldsPerCommandMax: 1_000,
  /** Operations of one transaction, in either branch, every id of a delete counted; and its guards. */
  txnOperationsMax: 128,
  /** Sessions of one user: the highest limit that can be set, and what one command deletes. */
  sessionsPerUserMax: 1_000,
  /** Ids in one delete, expire or access command. */
  idsPerCommandMax: 1_000,
  /**
   * Data of the sessions that one delete, expire or delete-unchanged ends, about: the last may have more. The answer
   * tells how many are left. It does not apply to transactions and deletions by user, which are atomic.
   */
  endedBytesPerCommandMax: 4 * 1_048_576,
  /** Data of deleted and expired sessions in the events of one command. Further events have none. */
  eventDataBytesPerCommandMax: 16 * 1_048_576,
  /** Stored data that one transaction reads plus what it writes, from state machine version 4 on. */
  commandWorkBytesMax: 128 * 1_048_576,
  /** The same for one log entry. Its remaining commands are deferred to another. */
  entryWorkBytesMax: 32 * 1_048_576,
  /** Time to live: a hundred years. */
  ttlMsMax: 100 * 365 * 86_400_000,
  /** Answers the cluster keeps for one client, so that a retry finds its own. */
  clientWindow: 1_024,
  /** Once those of takes and transactions have so many bytes, only the lowest unanswered write is still taken. */
  clientKeptBytesMax: 1_048_576,
  /** A client id is remembered at least this long after its last write (log time). */
  clientIdleMs: 10 * 60_000,
  /** Client ids remembered at once; below state machine version 4, further ones are refused. */
  clientsMax: 100_000,
  shardsMax: 4_096,
  /** Sessions of a backup in one command that stages them: one of the largest, or many. */
  restoreChunkBytesMax: 9 * 1_048_576,
  /** Backups that hold the log at once; a further one takes the place of the oldest. */
  backupHoldsMax: 8,
  /** Concurrent reads of one backup, from state machine version 3 on. */
  backupReadsMax: 8,
  /** How long the log is kept for the next link of a backup (log time). */
  backupHoldMs: 24 * 3_600_000,
} as const;

/** The limits before state machine version 3, and of earlier releases. Log replay and stored ids depend on these values. */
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
