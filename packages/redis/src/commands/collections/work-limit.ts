/** Bounds the work of a command, transaction or script on collections, because it blocks the event loop. */
import type { Clock } from '@holdfast/base';
import { Abort, WorkTimeExceeded } from '../../execution/interruptions.ts';
import type { Keyspace } from '../../execution/keyspace.ts';
import { requestStall, STALL_TICKS_MAX } from '../../execution/stalls.ts';
import type { HashEntry, ScoredMember } from '../../values/collections.ts';
import type { Call } from '../call.ts';

export type Item = Uint8Array | HashEntry | ScoredMember;

/** The read limits of one command. */
const VISITED_MEMBERS_MAX = 250_000;
const VISITED_BYTES_MAX = 64 * 1_048_576;
/**
 * The time limit in Raft ticks, unless the leader has told its followers to delay elections (`requestStall`).
 * Heartbeats are 2 ticks apart, so followers hear nothing for at most 6 + 2 ticks. The shortest election timeout is 10.
 */
const TICKS_MAX = 6;
const TICK_MS_MIN = 50;
/** The time limit is checked after this many steps. A step is one lookup, comparison or write, or 1 KiB of data. */
const STEPS_PER_CHECK = 128;
const LARGE_STEPS = 4_096;
const ADVICE = 'and nothing was written: use smaller ranges or batches, or HSCAN, SSCAN or ZSCAN';

export class WorkLimit {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #tickMs: number;
  readonly #requestStall: () => boolean;
  #mayStall: boolean | undefined;
  #call: Call | undefined;
  #members = 0;
  #sizeBytes = 0;
  #steps = 0;
  #checkedSteps = 0;
  #lastMs: number | undefined;
  #elapsedMs = 0;
  #longestGapMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, tickMs: number, requestStall: () => boolean) {
    this.#clock = clock;
    this.#tickMs = Math.max(tickMs, TICK_MS_MIN);
    this.#requestStall = requestStall;
  }

  /**
   * Resets the counters for a new command. The elapsed time is kept, because commands share the time limit. A command's
   * first `STEPS_PER_CHECK` steps are not timed.
   */
  enter(call: Call): this {
    if (call === this.#call) return this;
    this.#call = call;
    this.#members = 0;
    this.#sizeBytes = 0;
    this.#steps = 0;
    this.#checkedSteps = 0;
    this.#lastMs = undefined;
    return this;
  }

  /** Whether the current command did so much work that the next slow one must pause, to let heartbeats through. */
  get isLarge(): boolean {
    return this.#steps >= LARGE_STEPS;
  }

  /** Refuses at once if that many more members would exceed the limit. */
  expect(members: number): void {
    if (this.#members + members > VISITED_MEMBERS_MAX) throw pastReadLimit(`${VISITED_MEMBERS_MAX} members`);
  }

  /** Counts a member that was read. Null stands for a lookup that found nothing. */
  visit<T extends Item | null>(item: T): T {
    const sizeBytes = item === null ? 0 : sizeOf(item);
    this.expect(1);
    this.#members += 1;
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes > VISITED_BYTES_MAX) throw pastReadLimit(`${VISITED_BYTES_MAX} bytes of members`);
    this.step(sizeBytes);
    return item;
  }

  collect<T extends Item>(count: number, read: () => Iterable<T>): T[] {
    this.expect(count);
    const items: T[] = [];
    if (count > 0) for (const item of read()) items.push(this.visit(item));
    return items;
  }

  /** Enforces the time limit during other work, such as lookups, comparisons and writes. */
  step(sizeBytes = 0): void {
    this.#steps += 1 + (sizeBytes >>> 10);
    if (this.#steps - this.#checkedSteps < STEPS_PER_CHECK) return;
    this.#checkedSteps = this.#steps;
    const nowMs = this.#clock.monotonicMs();
    const gapMs = nowMs - (this.#lastMs ?? nowMs);
    this.#lastMs = nowMs;
    this.#elapsedMs += gapMs;
    // The longest interval between checks does not count, so that one process pause cannot fail a short command.
    this.#longestGapMs = Math.max(this.#longestGapMs, gapMs);
    const workedMs = this.#elapsedMs - this.#longestGapMs;
    if (workedMs < this.#tickMs) return;
    this.#mayStall ??= this.#requestStall();
    const limitMs = this.#tickMs * (this.#mayStall ? STALL_TICKS_MAX : TICKS_MAX);
    if (workedMs > limitMs)
      throw new WorkTimeExceeded(`ERR work on many keys or large collections ran longer than ${limitMs} ms, ${ADVICE}`);
  }

  /**
   * Counts the steps for decoding a hash or set stored as one value. Call it before reading the key, since decoding
   * cannot be interrupted.
   */
  open(keyspace: Keyspace, id: string): void {
    this.step(keyspace.undecodedBytes(id));
  }

  /** `Array.map` under the time limit. */
  map<T, Result>(items: readonly T[], action: (item: T) => Result): Result[] {
    return items.map((item) => {
      this.step();
      return action(item);
    });
  }

  count<T>(items: readonly T[], action: (item: T) => boolean): number {
    return this.map(items, action).filter(Boolean).length;
  }
}

/** A batch's commands and transactions share a time limit. One that exceeds it is retried, unless it ran first. */
const workLimits = new WeakMap<Keyspace, WorkLimit>();

export function workOf(keyspace: Keyspace, call: Call): WorkLimit {
  let work = workLimits.get(keyspace);
  if (work === undefined) {
    const { environment, view } = keyspace;
    work = new WorkLimit(call.requester.service.clock, environment.tickMs ?? 0, () => requestStall(view));
    workLimits.set(keyspace, work);
  }
  return work.enter(call);
}

/** Reads each key of a command, under the time limit if there are many. */
export function mapKeys<Result>(keyspace: Keyspace, call: Call, read: (id: string) => Result): Result[] {
  return call.mayBeSlow ? workOf(keyspace, call).map(call.keys, read) : call.keys.map(read);
}

export function sizeOf(item: Item): number {
  if (item instanceof Uint8Array) return item.length;
  return 'member' in item ? item.member.length : item.field.length + item.value.length;
}

function pastReadLimit(limit: string): Abort {
  return new Abort(`ERR a command may read at most ${limit}, ${ADVICE}`);
}
