/** Slow-changing information that a node reports to the other members, as input to the health rules. */
import type { ClientTraffic } from '@holdfast/protocol';
import { isClientTraffic } from './traffic-report.ts';

/** To add a field: list it here, supply it with `meters.info.provide`, and read it in a rule under `health/`. */
const fieldTypes = {
  /** Resident memory, excluding mapped files because the kernel can reclaim them. */
  anonymousMemoryBytes: 'number',
  memoryLimitBytes: 'number',
  sessionMemoryLimitBytes: 'number',
  /** Absent without a memory budget. */
  memoryBudgetBytes: 'number',
  memoryUsedBytes: 'number',
  memoryStep: 'string',
  tombstones: 'number',
  tombstoneMemoryBytes: 'number',
  /** The share of their limit that tombstones take, and the wall clock time up to which they were dropped. */
  tombstoneLimitRatio: 'number',
  tombstoneCutoffMs: 'number',
  /** The size of a snapshot of this node's state. Absent while the node holds temporary data, such as a restore. */
  snapshotBytes: 'number',
  /** Why the node has failed to fetch the snapshot that it needs to catch up. */
  snapshotProblem: 'string',

  /** The listener that is closest to its connection limit, and its counts. */
  connectionsListener: 'string',
  connectionsOpen: 'number',
  connectionsMax: 'number',
  descriptorsMax: 'number',

  /** Where Redis clients reach the node. */
  redisAddress: 'string',

  /** The connected proxies, each as `VERSION HOST ID`. A proxy reports its version and ID itself. */
  proxies: 'strings',

  httpCertificateNotBeforeMs: 'number',
  httpCertificateNotAfterMs: 'number',
  redisCertificateNotBeforeMs: 'number',
  redisCertificateNotAfterMs: 'number',
  /**
   * Whether the validity dates above belong to a CA for client certificates, and not to the listener's own certificate
   * chain.
   */
  httpCertificateIsClientCa: 'boolean',
  redisCertificateIsClientCa: 'boolean',

  /** The running members' advertised addresses, including this node's, to which this node can and cannot connect by TCP. */
  reachableAddresses: 'strings',
  unreachableAddresses: 'strings',
  /** The names of the members with which this node can exchange small packets, but not large ones. */
  largePacketsLostWith: 'strings',
  /** The names of those members that cannot exchange large packets with each other either. */
  largePacketsLostAmong: 'strings',
  /** The names of the members that refuse requests because they lose large packets, as far as this node knows. */
  outOfService: 'strings',

  /**
   * Why this node was much slower than its peers (a `SlowCause`), and how long they waited for it on average. Reported
   * until a minute after the last slow measurement.
   */
  slowCause: 'string',
  slowWaitMs: 'number',
  /** The node is still slow. */
  slowNow: 'boolean',
  /**
   * The node runs with `--slow-node-policy avoid`: while slow, it transfers leadership and advises clients to use other
   * nodes.
   */
  slowAvoided: 'boolean',

  /** The latest report of the off-site backup job; see `OffsiteReports`. */
  offsiteReportedAtMs: 'number',
  offsiteCopiedAtMs: 'number',
  offsiteProblem: 'string',
  offsiteStaleAfterMs: 'number',

  /** Such as `Node.js 24.11.0`. */
  runtime: 'string',
  /** The state machine version in use, and the newest that this node supports. */
  machineVersion: 'number',
  machineVersionMax: 'number',
  holdUpgrade: 'boolean',
  /** The names of the members that keep the cluster from its next state machine version. */
  upgradeWaitsFor: 'strings',
  /** The version in use is too old to be served, so this node refuses clients until those members are upgraded. */
  upgradeBlocksClients: 'boolean',

  /** This node's wall clock minus the cluster's replicated clock. */
  clockErrorMs: 'number',
  /**
   * These fields describe a restart of the whole cluster. They are set if the downtime expired many sessions, or if it
   * was long and expired at least one. The first leader after the restart reports them for an hour.
   */
  startDowntimeMs: 'number',
  startEndedSessions: 'number',
  startRevision: 'number',

  authAlways: 'boolean',
  /** Fingerprints of the current root secret and, during a rotation, the next. */
  rootSecretFingerprints: 'strings',
  rootSecretWeak: 'boolean',

  /** Why each of these files could not be reloaded. The process keeps using the contents that it last loaded. */
  tokenFileProblem: 'string',
  keyFileProblem: 'string',
  httpCertificateProblem: 'string',
  redisCertificateProblem: 'string',
  /** A description of each setting that was given, but is not in effect. */
  ignoredSettings: 'strings',
  /** The same for the connected proxies, each as `HOST DESCRIPTION`. */
  ignoredProxySettings: 'strings',

  leaseReads: 'boolean',
  encryptedAtRest: 'boolean',
  diskReserveDisabled: 'boolean',
  cleanupDisabled: 'boolean',
  electionTimeoutMs: 'number',
  /** The node is about to be stopped. */
  drained: 'boolean',
  /** The limits of the Redis databases used as LRU caches, in a form that members can compare. */
  redisCaches: 'string',

  /** The shares of the last ten seconds in which the main thread was busy, ran on a core, and executed slow commands. */
  busyShare: 'number',
  cpuShare: 'number',
  slowExecutionShare: 'number',
  /** The slow command that took the most time in the last ten seconds, with its client. */
  costliestCommand: 'string',
  /** Client writes in the last ten seconds. */
  writesDone: 'number',
  writesRefused: 'number',
  writesTimedOut: 'number',
  /** The mean number of writes in progress. */
  writesPending: 'number',
  /** Reads and writes that were refused without execution, because of overload, in the last ten seconds. */
  requestsShed: 'number',
  /** How long the current fsync has been running. */
  fsyncRunningMs: 'number',

  /** These fields cover the last minute. */
  eventLoopDelayP99Ms: 'number',
  abortedScripts: 'number',
  disconnectedClients: 'number',
  connectionsRejected: 'number',
  /** The share of the linearizable reads of keys that were served under a lease. Absent if there were no such reads. */
  leaseReadShare: 'number',
  traffic: 'traffic',

  /** These fields cover the last hour. */
  lastAbortedScript: 'string',
  unsupportedCommands: 'strings',
} as const;

