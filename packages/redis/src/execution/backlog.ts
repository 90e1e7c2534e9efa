import { Threshold } from '@holdfast/base';
import { LoadShedder } from '@holdfast/protocol';
import { readAheadBytes } from '../protocol/limits.ts';
import { waitMsMax } from './slow-runs.ts';

/** Up to this many connections of a node that send more than is served are a parallel bulk load. */
const bulkConnectionsMax = new Threshold('redis.bulkConnections', 16, [0, 1]);
/** A bulk load fills the read-ahead buffer within this share of the time that a command may wait. */
const BULK_FILL_SHARE = 0.25;
/** Commands have no timeout, so a growing queue is shed once they wait for this share of that time. */
const TOLERATED_SHARE = 0.2;
/** What is kept must fill the next run, which may take this many samples to complete. */
const RUN_SAMPLES = 2;

/**
 * Decides whether the commands that wait on one connection get backpressure or are shed. Redis commands have no timeout, and
 * a long pipeline looks like an application that sends too much. The difference is in the numbers: a bulk load has few
 * connections, or fills the read-ahead buffer at once.
 */
export class Backlog {
  /** The backlogs of this node that are overloaded. */
  readonly #overloaded: Set<Backlog>;
  readonly #shedder = new LoadShedder();
  #isBulk = false;
  #beganAtMs = 0;

  constructor(overloaded: Set<Backlog>) {
    this.#overloaded = overloaded;
  }

  get isIdle(): boolean {
    return this.#shedder.isIdle;
  }

  /** It cannot keep up, whether or not its commands are refused. */
  get isShedding(): boolean {
    return this.#shedder.isShedding;
  }

  get isRefusing(): boolean {
    return this.isShedding && !this.#isBulk && bulkConnectionsMax.isExceededBy(this.#overloaded.size);
  }

  served(sizeBytes: number): void {
    this.#shedder.served(sizeBytes);
  }

  /**
   * Returns how many bytes may wait. Older commands are to be refused.
   * @param unparsedBytes the part of `waitingBytes` that is in the read-ahead buffer
   */
  observe(nowMs: number, waitingBytes: number, unparsedBytes: number): number {
    const shedder = this.#shedder;
    if (shedder.isIdle) this.#beganAtMs = nowMs;
    const isNew = nowMs - this.#beganAtMs <= BULK_FILL_SHARE * waitMsMax.value;
    const isFull = unparsedBytes >= readAheadBytes;
    // The queue goes on growing in the client, where it cannot be seen.
    if (isFull) shedder.missed(waitMsMax.value);
    shedder.observe(nowMs, waitingBytes, waitMsMax.value, (1 - TOLERATED_SHARE) * waitMsMax.value);
    if (waitingBytes === 0) this.#isBulk = false;
    else if (isFull && isNew && !this.isRefusing) this.#isBulk = true;
    if (shedder.isShedding && !this.#isBulk) this.#overloaded.add(this);
    else this.#overloaded.delete(this);
    if (!this.isRefusing) return Number.POSITIVE_INFINITY;
    waitMsMax.hits += 1;
    return RUN_SAMPLES * shedder.waitingMax;
  }

  /** The connection has nothing in progress. */
  leave(): void {
    this.#overloaded.delete(this);
  }
}
