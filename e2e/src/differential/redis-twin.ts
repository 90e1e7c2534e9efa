import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { comparable } from '../../../packages/redis/test/comparable-reply.ts';
import type { Command } from '../../../packages/redis/test/random-commands.ts';
import type { Random } from '../../../packages/simulation/src/world/random.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { abridged, call, dumpKeys } from './key-dump.ts';
import type { RoundContext } from './round-context.ts';

/** A command, or a transaction from MULTI to its end. */
export type Unit = readonly Command[];

const RECONNECT_ATTEMPTS = 600;
/** Only limits on time may refuse these commands: the inputs are within all others. */
const refusal = /^-(LOADING |.*(ran longer|time limit|nothing was written by this command))/;

export function isRefused(reply: Resp): boolean {
  return typeof reply === 'string' ? refusal.test(reply) : reply.some(isRefused);
}

export function isUnknown(reply: Resp): boolean {
  return typeof reply === 'string' ? reply.startsWith('-ERR outcome unknown') : reply.some(isUnknown);
}

/** Repeats `action` on new connections to random nodes or proxies until it succeeds. */
export async function onAnyNode<T>(
  { redisPorts }: RoundContext,
  random: Random,
  action: (connection: RespClient) => Promise<T>,
): Promise<[RespClient, T]> {
  for (let attempt = 1; ; attempt += 1) {
    const connection = new RespClient(random.pick(redisPorts()));
    try {
      return [connection, await action(connection)];
    } catch (error) {
      connection[Symbol.dispose]();
      if (attempt === RECONNECT_ATTEMPTS) throw error;
      await sleep(100);
    }
  }
}

/** Sends the same commands to Holdfast and to Redis, and compares the replies. No other client may write its keys. */
export class RedisTwin implements Disposable {
  readonly reference: RespClient;
  readonly #context: RoundContext;
  readonly #random: Random;
  readonly #keys: readonly string[];
  #connection: RespClient | undefined;

  constructor(context: RoundContext, random: Random, keys: readonly string[]) {
    this.#context = context;
    this.#random = random;
    this.#keys = keys;
    this.reference = new RespClient(context.referencePort);
  }

  async pipeline(units: readonly Unit[]): Promise<void> {
    this.#connection ??= (await onAnyNode(this.#context, this.#random, (next) => call(next, ['PING'])))[0];
    const replies: Resp[] = [];
    await this.#connection.send(argsOf(units.flat()), replies).catch(() => {});
    for (const [at, unit] of units.entries()) {
      const ours = replies.splice(0, unit.length);
      if (ours.length < unit.length || isUnknown(ours)) return this.#resolve(units.slice(at));
      if (isRefused(ours)) this.#context.totals.refused += unit.length;
      else await this.#compare(unit, ours);
    }
  }

  [Symbol.dispose](): void {
    this.#connection?.[Symbol.dispose]();
    this.reference[Symbol.dispose]();
  }

  async #compare(unit: Unit, ours: readonly Resp[]): Promise<void> {
    const theirs = await this.reference.send(argsOf(unit));
    for (const [at, command] of unit.entries()) {
      const [actual = '', expected = ''] = [ours, theirs].map((replies) => comparable(replies[at] ?? '', command));
      if (isDeepStrictEqual(actual, expected)) continue;
      const sent = (command.parts ?? [command]).map(({ args }) => JSON.stringify(abridged(args.slice(0, 12))));
      assert.deepEqual(abridged(actual), abridged(expected), `the replies differ: ${sent.join('; ')}`);
    }
    this.#context.totals.redis += unit.length;
  }

  /** A connection's commands take effect in order, so the keys must be as after some prefix of those in doubt. */
  async #resolve(inDoubt: readonly Unit[]): Promise<void> {
    this.#connection?.[Symbol.dispose]();
    const [connection, actual] = await onAnyNode(this.#context, this.#random, async (next) => {
      // Whatever is still on its way to the log gets there before this write.
      await sleep(500);
      await call(next, ['DEL', 'barrier']);
      return dumpKeys(next, this.#keys);
    });
    this.#connection = connection;
    this.#context.totals.interrupted += 1;
    for (const unit of inDoubt) {
      if (isDeepStrictEqual(actual, await dumpKeys(this.reference, this.#keys))) return;
      await this.reference.send(argsOf(unit));
    }
    const expected = await dumpKeys(this.reference, this.#keys);
    assert.deepEqual(actual, expected, 'the keys match no prefix of an interrupted pipeline');
  }
}

function argsOf(commands: readonly Command[]): (readonly string[])[] {
  return commands.map(({ args }) => args);
}
