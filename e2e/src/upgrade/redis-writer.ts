import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { Pace } from '../pace.ts';

type Command = readonly [name: string, ...args: string[]];

/** Each writes to a new key, and is followed by the read that must return the value. */
const cases: readonly ((key: string, value: string) => { writes: Command[]; read: Command })[] = [
  (key, value) => ({ writes: [['SET', key, value, 'EX', '3600']], read: ['GET', key] }),
  (key, value) => ({ writes: [['HSET', key, 'field', value]], read: ['HGET', key, 'field'] }),
  (key, value) => ({ writes: [['SADD', key, value]], read: ['SMEMBERS', key] }),
  (key, value) => ({ writes: [['APPEND', key, value]], read: ['GET', key] }),
  (key, value) => ({ writes: [['INCRBY', key, value]], read: ['GET', key] }),
  (key, value) => ({ writes: [['MSET', key, value, `${key}:other`, 'x']], read: ['GET', key] }),
  (key, value) => ({
    writes: [
      ['SET', `${key}:old`, value],
      ['RENAME', `${key}:old`, key],
    ],
    read: ['GET', key],
  }),
  (key, value) => ({
    writes: [
      ['SET', key, value],
      ['EXPIRE', key, '3600'],
    ],
    read: ['GET', key],
  }),
];

/** Writes keys of several types through all nodes in turn, and remembers the acknowledged ones. */
export class RedisWriter {
  readonly addresses: readonly string[];
  readonly #acknowledged: { readonly read: Command; readonly value: string }[] = [];
  readonly #pace: Pace | undefined;
  readonly #running: Promise<void>;
  #isStopped = false;
  /** Writes acknowledged since the last failure. */
  streak = 0;
  readonly failures: unknown[] = [];

  /** @param prefix of its keys, which no other writer may share */
  constructor(addresses: readonly string[], pace?: Pace, prefix = 'redis') {
    this.#pace = pace;
    this.addresses = addresses;
    this.#running = this.#run(prefix);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Reads every acknowledged write through every address. @returns their number */
  async verify(addresses = this.addresses): Promise<number> {
    const acknowledged = [...this.#acknowledged];
    for (const address of addresses) {
      const redis = new Redis(`redis://${address}`);
      const reads = acknowledged.map(async ({ read: [name, ...args], value }) => {
        assert.equal(String(await redis.call(name, args)), value, `${name} ${args.join(' ')} at ${address}`);
      });
      await Promise.all(reads).finally(() => redis.disconnect());
    }
    return acknowledged.length;
  }

  async #run(prefix: string): Promise<void> {
    // Never resent: INCRBY would count twice.
    const options = { enableOfflineQueue: false, autoResendUnfulfilledCommands: false, commandTimeout: 10_000 };
    const clients = this.addresses.map((address) => new Redis(`redis://${address}`, options).on('error', () => {}));
    for (let serial = 0; !this.#isStopped; serial += 1) {
      const value = String(serial);
      const client = clients[serial % clients.length];
      const next = cases[serial % cases.length]?.(`${prefix}:${serial}`, value);
      assert.ok(client && next);
      try {
        for (const [name, ...args] of next.writes) await client.call(name, args);
        this.#acknowledged.push({ read: next.read, value });
        this.streak += 1;
      } catch (error) {
        this.failures.push(error);
        this.streak = 0;
        await sleep(20);
      }
      await this.#pace?.pause();
    }
    for (const client of clients) client.disconnect();
  }
}
