/**
 * The sequential specification of one session: which responses fit a state, and which state follows.
 *
 * The exact time of expiry is unknown. Take a write or touch that began at `call` and ended at `return`. The session
 * must be visible before `call + ttl - skewMs`, and absent after `return + ttl + skewMs + lateMs`. In between it may be
 * either, but an expired session never reappears.
 */
import { isWrite } from './history.ts';
import type { KeyHistory, PreparedOperation } from './key-history.ts';

/** `writer` of a state without a session. */
const ABSENT = -1;
/** `writer` of a session whose value no operation returned and no `cas` expected. All such values count as equal. */
const UNSEEN = -2;

/** One state of a session. States that are equal are the same object. */
export interface SessionState {
  /** Unique among the states of one model. */
  readonly id: number;
  /** Number of the operation that wrote the value, or `ABSENT` or `UNSEEN`. */
  readonly writer: number;
  /** Null if unknown. */
  readonly rev: number | null;
  readonly ttlMs: number | null;
  /** The earliest time at which the session may have expired. */
  readonly earliestGoneNs: number;
  /** The latest time at which the session may be served. */
  readonly latestAliveNs: number;
}

/** A session may expire up to `skewMs` early or late, and may then be served for another `lateMs`. */
export interface Tolerance {
  readonly skewMs: number;
  readonly lateMs: number;
}

const NS_PER_MS = 1_000_000;
const noState: readonly SessionState[] = [];

export class SessionModel {
  readonly absent: SessionState;
  readonly #earlyNs: number;
  readonly #lateNs: number;
  readonly #states = new Map<string, SessionState>();

  constructor({ skewMs, lateMs }: Tolerance) {
    this.#earlyNs = skewMs * NS_PER_MS;
    this.#lateNs = (skewMs + lateMs) * NS_PER_MS;
    this.absent = this.#state(ABSENT, null, null, Infinity, Infinity);
  }

  /** The states in which the history of a key can begin. */
  initialStates({ operations, isPartial }: KeyHistory): readonly SessionState[] {
    if (!isPartial) return [this.absent];
    const writers = operations.filter(({ isBefore, isReferred, source }) => isBefore && isReferred && isWrite(source));
    return [
      this.absent,
      // A partial history lacks its start. A session written before it has an unknown TTL, so it may expire at any time
      // or never.
      ...[UNSEEN, ...writers.map(({ number }) => number)].map((writer) =>
        this.#state(writer, null, null, -Infinity, Infinity),
      ),
    ];
  }

  /**
   * The states that `operation` can lead to if it takes effect between `fromNs` and `untilNs`; none if its response
   * does not fit. If a read-only operation fits both a live and an expired session, the session stays live: it can
   * still expire later.
   */
  step(state: SessionState, operation: PreparedOperation, fromNs: number, untilNs: number): readonly SessionState[] {
    const mayBeAlive = state !== this.absent && fromNs <= state.latestAliveNs;
    const mayBeGone = state === this.absent || untilNs >= state.earliestGoneNs;
    const { source } = operation;
    switch (source.op) {
      case 'store':
        if (source.keepTtl !== true) return [this.#written(operation)];
        return [
          ...(mayBeAlive ? [this.#replaced(state, operation)] : noState),
          ...(mayBeGone ? [this.#written(operation)] : noState),
        ];
      case 'create':
        if (operation.isRefused) return mayBeAlive && fits(state.rev, operation.rev) ? [state] : noState;
        return mayBeGone ? [this.#written(operation)] : noState;
      case 'cas':
        if (operation.isRefused) return this.#refusedCas(state, operation, mayBeAlive, mayBeGone);
        if (!mayBeAlive || !mayMatch(state, operation)) return noState;
        return [source.keepTtl === true ? this.#replaced(state, operation) : this.#written(operation)];
      case 'get':
        if (operation.isRefused) return mayBeGone ? [this.absent] : noState;
        return mayBeAlive && state.writer === operation.sees && fits(state.rev, operation.rev) ? [state] : noState;
      case 'delete':
        if (operation.deleted === 1) {
          const isOther = source.output?.value !== undefined && state.writer !== operation.sees;
          return mayBeAlive && !isOther ? [this.absent] : noState;
        }
        if (operation.deleted === 0) return mayBeGone ? [this.absent] : noState;
        return [this.absent];
      case 'touch':
        if (operation.isRefused) return mayBeGone ? [this.absent] : noState;
        return mayBeAlive ? this.#touched(state, operation, source.ttlMs ?? state.ttlMs) : noState;
    }
  }

  #refusedCas(
    state: SessionState,
    operation: PreparedOperation,
    mayBeAlive: boolean,
    mayBeGone: boolean,
  ): readonly SessionState[] {
    if (mayBeAlive && !mustMatch(state, operation) && fits(state.rev, operation.rev)) return [state];
    return mayBeGone && operation.rev === null ? [this.absent] : noState;
  }

  #touched(state: SessionState, operation: PreparedOperation, ttlMs: number | null): readonly SessionState[] {
    const { rev } = operation;
    const changesTtl = ttlMs !== state.ttlMs;
    if (changesTtl ? rev !== null && state.rev !== null && rev <= state.rev : !fits(state.rev, rev)) return noState;
    if (ttlMs === null) return [state];
    const revAfter = changesTtl ? rev : state.rev;
    return [this.#expiring(state.writer, revAfter, ttlMs, operation)];
  }

  #written(operation: PreparedOperation): SessionState {
    const ttlMs = ('value' in operation.source ? operation.source.ttlMs : null) ?? null;
    const writer = operation.isReferred ? operation.number : UNSEEN;
    return ttlMs === null
      ? this.#state(writer, operation.rev, null, Infinity, Infinity)
      : this.#expiring(writer, operation.rev, ttlMs, operation);
  }

  /** The state after a write that replaces the value but keeps the expiry. */
  #replaced(state: SessionState, operation: PreparedOperation): SessionState {
    const writer = operation.isReferred ? operation.number : UNSEEN;
    return this.#state(writer, operation.rev, state.ttlMs, state.earliestGoneNs, state.latestAliveNs);
  }

  #expiring(writer: number, rev: number | null, ttlMs: number, { callNs, returnNs }: PreparedOperation): SessionState {
    const ttlNs = ttlMs * NS_PER_MS;
    return this.#state(writer, rev, ttlMs, callNs + ttlNs - this.#earlyNs, returnNs + ttlNs + this.#lateNs);
  }

  #state(
    writer: number,
    rev: number | null,
    ttlMs: number | null,
    earliestGoneNs: number,
    latestAliveNs: number,
  ): SessionState {
    const key = `${writer} ${rev} ${ttlMs} ${earliestGoneNs} ${latestAliveNs}`;
    const known = this.#states.get(key);
    if (known !== undefined) return known;
    const state = { id: this.#states.size, writer, rev, ttlMs, earliestGoneNs, latestAliveNs };
    this.#states.set(key, state);
    return state;
  }
}

/** Whether two revisions may be equal. Null means unknown. */
function fits(left: number | null, right: number | null): boolean {
  return left === null || right === null || left === right;
}

function mayMatch(state: SessionState, { source, sees }: PreparedOperation): boolean {
  if (source.op !== 'cas') return false;
  return (source.expect === undefined || state.writer === sees) && fits(state.rev, source.expectRev ?? null);
}

function mustMatch(state: SessionState, operation: PreparedOperation): boolean {
  const { source } = operation;
  const isRevKnown = source.op === 'cas' && (source.expectRev === undefined || state.rev !== null);
  return isRevKnown && mayMatch(state, operation);
}
