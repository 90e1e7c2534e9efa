import { Threshold } from '@holdfast/base';
import { definitionOf, type Failure, type FailureCode, isQuick, type Operation, timeouts } from '@holdfast/protocol';
import type { OpenRequest } from '../requests/open-request.ts';

/** The error codes with which a node replies when it has no working leader or quorum. */
const unavailable: ReadonlySet<FailureCode> = new Set(['TIMEOUT', 'OUTCOME_UNKNOWN', 'NO_QUORUM', 'NOT_READY']);
/** Requests that name no sessions, but are still confirmed by a quorum. */
const confirmedReads: ReadonlySet<Operation> = new Set(['redis-read', 'redis-watch']);
/** Queries about the whole cluster. Like reads of sessions, they can be served by any node. */
const clusterQueries: ReadonlySet<Operation> = new Set(['redis-call', 'stats', 'cleanup', 'time', 'restore-status']);
/** The weight of a new sample, as in TCP's smoothed round-trip time. */
const SAMPLE_WEIGHT = 1 / 8;
/** Caps a round-trip sample, because a slow script or an election says little about the next request. */
const SAMPLE_MS_MAX = 2 * timeouts.client.lagMs;
export const lagMs = new Threshold('client.lagMs', timeouts.client.lagMs, [2, 100]);
/** A connection lags once every reply has taken `lagMs` or more, for a period of `LAG_PERIODS * lagMs`. */
const LAG_PERIODS = 4;
/** The client leaves a lagging connection only for one that is this many times faster. */
const LAG_FACTOR = 4;
const { busyMsMax } = timeouts.client;

/** What the replies on one connection show about its node. Times are on the monotonic clock. */
export class Liveness {
  /** When the node last sent anything. */
  heardAtMs: number;
  /** When the node last showed that it reaches a quorum, or was sending a large reply. */
  servedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * When the client sent the first write or simple read after the node's last reply, even if its caller has since given
   * up. Infinity if there is no such request. Errors in `unavailable` do not count as replies.
   */
  owedSinceMs = Number.POSITIVE_INFINITY;
  /** The end of a stall that the node has announced in advance. */
  stalledUntilMs = Number.NEGATIVE_INFINITY;
  /** The smoothed round-trip time of writes, linearizable reads of keys, and probes. */
  roundTripMs: number;
  /** The shortest round trip so far: an upper bound on the network latency to the node. */
  shortestMs: number;
  /** The duration of the last probe, a linearizable read sent as a health check, even if it failed. */
  probeMs = 0;
  /** The shortest round trip among the last probe and the requests answered since. */
  #busyMs = 0;
  /** Set while every reply is slow: when the first slow reply arrived, and how long the latest took. */
  #lag: { readonly sinceMs: number; readonly tookMs: number } | undefined;

  /** @param handshakeMs the duration of the handshake's last exchange */
  constructor(nowMs: number, handshakeMs: number) {
    this.heardAtMs = nowMs;
    this.roundTripMs = Math.min(handshakeMs, SAMPLE_MS_MAX);
    this.shortestMs = handshakeMs;
    this.#noteDuration(handshakeMs);
  }

  get isLagging(): boolean {
    return this.#lag !== undefined && this.servedAtMs - this.#lag.sinceMs >= LAG_PERIODS * lagMs.value;
  }

  /**
   * Whether this node is much slower than another, whose reply took `otherMs`.
   * @param probeMs the duration of a probe of this node. Both the probe and the last reply must be slow, because a slow
   *   write alone may just have waited in a queue.
   */
  isOutrunBy(otherMs: number, probeMs = Number.POSITIVE_INFINITY): boolean {
    return this.#lag !== undefined && Math.min(this.#lag.tookMs, probeMs) > LAG_FACTOR * otherMs;
  }

