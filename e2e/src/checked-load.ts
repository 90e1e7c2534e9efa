import { Client, isRetryable, RequestError } from '@holdfast/client';
import { inParallel, sleep, until } from '../../test-kit/src/waiting.ts';
import { rotations } from './cluster-process.ts';
import type { Pace } from './pace.ts';

/** Each session is written by one of these alone, one write after the other. */
const WRITERS = 8;
const PAUSE_MS = 10;
/** Long: a client asks again by itself, which is cheaper than to repeat what it gave up. */
const WRITE_TIMEOUT_MS = 30_000;
const READ_TIMEOUT_MS = 5_000;
/** Of a write that was not answered. */
const ATTEMPTS_MAX = 5;
const AGAIN_MS = 200;
const IN_FLIGHT = 64;
/** A node that has just returned is the most likely to be stale, so it is read at full speed. */
const READS_AFTER_OUTAGE = 50;
const OUTAGE_MS = 200;
/** Every so many writes of a session, one deletes it. */
const DELETION_EVERY = 8;

/** A session, and what a read of it may say. */
interface Owned {
  readonly id: string;
  /** Number of the last write that was sent; 0 before the first. */
  sent: number;
  /** A read that begins now may show no older write: this one was acknowledged, or read. */
  least: number;
  /** Writes that were refused for certain: nobody may ever see them. */
  readonly refused: Set<number>;
  /** The outcome of its last write is unknown: it is written no more. */
  isInDoubt: boolean;
  isBusy: boolean;
}

interface LoadCounts {
  readonly acknowledged: number;
  readonly inDoubt: number;
  readonly refused: number;
  readonly reads: number;
}

/**
 * A load that checks every response. Each session has one writer, so the values that a read may return are known.
 * A read must not return a value that was never written, or one older than a value acknowledged or read before it
 * began (a lost write, a stale read, or a deleted session that has returned).
 */
export class CheckedLoad implements AsyncDisposable {
  /** What was wrong, a line each. */
  readonly wrong: string[] = [];
  readonly #owned: readonly Owned[];
  readonly #writers: readonly Client[];
  readonly #readers: readonly Client[];
  readonly #random: () => number;
  readonly #pace: Pace | undefined;
  readonly #tasks: Promise<void>[] = [];
  #isOver = false;
  #acknowledged = 0;
  #refused = 0;
  #reads = 0;

