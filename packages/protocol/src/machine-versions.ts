/**
 * What each state machine version changes. A cluster runs one version at a time, and switches only when every member can
 * run the next, so all replicas apply an entry by the same rules. Logs of earlier versions must replay unchanged: code
 * that behaves differently from some version on compares the active version with an entry of this table.
 */
export const sinceVersion = {
  // Version 2, release 0.1.0.
  /** The `persist` operation. */
  persist: 2,

  // Version 3, release 0.2.0.
  /** Tokens, and commands that are limited to a token's scope. */
  tokens: 3,
  /** Hashes, sets, lists and sorted sets that are stored in pages. */
  collections: 3,
  /** The leader executes Redis commands and logs their effects. */
  redisExecution: 3,
  /** The current size limits replace `legacyLimits`. */
  largeValues: 3,
  /** Several reads of one backup may be in progress. */
  parallelBackupReads: 3,
  /** A replace, or a merge into an empty cluster, is staged while the cluster serves. */
  stagedRestores: 3,
  /** A tombstone lasts until the latest expiry that its session ever had. */
  latestExpiry: 3,

  // Version 4, release 0.3.0.
  /** Every string is decoded exactly, including a leading byte order mark. */
  exactText: 4,
  /** Quotas and eviction. */
  quotas: 4,
  /** The `refresh` operation, which carries a lone Redis `EXPIRE`. */
  refresh: 4,
  /** `revoke-sessions` exists, and `delete-by-user` never stops early. */
  atomicRevocation: 4,
  /** The work of a command has a budget. Earlier versions count the work too, but enforce no budget. */
  workBudget: 4,
  /** A session's field history records no name over `limits.fieldBytesMax`. */
  boundedFields: 4,
  /** Reads are counted in a table of their own instead of in the sessions. */
  accessTable: 4,
  /** Idle clients are spilled to disk, and their large replies are dropped. */
  spilledClients: 4,
  /** Redis effects name their log index and may name their dependencies, so that rounds can overlap. */
  pipelinedExecution: 4,
  /** A tombstone records the time of the deletion. */
  deletionTime: 4,
  /** The state machine refuses restored pages and counters that would later stop a node. */
  strictRestore: 4,
  /** Every member grants the shorter leader lease that a heartbeat requests. */
  shortLease: 4,
  /** Members can report that they lack memory. */
  lacksMemory: 4,

  // Version 5, release 0.4.0.
  /** The state holds the offset between log time and the wall clocks. */
  wallOffset: 5,
  /** A merge is applied in steps while the cluster serves. */
  steppedMerge: 5,
  /** Writes to missing sessions are recorded during a restore and after a salvage, under reserved tombstone IDs. */
  missedWrites: 5,
  /** Snapshots may consist of whole blocks. */
  blockSnapshots: 5,

  // Version 6, release 0.5.0.
  /**
   * Missed deletions, including flushes, have a bounded table of their own and keep their scope. A registered restore may
   * lower its restore point until its first chunk.
   */
  mergeRule: 6,
  /** Every member serves the operations of Redis proxies. */
  proxies: 6,
  /** The state holds the last step back of the wall clocks, and its time. */
  stepBack: 6,
  /** A frame between members names the term of the leader that its log time comes from. */
  timeTerm: 6,

  // Version 7, release 0.7.0.
  /** Streams are a kind of collection. */
  streams: 7,
  /** Every member understands requests that omit the texts of scripts. No log entry changes. */
  omittedScripts: 7,
} as const;

/** The newest state machine version that this code can run. */
export const MACHINE_VERSION_MAX = 7;

/** Why a cluster at this version cannot store streams; undefined if it can. */
export function refuseStreams(version: number): { code: 'NOT_SUPPORTED'; problem: string } | undefined {
  if (version >= sinceVersion.streams) return undefined;
  return {
    code: 'NOT_SUPPORTED',
    problem: `streams need state machine version ${sinceVersion.streams}, and the cluster is at ${version}: upgrade every node, and remove --hold-upgrade`,
  };
}
