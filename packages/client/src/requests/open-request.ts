import {
  type Failure,
  isClientCommandCode,
  type Operation,
  operationCodes,
  type RelayedSender,
} from '@holdfast/protocol';
import type { Identity } from '../identity/identity.ts';

export type ResponseDecoder = (operation: Operation, body: Uint8Array) => unknown;

/** The state of a request until its promise settles. Requests are numerous, so each is one object without closures. */
export class OpenRequest {
  readonly operation: Operation;
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly isWrite: boolean;
  /**
   * The sessions that the request writes, or reads linearizably. It waits for this client's earlier writes to them.
   * Empty for a proxy's writes.
   */
  readonly ids: readonly string[];
  timeoutMs: number;
  /** The caller set no timeout, so the timeout grows with the cluster's election timeout. */
  hasDefaultTimeout = false;
  /** The maximum timeout of one attempt. It limits how long a node may still propose the write after the client has gone. */
  attemptMsMax = Number.POSITIVE_INFINITY;
  /** On the monotonic clock. Set when the request is submitted. */
  deadlineMs = 0;
  /** How far the deadline was extended after a pause of the process. It is extended for that at most once. */
  graceMs = 0;
  readonly decode: ResponseDecoder;
  /** Resolve to `undefined` instead of failing with NOT_FOUND. */
  readonly absentAsUndefined: boolean;
  /**
   * An upper bound on the size of the response that the cluster caches for retries. 0 except for `take` and
   * transactions; undefined if unknown.
   */
  readonly cachedBytesMax: number | undefined;
  resolve: (response: unknown) => void = ignore;
  reject: (error: unknown) => void = ignore;
  settled = false;
  signal: AbortSignal | undefined;
  /** Why the caller sends this write. */
  reason: string | undefined;

  /** Set for a write that a proxy relays: see `ArrivalDeadlines`. */
  sender: RelayedSender | undefined;

  /** The number of sessions whose earlier writes must finish first. */
  blockers = 0;
  /** While set, the write is not sent. Resolves to whether the retries that could undo it are fenced: see `EarlierClients`. */
  fencing: Promise<boolean> | undefined;
  /** The fence that this deletion waits for: see `Fences`. */
  fence: OpenRequest | undefined;
  /** If this is such a fence, the deletion that started it. */
  fenceFor: OpenRequest | undefined;
  /** `identity` and `sequence` form a write's request ID. It is set at the first send or by the caller. Retries keep it. */
  identity: Identity | undefined;
  sequence = 0;
  /**
   * The client's lowest unanswered sequence number, as sent with the latest attempt. The cluster may discard cached
   * responses below it.
   */
  lowestUnanswered = 0;
  /** The least `lowestUnanswered` of any attempt. A response proves no more, because it may be the first attempt's. */
  watermark = 0;
  /** The connection on which the request is in flight. `sentAtMs` and `number` describe that attempt. */
  connection: { cancel(request: OpenRequest): void; forget(request: OpenRequest): void } | undefined;
  sentAtMs = 0;
  number = 0;
  /** How many other writes were in flight on the connection when this write was sent. */
  writesAhead = 0;
  /** The caller supplied the request ID of an earlier call, so this must never be sent as a new write. */
  isRepeat = false;
  /** An attempt ended without a definite reply, so it may have been applied. */
  inDoubt = false;
  /** What further attempts send instead of the write, and the failure to report if that cancels it: see `cancellation.ts`. */
  cancellation: { readonly operationCode: number; readonly body: Uint8Array; readonly refusal: Failure } | undefined;
  attempts = 0;
  /** How often the cluster refused the write's client ID, so that it needed a new request ID. */
  renewals = 0;
  lastFailure: Failure | undefined;

  constructor(
    operation: Operation,
    body: Uint8Array,
    ids: readonly string[],
    timeoutMs: number,
    decode: ResponseDecoder,
    absentAsUndefined: boolean,
    cachedBytesMax: number | undefined,
  ) {
    this.operation = operation;
    this.operationCode = operationCodes[operation];
    this.body = body;
    this.isWrite = isClientCommandCode(this.operationCode);
    this.ids = ids;
    this.timeoutMs = timeoutMs;
    this.decode = decode;
    this.absentAsUndefined = absentAsUndefined;
    this.cachedBytesMax = cachedBytesMax;
  }

  ageMs(nowMs: number): number {
    return nowMs - this.deadlineMs + this.timeoutMs + this.graceMs;
  }
}

function ignore(): void {}
