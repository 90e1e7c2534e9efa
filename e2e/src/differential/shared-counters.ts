/** Counters that several clients increment at once, beside large writes. A lost update shows as a repeated value. */
import assert from 'node:assert/strict';
import type { Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { call } from './key-dump.ts';
import { isRefused, isUnknown, onAnyNode, RedisTwin } from './redis-twin.ts';
import type { RoundContext } from './round-context.ts';
import type { SessionApi } from './session-api.ts';

const STRING = 'counter:string';
const HASH = 'counter:hash';
const LARGE_BYTES = [131_072, 131_072, 200_000, 200_000, 200_000, 1_048_576, 3_000_000, 8_388_608];

interface Counter {
  /** The values that increments returned. */
  readonly seen: Set<number>;
  /** Increments whose outcome is unknown. */
  unknown: number;
}

export class SharedCounters {
  readonly #context: RoundContext;
  readonly #string: Counter = { seen: new Set(), unknown: 0 };
  readonly #field: Counter = { seen: new Set(), unknown: 0 };

  constructor(context: RoundContext) {
    this.#context = context;
  }

  /** Also leaves the final values on the reference server. */
  async run(native: SessionApi): Promise<void> {
    await native.store(HASH, { n: 0 });
    await Promise.all([
      ...['a', 'b', 'c'].map((name) => this.#incrementOverRedis(name)),
      this.#incrementField(native),
      this.#writeLargeValues(),
    ]);
    const { random } = this.#context;
    using twin = new RedisTwin(this.#context, random, []);
    for (const [counter, read, write] of [
      [this.#string, ['GET', STRING], ['SET', STRING]],
      [this.#field, ['HGET', HASH, 'n'], ['HSET', HASH, 'other', '1', 'n']],
    ] as const) {
      const [connection, reply] = await onAnyNode(this.#context, random, (next) => call(next, read));
      connection[Symbol.dispose]();
      const { seen, unknown } = counter;
      const value = Number(reply.slice(1));
      const isExact = value >= seen.size && value <= seen.size + unknown;
      assert.ok(isExact, `${read[1]} is ${value} after ${seen.size} acknowledged and ${unknown} unknown increments`);
      await call(twin.reference, [...write, String(value)]);
    }
  }

  /** The HSET is computed from the hash that native clients increment, so a stale one would undo their work. */
  async #incrementOverRedis(name: string): Promise<void> {
    const random = this.#context.random.stream(`counter ${name}`);
    const commands = [['MULTI'], ['INCR', STRING], ['INCR', STRING], ['HSET', HASH, 'other', '1'], ['EXEC']];
    let connection: RespClient | undefined;
    do {
      connection ??= (await onAnyNode(this.#context, random, (next) => call(next, ['PING'])))[0];
      const reply: Resp | undefined = (await connection.send(commands).catch(() => [])).at(-1);
      if (reply === undefined || isUnknown(reply)) {
        this.#string.unknown += 2;
        connection[Symbol.dispose]();
        connection = undefined;
      } else if (!isRefused(reply)) {
        assert.ok(Array.isArray(reply), `EXEC failed: ${reply}`);
        for (const value of reply.slice(1, 3)) this.#acknowledge(this.#string, Number(value.slice(1)));
      }
    } while (!this.#context.isOver());
    connection?.[Symbol.dispose]();
  }

  async #incrementField(native: SessionApi): Promise<void> {
    while (!this.#context.isOver()) this.#acknowledge(this.#field, Number((await native.increment(HASH, 'n'))?.value));
  }

  #acknowledge({ seen }: Counter, value: number): void {
    assert.ok(Number.isInteger(value) && !seen.has(value), `two increments returned ${value}`);
    seen.add(value);
    this.#context.totals.increments += 1;
  }

  /** Small requests with large effects, which make the leader pause before it appends them. */
  async #writeLargeValues(): Promise<void> {
    const random = this.#context.random.stream('large values');
    const keyOf = (sizeBytes: number): string => `large:${sizeBytes}`;
    using twin = new RedisTwin(this.#context, random, LARGE_BYTES.map(keyOf));
    while (!this.#context.isOver()) {
      const sizeBytes = random.pick(LARGE_BYTES);
      const args = ['SETRANGE', keyOf(sizeBytes), String(sizeBytes - 4), String(1_000 + random.below(9_000))];
      await twin.pipeline([[{ args }]]);
      this.#context.totals.largeWrites += 1;
      await sleep(60 + sizeBytes / 10_000);
    }
  }
}
