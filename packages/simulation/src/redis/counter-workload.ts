import { type Answers, incrementCommand, mayBeApplied } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { Client } from '../workload/client.ts';
import { type Counted, ExactCounter } from '../workload/exact-counter.ts';
import { outcomeOf } from '../workload/native-client.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { Connection } from './connection.ts';
import type { RedisTarget } from './redis-workload.ts';
import { simulatedTarget, withRequester } from './simulated-target.ts';

const redisClients = 6;
/** And as many HTTP callers. */
const nativeClients = 2;
const requestsPerBurst = 3;
/** Above the lowered and the default size at which the leader pauses for heartbeats. */
const largeSizes = [5_000, 140_000];

/** Runs long enough for its time limit to be checked between the increments. */
const slowScript = `local first = redis.call('incr', KEYS[1])
for i = 1, 20000 do end
return {first, redis.call('incr', KEYS[1])}`;

/** Redis, HTTP and native clients increment shared counters, while another client keeps rewriting a large string. */
export class CounterWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #target: RedisTarget;
  readonly #random: Random;
  readonly #string = new ExactCounter('counters:string');
  readonly #hash = new ExactCounter('counters:hash');
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
  }

  async run(): Promise<void> {
    const large = this.#connect();
    const offset = String(this.#random.pick(largeSizes));
    const running = [this.#repeat(1, () => large.send(['SETRANGE', 'counters:large', offset, this.#newValue()]))];
    for (let i = 0; i < redisClients; i += 1) {
      const redis = this.#connect();
      running.push(this.#repeat(requestsPerBurst, () => this.#useRedis(redis)));
    }
    for (let i = 0; i < nativeClients; i += 1) {
      const native = new Client(this.#world, this.#machines, 100 + i);
      running.push(this.#repeat(requestsPerBurst, () => this.#hash.increment(1, () => this.#incrementField(native))));
      running.push(this.#repeat(1, () => this.#hash.increment(1, () => this.#incrementOverHttp())));
    }
    await Promise.all(running);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const redis = this.#connect();
    this.#string.audit(Number(await redis.read('GET', this.#string.id)));
    this.#hash.audit(Number(await redis.read('HGET', this.#hash.id, 'count')));
  }

  #connect(): Connection {
    return new Connection(this.#world, this.#target);
  }

  #newValue(): string {
    return String(this.#random.below(1_000_000));
  }

  async #repeat(perBurst: number, request: () => Promise<unknown>): Promise<void> {
    for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
      for (let left = 1 + this.#random.below(perBurst); left > 0 && !this.#isOver; left -= 1) await request();
    }
  }

  /** HSET rewrites the whole hash, so a stale one would undo native increments. */
  #useRedis(redis: Connection): Promise<unknown> {
    if (this.#random.chance(0.4)) return redis.send(['HSET', this.#hash.id, 'other', this.#newValue()]);
    const increment = ['INCR', this.#string.id];
    return this.#string.increment(2, async () => {
      const outcome = await (this.#random.chance(0.8)
        ? redis.send(increment, increment)
        : redis.send(['EVAL', slowScript, '1', this.#string.id]));
      if (typeof outcome === 'string') return outcome;
      const [first, second] = [outcome.reply].flat();
      if (typeof first === 'number' && second === first + 1) return second;
      throw new Violation('exact counters', `two INCRs in a transaction returned ${outcome.reply}`);
    });
  }

  async #incrementOverHttp(): Promise<Counted> {
    const command = incrementCommand(this.#hash.id, 'count', { create: true });
    const machine = this.#random.pick(this.#machines);
    this.#world.counts.operations += 1;
    const outcome = await outcomeOf(withRequester(machine, (requester) => requester.execute<'increment'>(command)));
    if (outcome.ok) return outcome.answer.value;
    return mayBeApplied(outcome.failure) ? 'info' : 'fail';
  }

  async #incrementField(client: Client): Promise<Counted> {
    const submitted = await client.submit(incrementCommand(this.#hash.id, 'count', { create: true }));
    if (typeof submitted === 'string') return submitted;
    if (submitted.ok) return (submitted.answer as Answers['increment']).value;
    throw new Violation('valid writes succeed', `increment: ${JSON.stringify(submitted.failure)}`);
  }
}