interface Types {
  number: number;
  boolean: boolean;
  string: string;
  strings: readonly string[];
  traffic: readonly ClientTraffic[];
}

type FieldName = keyof typeof fieldTypes;

/** A field is absent when it does not apply, or when the node's version does not report it. */
export type NodeInfo = { readonly [Name in FieldName]?: Types[(typeof fieldTypes)[Name]] | undefined };

export function reloadProblems(info: NodeInfo): [file: string, problem: string | undefined][] {
  return [
    ['token file', info.tokenFileProblem],
    ['key file', info.keyFileProblem],
    ['HTTP certificate', info.httpCertificateProblem],
    ['Redis certificate', info.redisCertificateProblem],
  ];
}

/** The Redis databases that a node is configured to use as caches. */
export function cacheDatabases({ redisCaches = '' }: NodeInfo): number[] {
  return redisCaches === '' ? [] : redisCaches.split(',').map((cache) => Number.parseInt(cache, 10));
}

/** Collects this node's `NodeInfo`. Only members can request all of it. */
export class InfoSources {
  readonly #sources = new Map<string, () => NodeInfo>();

  /**
   * Registers a supplier of fields, replacing any of the same name, as after an in-process restart. `read` must be
   * cheap.
   */
  provide(source: string, read: () => NodeInfo): void {
    this.#sources.set(source, read);
  }

  get current(): NodeInfo {
    return Object.assign({}, ...[...this.#sources.values()].map((read) => read()));
  }
}

/** Drops unknown fields and fields of the wrong type, so that any two versions interoperate. @throws {SyntaxError} */
export function parseNodeInfo(json: string): NodeInfo {
  const given: Record<string, unknown> = Object(JSON.parse(json));
  const known = Object.entries(fieldTypes).filter(([name, type]) => hasType(given[name], type));
  return Object.fromEntries(known.map(([name]) => [name, given[name]]));
}

function hasType(value: unknown, type: keyof Types): boolean {
  if (type === 'strings') return Array.isArray(value) && value.every((item) => typeof item === 'string');
  if (type === 'traffic') return Array.isArray(value) && value.every(isClientTraffic);
  return typeof value === type;
}