  /** @param pace if given, it runs at full speed only during `acknowledge` */
  constructor(addresses: readonly string[], sessions: number, random: () => number, pace?: Pace) {
    this.#pace = pace;
    this.#random = random;
    this.#owned = Array.from({ length: sessions }, (_, number) => ({
      id: `session-${number}`,
      sent: 0,
      least: 0,
      refused: new Set<number>(),
      isInDoubt: false,
      isBusy: false,
    }));
    // Each prefers another node, so that writes go through all of them.
    this.#writers = rotations(addresses).map((nodes) => new Client({ nodes, timeoutMs: WRITE_TIMEOUT_MS }));
    this.#readers = addresses.map((address) => new Client({ nodes: [address], timeoutMs: READ_TIMEOUT_MS }));
  }

  get counts(): LoadCounts {
    const inDoubt = this.#owned.filter((owned) => owned.isInDoubt).length;
    return { acknowledged: this.#acknowledged, inDoubt, refused: this.#refused, reads: this.#reads };
  }

  /** Writes every session once, then begins to write and read them at random. */
  async start(): Promise<void> {
    await this.writeAll();
    for (let number = 0; number < WRITERS; number += 1) this.#tasks.push(this.#keepWriting(number));
    for (const client of this.#readers) this.#tasks.push(this.#keepReading(client));
  }

  /** Writes every session once more, many at a time. */
  writeAll(): Promise<void> {
    return this.#forEach(async (owned, number) => {
      if (!owned.isBusy && !owned.isInDoubt) await this.#write(owned, number);
    });
  }

  /** Resolves once `count` more writes were acknowledged. @throws {Error} after `timeoutMs` */
  async acknowledge(count: number, timeoutMs = 120_000): Promise<void> {
    const target = this.#acknowledged + count;
    const reached = until(`${count} acknowledged writes`, async () => this.#acknowledged >= target, timeoutMs, 10);
    await (this.#pace?.during(reached) ?? reached);
  }

  /** Reads every session at every node; the load may go on. @throws {Error} when a node does not answer in time */
  async readAll(timeoutMs = 180_000): Promise<void> {
    const untilMs = performance.now() + timeoutMs;
    for (const client of this.#readers) {
      await this.#forEach(async (owned) => {
        while (!(await this.#read(client, owned))) {
          if (performance.now() > untilMs) throw new Error(`a node does not answer within ${timeoutMs} ms`);
          await sleep(50);
        }
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#tasks);
    await Promise.all([...this.#writers, ...this.#readers].map((client) => client.close()));
  }

  #forEach(work: (owned: Owned, number: number) => Promise<void>): Promise<void> {
    return inParallel(this.#owned.length, IN_FLIGHT, (number) => work(this.#owned[number] as Owned, number));
  }

  #pick(): Owned | undefined {
    return this.#owned[Math.floor(this.#random() * this.#owned.length)];
  }

  async #keepWriting(number: number): Promise<void> {
    for (let count = number; !this.#isOver; count += 1) {
      const owned = this.#pick();
      if (owned !== undefined && !owned.isBusy && !owned.isInDoubt) await this.#write(owned, count);
      await sleep(PAUSE_MS);
      await this.#pace?.pause();
    }
  }

  async #keepReading(client: Client): Promise<void> {
    for (let sinceOutage = 0; !this.#isOver; sinceOutage += 1) {
      const owned = this.#pick();
      const startMs = performance.now();
      if (owned !== undefined && !(await this.#read(client, owned))) await sleep(OUTAGE_MS);
      if (performance.now() - startMs >= OUTAGE_MS) sinceOutage = 0;
      await sleep(PAUSE_MS);
      if (sinceOutage > READS_AFTER_OUTAGE) await this.#pace?.pause();
    }
  }

  async #write(owned: Owned, through: number): Promise<void> {
    owned.isBusy = true;
    owned.sent += 1;
    const { sent } = owned;
    const problem = await this.#send(owned, through);
    if (problem === undefined) {
      owned.least = Math.max(owned.least, sent);
      this.#acknowledged += 1;
    } else if (problem instanceof RequestError && problem.code === 'NO_SPACE') {
      owned.refused.add(sent);
      this.#refused += 1;
    } else owned.isInDoubt = true;
    owned.isBusy = false;
  }

  /** What went wrong at last. A write whose outcome is unknown is repeated, through the next node: it is applied once. */
  async #send({ id, sent }: Owned, through: number): Promise<unknown> {
    const data = contentOf(id, sent);
    let repeat = {};
    for (let attempt = 1; ; attempt += 1) {
      const client = this.#writers[(through + attempt) % this.#writers.length];
      try {
        await (data === undefined ? client?.delete(id, repeat) : client?.store(id, data, repeat));
        return undefined;
      } catch (error) {
        if (attempt === ATTEMPTS_MAX || !(error instanceof RequestError) || !isRetryable(error.failure)) return error;
        if (error.failure.code === 'OUTCOME_UNKNOWN') repeat = { requestId: error.failure.requestId };
        await sleep(AGAIN_MS);
      }
    }
  }

  /** Returns false if there was no response. */
  async #read(client: Client, owned: Owned): Promise<boolean> {
    const { least } = owned;
    let data: unknown;
    try {
      data = (await client.get(owned.id))?.data;
    } catch {
      return false;
    }
    this.#reads += 1;
    const shown = shownBy(owned, data, least);
    if (shown !== undefined) owned.least = Math.max(owned.least, shown);
    else {
      const got = data === undefined ? 'nothing' : JSON.stringify(data).slice(0, 60);
      this.wrong.push(`${owned.id}: ${got}, instead of write ${least} to ${owned.sent}`);
    }
    return true;
  }
}

/** The oldest permitted write that matches a response, or undefined if none does. */
function shownBy({ id, sent, refused }: Owned, data: unknown, least: number): number | undefined {
  const text = JSON.stringify(data);
  for (let serial = least; serial <= sent; serial += 1) {
    if (!refused.has(serial) && JSON.stringify(contentOf(id, serial)) === text) return serial;
  }
  return undefined;
}

/** What a write stores; undefined when it deletes. Small and large ones, some of which are compressed. */
function contentOf(id: string, serial: number): object | undefined {
  if (serial === 0 || serial % DELETION_EVERY === 0) return undefined;
  return { serial, filling: `${id} `.repeat(((serial * 37) % 5) * 40 + 10) };
}
