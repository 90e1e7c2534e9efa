import { type Clock, Threshold, type Timer } from '@holdfast/base';
import {
  type Failure,
  isDeletion,
  LoadShedder,
  notExecuted,
  type Operation,
  type ReplyTarget,
  retryRules,
  sampleMs,
  timeouts,
  type WriteSender,
} from '@holdfast/protocol';
import type { Admission, Share } from './admission.ts';

/** Limits the queued writes of all connections together. Further writes are refused, and their clients retry them. */
const waitingBytesMax = new Threshold('frontend.waitingBytes', 16 * 1_048_576, [1_024, 16_384]);
/** For a connection whose queue is moving slowly, the limit is `CROWDED_SHARE * waitingBytesMax`: see `#isFull`. */
const CROWDED_SHARE = 1 / 16;
/** The approximate memory overhead of a queued write. */
const OVERHEAD_BYTES = 512;
/**
 * A queued write is refused once its remaining time falls to `min(MARGIN_SAMPLES * sampleMs, timeout / 2)`, or to twice
 * the write latency if that is more. The margin allows for latency that varies under load.
 */
const MARGIN_SAMPLES = 5;
/** The least timeout reported to the load shedder. A write's `timeoutMs` is only the time that its client had left. */
const defaultTimeoutMs = new Threshold('frontend.defaultTimeoutMs', timeouts.requestMs, [20, 200]);

const full: Failure = { code: 'OVERLOADED', problem: 'this node has too many waiting writes' };
const closed: Failure = { code: 'UNREACHABLE', addresses: [], problem: 'the client has disconnected' };
const tooLate = notExecuted('the node is overloaded, and the write could not complete within its timeout');
const shed = notExecuted('the node receives more writes than the cluster can complete');

export interface QueuedWrite {
  readonly operation: string;
  readonly sizeBytes: number;
  /** The write's weight against the limit on writes in progress: 1, plus 1 per KiB. */
  readonly cost: number;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
  readonly target: ReplyTarget;
  readonly number: number;
  readonly sender?: WriteSender | undefined;
  /** Passes the write to the replica. */
  start(leftMs: number, target: ReplyTarget): void;
}

export interface WriteQueuePorts {
  readonly admission: Admission;
  readonly clock: Clock;
  readonly soon: (run: () => void) => void;
}

/** Queues a native connection's writes that exceed its share of the writes in progress, and sheds them under overload. */
export class WriteQueue implements Share {
  inFlight = 0;
  isWaiting = false;
  readonly #ports: WriteQueuePorts;
  readonly #shedder = new LoadShedder();
  #waiting: QueuedWrite[] = [];
  #isScheduled = false;
  #isClosed = false;
  /** Times out queued writes even if no write completes. */
  #timer: Timer | undefined;

  constructor(ports: WriteQueuePorts) {
    this.#ports = ports;
  }

  /** A new write would start at once. */
  get hasCapacity(): boolean {
    return this.#waiting.length === 0 && this.#ports.admission.capacityOf(this) > 0;
  }

