import { isRequestError, isRetryable, mayBeApplied, RequestError } from '@holdfast/protocol';

/** As many calls may wait here as in the client's own queue. */
const WAITING_MAX = 65_536;

/** The keys of a bulk write. Indexing many blocks the event loop, so that is put off until another call needs it. */
export class KeyList {
  readonly #list: () => readonly string[];
  #keys: ReadonlySet<string> | undefined;

  constructor(list: () => readonly string[]) {
    this.#list = list;
  }

  get keys(): ReadonlySet<string> {
    this.#keys ??= new Set(this.#list());
    return this.#keys;
  }
}

/** The keys that a call affects: all that start with a prefix, or those in a list. */
type KeyRange = string | KeyList;

/** A write that takes several requests, from its call to its end. */
interface BulkWrite {
  readonly range: KeyRange;
  /** Callbacks that start the single-key calls waiting for this bulk write. */
  readonly waiting: (() => void)[];
  /** Resolves to its error if it failed because the cluster is unavailable. */
  readonly ended: Promise<RequestError | undefined>;
}

/**
 * Keeps the calls for each key in order. The client does so for single requests, but a bulk write takes many. It runs
 * after the earlier writes of its keys, and before later calls for them. Timeouts start when the wait is over.
 */
export class CallOrder {
  /** Single-key writes in flight, with their keys. */
  readonly #writes = new Map<Promise<unknown>, string>();
  /** Unfinished bulk writes, in call order. */
  readonly #bulkWrites: BulkWrite[] = [];
  #waitingCalls = 0;

  /** Runs a call that cannot create its key. */
  run<T>(key: string, call: () => Promise<T>): Promise<T> {
    const ahead = this.#bulkWrites.findLast(({ range }) => includes(range, key));
    if (ahead === undefined) return call();
    return new Promise((resolve) => {
      this.#checkCapacity();
      const start = async (): Promise<T> => call();
      this.#waitingCalls += 1;
      ahead.waiting.push(() => resolve(start()));
    });
  }

  write<T>(key: string, call: () => Promise<T>): Promise<T> {
    return this.run(key, async () => {
      const write = call();
      this.#writes.set(write, key);
      try {
        return await write;
      } finally {
        this.#writes.delete(write);
      }
    });
  }

  async bulkWrite<T>(range: KeyRange, call: () => Promise<T>): Promise<T> {
    this.#checkCapacity();
    const result = this.afterBulkWrites(range)
      .then(async (outage) => {
        // If each waited for its own timeout, the queue would grow for as long as the outage lasts.
        if (outage !== undefined) throw notStarted(outage);
        await Promise.allSettled([...this.#writes].flatMap(([write, key]) => (includes(range, key) ? [write] : [])));
        return call();
      })
      .finally(() => this.#release(own));
    const own: BulkWrite = { range, waiting: [], ended: result.then(() => undefined, outageOf) };
    this.#bulkWrites.push(own);
    return result;
  }

  /** Waits for the bulk writes that affect these keys. Resolves to the error of one that met an outage. */
  async afterBulkWrites(range: KeyRange): Promise<RequestError | undefined> {
    // The last bulk write with the same range already waits for the earlier ones.
    const same = this.#bulkWrites.findLastIndex((other) => other.range === range);
    const ahead = this.#bulkWrites.slice(Math.max(0, same)).filter((other) => overlap(other.range, range));
    return (await Promise.all(ahead.map(({ ended }) => ended))).find((outage) => outage !== undefined);
  }

  /** Synchronous, so that no new call gets in between. */
  #release(ended: BulkWrite): void {
    this.#bulkWrites.splice(this.#bulkWrites.indexOf(ended), 1);
    this.#waitingCalls -= ended.waiting.length;
    for (const start of ended.waiting) start();
  }

  #checkCapacity(): void {
    if (this.#waitingCalls + this.#bulkWrites.length < WAITING_MAX) return;
    const problem = `${WAITING_MAX} calls of this store already wait for a clear or another bulk write`;
    throw new RequestError({ code: 'OVERLOADED', problem });
  }
}

function includes(range: KeyRange, key: string): boolean {
  return typeof range === 'string' ? key.startsWith(range) : range.keys.has(key);
}

function overlap(left: KeyRange, right: KeyRange): boolean {
  if (typeof left !== 'string') return [...left.keys].some((key) => includes(right, key));
  return typeof right === 'string' ? left.startsWith(right) || right.startsWith(left) : overlap(right, left);
}

function outageOf(error: unknown): RequestError | undefined {
  return isRequestError(error) && (isRetryable(error.failure) || mayBeApplied(error.failure)) ? error : undefined;
}

/** The earlier call's error is reused only if it says that nothing was written. */
function notStarted(cause: RequestError): RequestError {
  if (!mayBeApplied(cause.failure)) return cause;
  const problem = 'the call was not started, because the bulk write before it got no reply from the cluster';
  return new RequestError({ code: 'NOT_READY', problem }, { cause });
}
