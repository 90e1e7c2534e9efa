import assert from 'node:assert/strict';
import { Redis } from 'ioredis';

/** Creates state under a fresh name while leaders are killed. The function that it returns checks that state afterwards. */
export type Scenario = (name: string) => Promise<() => Promise<void>>;

export interface ScenarioContext {
  /** Of a load balancer that sends each new connection to the next node. */
  readonly port: number;
  readonly onEnd: (close: () => unknown) => void;
}

export type Three<T> = readonly [T, T, T];

export function three<T>(create: () => T): Three<T> {
  return [create(), create(), create()];
}

/** A command that loses its connection fails. Resending it could apply it twice, as with Redis. */
export function connect({ port, onEnd }: ScenarioContext): Redis {
  const redis = new Redis(port, '127.0.0.1', { maxRetriesPerRequest: 0 }).on('error', () => {});
  onEnd(() => redis.disconnect());
  return redis;
}

/** @param clients of a limiter that allows three requests */
export function rateLimit(clients: Three<(name: string) => Promise<boolean>>): Scenario {
  return async (name) => {
    for (const hit of clients) assert.equal(await hit(name), true);
    const check = async (): Promise<void> => {
      for (const hit of clients) assert.equal(await hit(name), false);
    };
    await check();
    return check;
  };
}

interface Lock {
  tryAcquire(): Promise<boolean>;
  release(): Promise<unknown>;
}

/** Three clients race for a lock that admits `capacity` of them. */
export function exclusion(capacity: 1 | 2, clients: Three<(name: string) => Lock>): Scenario {
  return async (name) => {
    const locks = clients.map((lockOf) => lockOf(name));
    const acquired = await Promise.all(locks.map((lock) => lock.tryAcquire()));
    assert.equal(acquired.filter(Boolean).length, capacity);
    const [holder, waiter] = [locks[acquired.indexOf(true)], locks[acquired.indexOf(false)]];
    return async () => {
      assert.equal(await waiter?.tryAcquire(), false);
      await holder?.release();
      assert.equal(await waiter?.tryAcquire(), true);
    };
  };
}