  add(write: QueuedWrite): void {
    const { admission } = this.#ports;
    // The connection may have closed while the write was being prepared.
    if (this.#isClosed) write.target.fail(write.number, closed);
    // A write with a short timeout skips the queue. It could expire there, as `#advance` may run only every `sampleMs`.
    else if (this.hasCapacity || write.timeoutMs <= 2 * sampleMs.value) {
      if (write.timeoutMs < admission.latencyMs) write.target.fail(write.number, tooLate);
      else this.#start(write, write.timeoutMs);
    } else if (this.#isFull(write)) write.target.fail(write.number, full);
    else {
      admission.waitingBytes += OVERHEAD_BYTES + write.sizeBytes;
      this.#waiting.push(write);
      admission.setWaiting(this, true);
      this.#timer ??= this.#ports.clock.after(sampleMs.value, this.#advance);
    }
  }

  /**
   * Whether to refuse a write. The limit is lower if this queue's oldest write has waited over `sampleMs` and other
   * connections wait too. Many clients could otherwise queue seconds of writes without noticing the overload, whereas a
   * refusal makes them send fewer at once. The lower limit applies neither to deletions nor to proxies, which slow
   * their own clients down.
   */
  #isFull({ operation, sender }: QueuedWrite): boolean {
    const { admission, clock } = this.#ports;
    const oldest = this.#waiting[0];
    const waitedMs = oldest === undefined ? 0 : clock.monotonicMs() - (oldest.deadlineMs - oldest.timeoutMs);
    const isCrowded = admission.waitingShares > 1 && admission.latencyMs > 0;
    const isBehind = isCrowded && waitedMs > sampleMs.value && sender === undefined && !isDeletion(operation);
    return waitingBytesMax.isExceededBy(admission.waitingBytes / (isBehind ? CROWDED_SHARE : 1));
  }

  /** Drops the writes that have not started. */
  close(): void {
    this.#isClosed = true;
    for (const write of this.#waiting.splice(0)) this.#refuse(write, closed);
    this.#ports.admission.setWaiting(this, false);
    this.#timer?.cancel();
  }

  finish(cost: number, isServed: boolean): void {
    this.#ports.admission.finish(this, cost, isServed ? cost : 0);
    if (isServed) this.#shedder.served(1);
    if (this.#waiting.length === 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    this.#ports.soon(this.#advance);
  }

  /** Starts or refuses queued writes. They are dequeued first, because any reply may close the connection and this queue. */
  readonly #advance = (): void => {
    const { admission, clock } = this.#ports;
    this.#isScheduled = false;
    const nowMs = clock.monotonicMs();
    const shedder = this.#shedder;
    const neededMs = 2 * admission.latencyMs;
    const starting: QueuedWrite[] = [];
    const late: QueuedWrite[] = [];
    const waiting: QueuedWrite[] = [];
    let capacity = admission.capacityOf(this);
    for (const write of this.#waiting) {
      const leftMs = write.deadlineMs - nowMs;
      const marginMs = Math.min(write.timeoutMs / 2, MARGIN_SAMPLES * sampleMs.value);
      if (leftMs <= Math.max(neededMs, marginMs)) late.push(write);
      else if (capacity <= 0) waiting.push(write);
      else {
        starting.push(write);
        capacity -= write.cost;
      }
    }
    for (const { timeoutMs } of late) shedder.missed(Math.max(timeoutMs, defaultTimeoutMs.value));
    const timeoutMs = Math.max(waiting[0]?.timeoutMs ?? 0, defaultTimeoutMs.value);
    shedder.observe(nowMs, waiting.length, timeoutMs, Math.min(timeoutMs / 2, MARGIN_SAMPLES * sampleMs.value));
    const [excess, kept] = shedder.split(waiting, ({ operation, timeoutMs }) =>
      isDeletion(operation) ? undefined : timeoutMs,
    );
    this.#waiting = kept;
    admission.setWaiting(this, kept.length > 0);
    this.#timer?.cancel();
    this.#timer = kept.length === 0 ? undefined : clock.after(sampleMs.value, this.#advance);
    for (const write of starting) {
      admission.waitingBytes -= OVERHEAD_BYTES + write.sizeBytes;
      this.#start(write, write.deadlineMs - nowMs);
    }
    for (const write of late) this.#refuse(write, tooLate);
    for (const write of excess) this.#refuse(write, shed);
    defaultTimeoutMs.hits += excess.length;
  };

  #start(write: QueuedWrite, leftMs: number): void {
    this.#ports.admission.start(this, write.cost);
    write.start(leftMs, new StartedWrite(this, write, write.deadlineMs - leftMs));
  }

  #refuse({ sizeBytes, target, number }: QueuedWrite, failure: Failure): void {
    this.#ports.admission.waitingBytes -= OVERHEAD_BYTES + sizeBytes;
    target.fail(number, failure);
  }
}

class StartedWrite implements ReplyTarget {
  readonly sinceMs: number;
  readonly sender: WriteSender | undefined;
  readonly #queue: WriteQueue;
  /** 0 once the write has completed. */
  #cost: number;
  readonly #target: ReplyTarget;

  constructor(queue: WriteQueue, { cost, target, sender }: QueuedWrite, sinceMs: number) {
    this.sender = sender ?? target.sender;
    this.sinceMs = sinceMs;
    this.#queue = queue;
    this.#cost = cost;
    this.#target = target;
  }

  reply(number: number, operation: Operation, response: object): void {
    this.#finish(true);
    this.#target.reply(number, operation, response);
  }

  fail(number: number, failure: Failure): void {
    this.#finish(retryRules[failure.code].applied === 'no');
    this.#target.fail(number, failure);
  }

  #finish(isServed: boolean): void {
    if (this.#cost > 0) this.#queue.finish(this.#cost, isServed);
    this.#cost = 0;
  }
}
