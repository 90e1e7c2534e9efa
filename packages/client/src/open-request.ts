import { type Failure, isClientCommandCode, type Operation, operationCodes } from '@holdfast/protocol';
import type { Identity } from './identity.ts';

/** Turns the body of a reply into what the caller gets. */
export type ReadAnswer = (operation: Operation, body: Uint8Array) => unknown;

/** One request from `execute` until its promise settles. One object, no closures: there are many of them. */
export class OpenRequest {
  readonly operation: Operation;
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly isWrite: boolean;
  /** The sessions it writes, or reads with all that this client wrote. */
  readonly ids: readonly string[];
  timeoutMs: number;
  /** The caller chose no timeout, so it follows the cluster's election timeout. */
  hasDefaultTimeout = false;
  /** A copy of a write can enter the log for as long as its attempt lasts, even if the client has gone. */
  attemptMsMax = Number.POSITIVE_INFINITY;
  /** On the monotonic clock; set when it is submitted. */
  deadlineMs = 0;
  /** How far its deadline was moved, which happens at most once. */
  graceMs = 0;
  readonly readAnswer: ReadAnswer;
  /** A session that is not there is answered `undefined` instead of NOT_FOUND. */
  readonly absentAsUndefined: boolean;
  /** See `keptBytesMaxOf`; 0 for queries. */
  readonly keptBytesMax: number | undefined;
  resolve: (answer: unknown) => void = ignore;
  reject: (error: unknown) => void = ignore;
  settled = false;
  signal: AbortSignal | undefined;

  /** Earlier writes on the same sessions that must be answered first. */
  blockers = 0;
  /** Given at the first sending, or from the start to a write that is repeated; kept for all further ones. */
  identity: Identity | undefined;
  sequence = 0;
  /** What its latest sending told. */
  lowestUnanswered = 0;
  /** Where it is under way now, since when and under which number. */
  connection: { cancel(request: OpenRequest): void; forget(request: OpenRequest): void } | undefined;
  sentAtMs = 0;
  number = 0;
  /** It was sent before, by whoever named its id: it is no new write, whatever happens. */
  isRepeat = false;
  /** It was under way when a connection broke: it may have been carried out. */
  inDoubt = false;
  attempts = 0;
  /** How often it was given a new client id. */
  renewals = 0;
  lastFailure: Failure | undefined;

  constructor(
    operation: Operation,
    body: Uint8Array,
    ids: readonly string[],
    timeoutMs: number,
    readAnswer: ReadAnswer,
    absentAsUndefined: boolean,
    keptBytesMax: number | undefined,
  ) {
    this.operation = operation;
    this.operationCode = operationCodes[operation];
    this.body = body;
    this.isWrite = isClientCommandCode(this.operationCode);
    this.ids = ids;
    this.timeoutMs = timeoutMs;
    this.readAnswer = readAnswer;
    this.absentAsUndefined = absentAsUndefined;
    this.keptBytesMax = keptBytesMax;
  }

  /** How long it has been open. */
  ageMs(nowMs: number): number {
    return nowMs - this.deadlineMs + this.timeoutMs + this.graceMs;
  }
}

function ignore(): void {}