  /**
   * The expected duration of a probe. After a recent slow probe with no fast reply since, the node counts as busy but
   * alive, and is given more time. Otherwise all clients would keep dialling other nodes, and the handshakes would add
   * to the overload.
   * @param leader the client's connection to the leader. If it has since served much faster, there is no overload.
   */
  expectedMs(nowMs: number, leader?: Liveness): number {
    if (
      leader !== undefined &&
      leader.servedAtMs > this.servedAtMs &&
      this.isOutrunBy(leader.roundTripMs) &&
      leader.#lag === undefined
    )
      return this.roundTripMs;
    const busyMs = nowMs - this.servedAtMs < 2 * busyMsMax ? Math.min(2 * this.#busyMs, busyMsMax) : 0;
    return Math.max(this.roundTripMs, busyMs);
  }

  onSend({ operation }: OpenRequest, nowMs: number): void {
    if (this.owedSinceMs > nowMs && isQuick(operation)) this.owedSinceMs = nowMs;
  }

  /** @param request undefined if its caller has stopped waiting */
  onReply(request: OpenRequest | undefined, failure: Failure | undefined): void {
    if (failure !== undefined && unavailable.has(failure.code)) return;
    this.owedSinceMs = Number.POSITIVE_INFINITY;
    if (request === undefined || (failure !== undefined && failure.code !== 'NOT_FOUND')) return;
    if (passesQuorum(request)) this.#served(request.sentAtMs);
  }

  /** Returns whether the probe succeeded. An OVERLOADED reply is a failure, but still shows that the node is alive. */
  onProbeReply(sentAtMs: number, failure: Failure | undefined): boolean {
    this.probeMs = this.heardAtMs - sentAtMs;
    if (failure !== undefined && unavailable.has(failure.code)) return false;
    this.owedSinceMs = Number.POSITIVE_INFINITY;
    this.#busyMs = this.probeMs;
    this.#served(sentAtMs);
    return failure?.code !== 'OVERLOADED';
  }

  /** A node answers a ping even without a quorum, so the reply shows only its distance, and not its health. */
  onPingReply(sentAtMs: number): void {
    this.shortestMs = Math.min(this.shortestMs, this.heardAtMs - sentAtMs);
  }

  /**
   * Called after this process was paused, to delay or cancel the verdict that the node lags. To a process that is short
   * of CPU, every node seems slow, and dialling others would cost even more CPU. Occasional pauses only postpone
   * leaving a node that really is slow.
   */
  onOwnPause(pauseMs: number): void {
    if (this.#lag === undefined) return;
    const sinceMs = this.#lag.sinceMs + LAG_FACTOR * pauseMs;
    this.#lag = sinceMs < this.heardAtMs && this.isOutrunBy(pauseMs) ? { ...this.#lag, sinceMs } : undefined;
  }

  /** Counts part of a large reply as a sign of health, because even a probe's reply has to wait behind it. */
  onPartialFrame(nowMs: number): void {
    this.heardAtMs = nowMs;
    this.servedAtMs = nowMs;
  }

  #served(sentAtMs: number): void {
    this.servedAtMs = this.heardAtMs;
    this.#busyMs = Math.min(this.#busyMs, this.heardAtMs - sentAtMs);
    this.roundTripMs += SAMPLE_WEIGHT * (Math.min(this.heardAtMs - sentAtMs, SAMPLE_MS_MAX) - this.roundTripMs);
    // A stall that the node announced is not lag: the expensive request that caused it would stall any other node too.
    if (sentAtMs > this.stalledUntilMs) this.#noteDuration(this.heardAtMs - sentAtMs);
  }

  #noteDuration(tookMs: number): void {
    this.shortestMs = Math.min(this.shortestMs, tookMs);
    this.#lag = lagMs.isReachedBy(tookMs) ? { sinceMs: this.#lag?.sinceMs ?? this.heardAtMs, tookMs } : undefined;
  }
}

/** A write, or a linearizable read of keys. */
export function passesQuorum({ isWrite, ids, operation }: OpenRequest): boolean {
  return isWrite || ids.length > 0 || confirmedReads.has(operation);
}

/** Whether the request is part of a backup, and so must go to the node where that backup began. */
export function isBackupStep({ operation }: OpenRequest): boolean {
  return operation === 'backup-begin' || operation === 'backup-read' || operation === 'backup-end';
}

/** Whether any node could serve the request. Status, backup and most administrative queries must stay on their node. */
export function isMovable(operation: Operation): boolean {
  const definition = definitionOf(operation);
  if (definition.kind !== 'query' || definition.isQuick === true) return true;
  return definition.access === 'read' || clusterQueries.has(operation);
}
