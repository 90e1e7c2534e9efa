import { Threshold } from '@holdfast/base';
import { timeouts } from '@holdfast/protocol';
import type { Connection } from '../connections/connection.ts';
import type { OpenRequest } from '../requests/open-request.ts';

/** Shorter timeouts count as this long, because a part of them may be less than a healthy round trip. */
const timeoutMsMin = new Threshold('client.latencyLimitTimeoutMs', timeouts.requestMs, [200, 1_000]);
const writesMin = new Threshold('client.latencyLimitWrites', 4, [1, 2]);
/** A silent node may get this multiple of `writesMin`, so that an election does not hold back a lightly loaded client. */
const SILENT_WRITES_FACTOR = 4;
/** A reply is slow, and a node is silent, after this share of the timeout. */
const SLOW_SHARE = 0.1;
/** The latency to aim for, as a share of the timeout. It is generous, because the cause may be a slow network. */
const TARGET_SHARE = 0.5;
/** Replaces `TARGET_SHARE` for `OVERLOAD_TIMEOUTS` timeouts after a sign of overload. */
const OVERLOADED_TARGET_SHARE = 0.15;
const OVERLOAD_TIMEOUTS = 2;
/** A probe is slow if it takes this long, and also `SLOW_PROBE_SHARE` of the last write's time, which allows for distance. */
const slowProbeMs = new Threshold('client.slowProbeMs', 100, [1, 10]);
const SLOW_PROBE_SHARE = 0.1;
const PROBE_INTERVAL_MS = 100;
/** Without a sign of overload, a write counts as congested after this share of its timeout. */
const CONGESTED_SHARE = TARGET_SHARE / 2;

/**
 * Limits a client's writes in flight to what a slow cluster completes well within their timeout. A node that is short of
 * CPU cannot protect itself: it reads requests too late to refuse them, so each one ends with an unknown outcome.
 *
 * The limit follows Little's law. If a write was the nth in flight and took t, then n * target / t writes take about the
 * target time. One fast reply therefore lifts the limit after a stall. There is no limit until a reply is slow.
 *
 * The limit applies only while probes are slow. A probe is a read that needs a quorum but no disk. A node that
 * answers probes promptly can refuse writes itself. Its writes may be waiting for a disk, where sending fewer does not help.
 */
export class LatencyLimit {
  #limit = Number.POSITIVE_INFINITY;
  /** The share of its timeout that the last write took. */
  #tookShare = 0;
  #overloadedUntilMs = Number.NEGATIVE_INFINITY;
  #applies = false;
  #probeAtMs = Number.NEGATIVE_INFINITY;
  /** Since when writes have been in flight without any completing. */
  #silentSinceMs = 0;
  /** One write may exceed the limit, to find out whether it can overtake those in flight. */
  #extraWrite: OpenRequest | undefined;
  /** When the newest completed write was sent. An older write was slow for a reason of its own, such as its size. */
  #newestSentAtMs = Number.NEGATIVE_INFINITY;

  /** Whether the last write was so slow that others need most of their timeout. */
  isCongested(nowMs: number): boolean {
    if (!this.#applies) return false;
    return this.#tookShare > (nowMs < this.#overloadedUntilMs ? SLOW_SHARE : CONGESTED_SHARE);
  }

  /** How many more writes may be sent now, of which `next` is the first. */
  capacity(next: OpenRequest, connection: Connection, nowMs: number): number {
    const inFlight = connection.writesInFlight;
    if (inFlight === 0) this.#silentSinceMs = nowMs;
    else if (nowMs - this.#silentSinceMs > SLOW_SHARE * timeoutOf(next)) {
      this.#limit = Math.min(this.#limit, Math.max(SILENT_WRITES_FACTOR * writesMin.value, inFlight));
    }
    this.#applies = Number.isFinite(this.#limit) && this.#isStarved(connection, timeoutOf(next), nowMs);
    if (!this.#applies) return Number.POSITIVE_INFINITY;
    if (inFlight < this.#limit) return this.#limit - inFlight;
    writesMin.hits += 1;
    return this.#extraWrite?.connection === undefined ? 1 : 0;
  }

  #isStarved(connection: Connection, timeoutMs: number, nowMs: number): boolean {
    if (nowMs >= this.#probeAtMs) {
      this.#probeAtMs = nowMs + PROBE_INTERVAL_MS;
      void connection.probe();
    }
    const { probeMs } = connection;
    return slowProbeMs.isReachedBy(probeMs) && probeMs >= SLOW_PROBE_SHARE * this.#tookShare * timeoutMs;
  }

  onSent(batch: readonly OpenRequest[]): void {
    const last = batch.at(-1);
    if (last !== undefined && last.writesAhead >= this.#limit) this.#extraWrite = last;
  }

  /** @param hasBacklog other writes are waiting to be sent */
  onCompleted(write: OpenRequest, nowMs: number, hasBacklog: boolean): void {
    this.#silentSinceMs = nowMs;
    if (write === this.#extraWrite) this.#extraWrite = undefined;
    if (write.sentAtMs < this.#newestSentAtMs) return;
    this.#newestSentAtMs = write.sentAtMs;
    this.#measure(write, nowMs);
    if (this.#tookShare <= SLOW_SHARE && !hasBacklog) this.#limit = Number.POSITIVE_INFINITY;
  }

  /** Records a sign of overload, such as a write that the node has refused because of its load. */
  onOverloaded(write: OpenRequest, nowMs: number): void {
    this.#overloadedUntilMs = nowMs + OVERLOAD_TIMEOUTS * timeoutOf(write);
  }

  /** A write in flight has run out of time. That says nothing about the cluster if it had little time. */
  onTimeout(write: OpenRequest, nowMs: number): void {
    if (write.sentAtMs < this.#newestSentAtMs || nowMs - write.sentAtMs <= TARGET_SHARE * timeoutOf(write)) return;
    this.onOverloaded(write, nowMs);
    this.#tookShare = 1;
    this.#limit = writesMin.value;
  }

  #measure(write: OpenRequest, nowMs: number): void {
    const tookShare = Math.max(1, nowMs - write.sentAtMs) / timeoutOf(write);
    this.#tookShare = tookShare;
    if (tookShare > TARGET_SHARE) this.onOverloaded(write, nowMs);
    if (tookShare > SLOW_SHARE) timeoutMsMin.hits += 1;
    else if (!Number.isFinite(this.#limit)) return;
    const targetShare = nowMs < this.#overloadedUntilMs ? OVERLOADED_TARGET_SHARE : TARGET_SHARE;
    this.#limit = Math.max(writesMin.value, ((write.writesAhead + 1) * targetShare) / tookShare);
  }
}

function timeoutOf({ timeoutMs }: OpenRequest): number {
  return Math.max(timeoutMs, timeoutMsMin.value);
}
