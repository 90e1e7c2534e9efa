/** A BullMQ queue and its worker, which check that every job runs exactly once. */
import assert from 'node:assert/strict';
import type { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { RedisOptions } from 'ioredis';
import { cache, install } from '../applications/install.ts';

const NAME = 'mail';
/** Beyond this many, BullMQ deletes the oldest completed job with each new one. */
const JOBS_KEPT = 100;
const EVENTS_KEPT = 1_000;
/** A job takes three requests: it is added, fetched and completed. */
const REQUESTS_PER_JOB = 3;

/** The key of a job, as opposed to those of its lock and of the queue. */
export const jobKey = new RegExp(`^bull:${NAME}:\\d+$`);

interface Job {
  readonly data: { readonly number: number };
}

interface Connected extends EventEmitter {
  waitUntilReady(): Promise<unknown>;
  close(): Promise<void>;
}

interface Queue extends Connected {
  add(name: string, data: Job['data'] & { readonly text: string }): Promise<unknown>;
  getJobCounts(...states: string[]): Promise<Record<string, number>>;
}

/** BullMQ is installed on demand, so its types are not available. */
interface BullMq {
  readonly Queue: new (name: string, options: object) => Queue;
  readonly Worker: new (name: string, run: (job: Job) => Promise<void>, options: object) => Connected;
}

export function installBullMq(): Promise<void> {
  return install(['node']);
}

export class JobQueue implements AsyncDisposable {
  readonly #queue: Queue;
  readonly #worker: Connected;
  readonly #timeoutMs: number;
  /** The numbers of the jobs that were added, but have not run yet. */
  readonly #waiting = new Set<number>();
  /** By the number of each unfinished job. */
  readonly #onCompleted = new Map<number, () => void>();
  #added = 0;
  #completed = 0;

  /** Call `installBullMq` first. */
  constructor(connection: RedisOptions, requestTimeoutMs: number, fail: (error: unknown) => void) {
    const { Queue, Worker }: BullMq = createRequire(join(cache, 'index.js'))('bullmq');
    this.#timeoutMs = REQUESTS_PER_JOB * requestTimeoutMs;
    this.#queue = new Queue(NAME, {
      connection,
      defaultJobOptions: { removeOnComplete: JOBS_KEPT },
      streams: { events: { maxLen: EVENTS_KEPT } },
    }).on('error', fail);
    const run = async ({ data: { number } }: Job): Promise<void> =>
      assert.ok(this.#waiting.delete(number), 'it has run before');
    this.#worker = new Worker(NAME, run, { connection, concurrency: 10 })
      .on('completed', ({ data: { number } }: Job) => {
        this.#completed += 1;
        this.#onCompleted.get(number)?.();
      })
      .on('failed', (job: Job | undefined, error: Error) => fail(`job ${job?.data.number} failed: ${error.message}`))
      .on('stalled', (id: string) => fail(`the job with ID ${id} stalled`))
      .on('error', fail);
  }

  get deletedJobs(): number {
    return Math.max(0, this.#completed - JOBS_KEPT);
  }

  async ready(): Promise<void> {
    await Promise.all([this.#queue.waitUntilReady(), this.#worker.waitUntilReady()]);
  }

  /** Adds a job, and resolves once the worker has completed it. */
  async runJob(): Promise<void> {
    this.#added += 1;
    const number = this.#added;
    let timer: NodeJS.Timeout | undefined;
    const completed = new Promise<void>((resolve, reject) => {
      this.#onCompleted.set(number, resolve);
      timer = setTimeout(() => reject(new Error(`job ${number} was not completed`)), this.#timeoutMs);
    });
    this.#waiting.add(number);
    try {
      await Promise.all([this.#queue.add('welcome', { number, text: 'x'.repeat(200) }), completed]);
    } finally {
      clearTimeout(timer);
      this.#onCompleted.delete(number);
    }
  }

  /** Once no job is open, the cluster must hold the last completed jobs and no others. */
  async assertDrained(): Promise<void> {
    assert.equal(this.#completed, this.#added, `${this.#completed} of ${this.#added} jobs were completed`);
    const expected = { waiting: 0, active: 0, failed: 0, completed: Math.min(JOBS_KEPT, this.#added) };
    const counts = await this.#queue.getJobCounts(...Object.keys(expected));
    for (const [state, count] of Object.entries(expected))
      assert.equal(counts[state], count, `the queue has ${counts[state]} ${state} jobs instead of ${count}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#queue.close(), this.#worker.close()]);
  }
}
