/** Native or HTTP operations, mixed with Redis commands on the same sessions. Redis gets the equivalent commands. */
import assert from 'node:assert/strict';
import { comparable } from '../../../packages/redis/test/comparable-reply.ts';
import { BoundaryInputs } from '../../../packages/simulation/src/inputs/boundary-inputs.ts';
import type { Random } from '../../../packages/simulation/src/world/random.ts';
import type { Resp } from '../../../test-kit/src/resp-client.ts';
import { abridged, call } from './key-dump.ts';
import { RedisTwin } from './redis-twin.ts';
import type { RoundContext } from './round-context.ts';
import type { SessionApi } from './session-api.ts';

/** Of a field in a patch, and of the new ID in `regenerate`. */
const SHORT_BYTES_MAX = 512;
/** Only Redis commands and whole values can have longer field names. */
const LONG_FIELD_BYTES_MAX = 66_000;
/** Every session has this numeric field, so none is an empty hash. */
const COUNTER = 'count';

/** UTF-8, one character for each byte. */
const wire = (text: string): string => Buffer.from(text).toString('latin1');

export class SessionWorkload {
  readonly #context: RoundContext;
  readonly #protocol: 'native' | 'http';
  readonly #api: SessionApi;
  readonly #random: Random;
  readonly #inputs: BoundaryInputs;
  readonly #ids: readonly string[];
  readonly #fields: readonly string[];
  readonly #allFields: readonly string[];
  readonly #twin: RedisTwin;

  constructor(context: RoundContext, protocol: 'native' | 'http', api: SessionApi) {
    this.#context = context;
    this.#protocol = protocol;
    this.#api = api;
    this.#random = context.random.stream(protocol);
    this.#inputs = new BoundaryInputs(this.#random);
    const suffix = `:${protocol}`;
    const names = [SHORT_BYTES_MAX, 32_768].flatMap((bytesMax) => this.#inputs.names(4, bytesMax - suffix.length));
    this.#ids = [...new Set(names)].map((name) => name + suffix);
    this.#fields = this.#inputs.names(8, SHORT_BYTES_MAX);
    this.#allFields = [...this.#fields, `${'é'.repeat(32_768)}k`, ...this.#inputs.names(4, LONG_FIELD_BYTES_MAX)];
    this.#twin = new RedisTwin(context, this.#random, this.#ids.map(wire));
  }

  async run(): Promise<void> {
    using _twin = this.#twin;
    while (!this.#context.isOver()) {
      const id = this.#random.pick(this.#ids);
      const session = await this.#api.get(id);
      await this.#compare(id, session?.data);
      if (session === undefined) await this.#replace(id, this.#allFields, (data) => this.#api.store(id, data));
      else await this.#change(id, session.metadata.revision);
      this.#context.totals[this.#protocol] += 2;
    }
  }

  #change(id: string, revision: number): Promise<unknown> {
    const api = this.#api;
    const times = 1 + this.#random.below(20);
    const operations: (() => Promise<unknown>)[] = [
      () => this.#replace(id, this.#allFields, (data) => api.store(id, data)),
      // It removes the fields with long names, and the session remembers that they have changed.
      () => this.#replace(id, this.#fields, (data) => api.save(id, revision, data)),
      () => this.#patch(id),
      () => this.#redisWrite(id),
      () => this.#redisWrite(id),
      async () => assert.equal(`:${(await api.increment(id, COUNTER))?.value}`, await this.#add(id, 1)),
      () => api.incrementTimes(id, COUNTER, times).then(() => this.#add(id, times)),
      () => this.#random.pick([this.#regenerate, this.#take, this.#delete]).call(this, id),
    ];
    return this.#random.pick(operations)();
  }

  async #replace(
    id: string,
    fields: readonly string[],
    send: (data: Record<string, unknown>) => Promise<unknown>,
  ): Promise<void> {
    const data = { ...this.#values(fields), [COUNTER]: this.#random.below(1_000) };
    await send(data);
    await this.#reference('DEL', id);
    await this.#reference('HSET', id, ...Object.entries(data).flat().map(String));
  }

  async #patch(id: string): Promise<void> {
    const set = this.#values(this.#fields);
    const unset = this.#fields.filter((field) => !Object.hasOwn(set, field) && this.#random.chance(0.2));
    await this.#api.patch(id, { set, unset });
    await this.#reference('HSET', id, ...Object.entries(set).flat());
    if (unset.length > 0) await this.#reference('HDEL', id, ...unset);
  }

  #redisWrite(id: string): Promise<void> {
    const fields = this.#allFields;
    const args = this.#random.pick([
      ['HSET', id, ...Object.entries(this.#values(fields)).flat()],
      ['HDEL', id, this.#random.pick(fields)],
      ['HINCRBY', id, COUNTER, '3'],
    ]);
    return this.#twin.pipeline([[{ args: args.map(wire) }], [{ args: ['HGETALL', wire(id)] }]]);
  }

  async #regenerate(id: string): Promise<void> {
    const newId = this.#random.pick(this.#ids.filter((other) => Buffer.byteLength(other) <= SHORT_BYTES_MAX));
    if ((await this.#reference('RENAMENX', id, newId)) === ':1') await this.#api.regenerate(id, newId);
  }

  async #take(id: string): Promise<void> {
    // If the reply is lost, the cluster may know only that the take was applied.
    const taken = await this.#api.take(id).catch((error: Error) => assert.match(error.message, /was applied/));
    if (taken !== undefined) await this.#compare(id, taken.data);
    await this.#reference('DEL', id);
  }

  async #delete(id: string): Promise<void> {
    const ids = [id, this.#random.pick(this.#ids)];
    await this.#api.delete(ids);
    await this.#reference('DEL', ...ids);
  }

  /** One to three of these fields, with boundary values. */
  #values(fields: readonly string[]): Record<string, string> {
    const value = (): string => this.#inputs.text(this.#random.pick([100, 1_100, 132_000]));
    const length = 1 + this.#random.below(3);
    return Object.fromEntries(Array.from({ length }, () => [this.#random.pick(fields), value()]));
  }

  async #compare(id: string, data: unknown): Promise<void> {
    const items = Object.entries(data ?? {}).flat();
    const [actual, expected] = [
      ['*', ...items.map((item) => `$${wire(String(item))}`)],
      await this.#reference('HGETALL', id),
    ].map((reply) => comparable(abridged(reply), { args: ['HGETALL'] }));
    assert.deepEqual(actual, expected, `${this.#protocol} read another value of ${JSON.stringify(abridged(id))}`);
  }

  #add(id: string, amount: number): Promise<Resp> {
    return this.#reference('HINCRBY', id, COUNTER, String(amount));
  }

  #reference(...args: string[]): Promise<Resp> {
    return call(this.#twin.reference, args.map(wire));
  }
}
