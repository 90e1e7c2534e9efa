/** A light load that checks every reply. It retries nothing, so it sees whatever an application would. */
import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { seconds } from '../stress-tests/output.ts';

const WRITERS = 2;
const PAUSE_MS = 500;
const DELETION_EVERY = 4;
const QUORUM = 2;

export interface Store {
  set(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  del(key: string): Promise<unknown>;
  close(): unknown;
}

/** A lost connection fails its commands. The next command opens another. */
export function redisStore(host: string, port: number, password: string): Store {
  let redis: Redis | undefined;
  const open = () => {
    if (redis === undefined || redis.status === 'end') {
      redis = new Redis({ host, port, password, retryStrategy: null, enableReadyCheck: false });
      redis.on('error', () => {});
    }
    return redis;
  };
  return {
    set: (key, value) => open().set(key, value),
    get: (key) => open().get(key),
    del: (key) => open().del(key),
    close: () => redis?.disconnect(),
  };
}

/** With the client's default timeout. */
export function nativeStore(nodes: readonly string[], token: string): Store {
  const client = new Client({ nodes, token });
  return {
    set: (key, value) => client.store(key, value),
    get: async (key) => (await client.get(key))?.data ?? null,
    del: (key) => client.delete(key),
    close: () => client.close(),
  };
}

/** Divides the load's keys between two stores, so that each gets writes and deletions. */
export function mixedStore(first: Store, second: Store): Store {
  const storeOf = (key: string) => (/[0-4]$/.test(key) ? first : second);
  return {
    set: (key, value) => storeOf(key).set(key, value),
    get: (key) => storeOf(key).get(key),
    del: (key) => storeOf(key).del(key),
    close: () => Promise.all([first.close(), second.close()]),
  };
}

/** Everything else about the scenario was right. */
export class RequestsFailed extends Error {}

export class Load implements AsyncDisposable {
  /** Since the last `check`. */
  readonly failures: string[] = [];
  readonly #store: Store;
  /** What each key must hold; null after an acknowledged deletion. A key in doubt is left out. */
  readonly #expected = new Map<string, string | null>();
  readonly #wrong: string[] = [];
  readonly #writers: Promise<void>[];
  readonly #quorumWatch: NodeJS.Timeout;
  #next = 0;
  #completed = 0;
  #longestMs = 0;
  #isOver = false;

  /**
   * @param runningNodes Fewer than a quorum count as a failure. Pods start within seconds here, and clients wait that long, so
   * the requests alone could hide an outage that lasts much longer on real hosts.
   */
  constructor(store: Store, runningNodes: () => number = () => QUORUM) {
    this.#store = store;
    let hadQuorum = true;
    this.#quorumWatch = setInterval(() => {
      const hasQuorum = runningNodes() >= QUORUM;
      if (hadQuorum && !hasQuorum) this.#fail('cluster', 'fewer nodes than a quorum are running');
      hadQuorum = hasQuorum;
    }, 50);
    this.#writers = Array.from({ length: WRITERS }, () => this.#keepWriting());
  }

  /** Resolves once a few more requests have succeeded. */
  async progress(): Promise<void> {
    const target = this.#completed + 20;
    await until('the load makes progress', async () => this.#completed >= target, 60_000);
  }

  /** Reads back everything that was ever acknowledged. @returns a summary of the time since the last check */
  async check({ mayFail = false } = {}): Promise<string> {
    await this.progress();
    const expected = [...this.#expected];
    await inParallel(expected.length, 16, async (index) => {
      const [key = '', value] = expected[index] ?? [];
      // A failure counts, but must not hide whether the key is intact.
      const read = () => this.#store.get(key).catch((error) => this.#fail(key, error));
      assert.equal(await until(`${key} is read`, read, 60_000), value, `an acknowledged write of ${key} is lost`);
    });
    assert.deepEqual(this.#wrong, []);
    const failures = this.failures.splice(0);
    const summary = `${this.#completed} requests, ${failures.length} failed, longest ${seconds(this.#longestMs)}`;
    this.#completed = 0;
    this.#longestMs = 0;
    const result = `${summary}; ${expected.length} keys intact`;
    if (!mayFail && failures.length > 0) throw new RequestsFailed([result, ...failures.slice(0, 5)].join('\n'));
    return result;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    clearInterval(this.#quorumWatch);
    await Promise.all(this.#writers);
    await this.#store.close();
  }

  async #keepWriting(): Promise<void> {
    for (; !this.#isOver; await sleep(PAUSE_MS)) {
      const serial = this.#next++;
      const key = `key-${serial}`;
      try {
        const value = serial % DELETION_EVERY === 0 ? null : `value-${serial}`;
        await this.#timed(this.#store.set(key, value ?? 'to be deleted'));
        if (value === null) await this.#timed(this.#store.del(key));
        this.#expected.set(key, value);
        const read = await this.#timed(this.#store.get(key));
        if (read !== value) this.#wrong.push(`${key}: ${read} instead of ${value}`);
      } catch (error) {
        this.#fail(key, error);
      }
    }
  }

  #fail(key: string, error: unknown): undefined {
    this.failures.push(`${new Date().toISOString()} ${key}: ${error}`);
  }

  async #timed<T>(request: Promise<T>): Promise<T> {
    const startMs = performance.now();
    const result = await request.finally(() => {
      this.#longestMs = Math.max(this.#longestMs, performance.now() - startMs);
    });
    this.#completed += 1;
    return result;
  }
}
