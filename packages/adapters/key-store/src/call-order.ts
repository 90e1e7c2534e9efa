import { isRequestError, isRetryable, mayBeApplied, RequestError } from '@holdfast/protocol';

/** With this many calls waiting, new ones fail with OVERLOADED. The client's own queue has the same limit. */
const WAITING_MAX = 65_536;

/** The keys of a bulk write. Building a large set blocks the event loop, so the set is built only when first needed. */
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

/** An unfinished write that takes several requests. */
interface BulkWrite {
  readonly range: KeyRange;
  /** Callbacks that start the single-key calls waiting for this bulk write. */
  readonly waiting: (() => void)[];
  /** Resolves when the bulk write ends: to its error if the cluster was unavailable, and otherwise to undefined. */
  readonly ended: Promise<RequestError | undefined>;
}

/**
 * Keeps the calls for each key in order. The client orders single requests, but a bulk write takes many, so:
 * - A bulk write waits for earlier writes of its keys.
 * - A later call for one of those keys waits for the bulk write.
 *
 * A call's timeout starts after its wait.
 */
export class CallOrder {
  /** Single-key writes in flight, with their keys. */
  readonly #writes = new Map<Promise<unknown>, string>();
  /** Unfinished bulk writes, in call order. */
  readonly #bulkWrites: BulkWrite[] = [];
  #waitingCalls = 0;

  /**
   * Runs a read or deletion after the earlier bulk writes of its key. A call that may create the key must use `write`,
   * which also makes later bulk writes wait for it.
   */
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
        // An earlier bulk write met an outage, so fail at once. If each queued bulk write waited for its own timeout,
        // the queue would grow throughout the outage.
        if (outage !== undefined) throw notStarted(outage);
        await Promise.allSettled([...this.#writes].flatMap(([write, key]) => (includes(range, key) ? [write] : [])));
        return call();
      })
      .finally(() => this.#release(own));
    const own: BulkWrite = { range, waiting: [], ended: result.then(() => undefined, outageOf) };
    this.#bulkWrites.push(own);
    return result;
  }

  /** Waits for the bulk writes that affect `range`. If one failed because of an outage, resolves to its error. */
  async afterBulkWrites(range: KeyRange): Promise<RequestError | undefined> {
    // Start from the latest bulk write with the same range, which itself waits for all earlier overlapping writes.
    const same = this.#bulkWrites.findLastIndex((other) => other.range === range);
    const ahead = this.#bulkWrites.slice(Math.max(0, same)).filter((other) => overlap(other.range, range));
    return (await Promise.all(ahead.map(({ ended }) => ended))).find((outage) => outage !== undefined);
  }

  /** Starts the calls that waited for a bulk write. It does so synchronously, so that no new call overtakes them. */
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

/**
 * The error for a bulk write that never started, because an earlier one failed with `cause`. Returns `cause`, or
 * NOT_READY if `cause` would wrongly suggest that this write may have been applied.
 */
function notStarted(cause: RequestError): RequestError {
  if (!mayBeApplied(cause.failure)) return cause;
  const problem = 'the call was not started, because the bulk write before it got no reply from the cluster';
  return new RequestError({ code: 'NOT_READY', problem }, { cause });
}
