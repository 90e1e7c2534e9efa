/** Sends waves of more writes than the cluster can complete. Each write's effect can be identified afterwards. */
import { type Answers, encodeValue, isShed, mayBeApplied, storeCommand } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { ReconnectingClient } from '../redis/reconnecting-client.ts';
import type { Resp } from '../redis/resp-client.ts';
import { isRefusal } from '../redis/resp-client.ts';
import type { RedisTarget } from '../redis/simulated-target.ts';
import { simulatedTarget } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ClientProcess } from './native-client.ts';
import type { Scenario } from './scenario.ts';
import { WorkloadClient } from './workload-client.ts';

const PREFIX = 'overload:';
const INVARIANT = 'refused requests have no effect';
const WRITES_PER_WAVE = 80;
const REDIS_CONNECTIONS = 3;
const SLOW_SCRIPT = "for i = 1, 20000 do end return redis.call('incr', KEYS[1])";

/** The increments of one connection. */
interface Counter {
  readonly key: string;
  acknowledged: number;
  unknown: number;
}

export class Overload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #target: RedisTarget;
  readonly #stored = new Set<string>();
  /** The reason for each refused write, by session ID. */
  readonly #refused = new Map<string, string>();
  readonly #counters: Counter[] = [];
  /** Separates this workload's keys from those of an earlier one in the same run. */
  readonly #prefix: string;
  #writes = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
    this.#prefix = `${PREFIX}${Math.floor(world.scheduler.nowMs)}:`;
  }

  async run(): Promise<void> {
    const random = this.#random;
    while (!this.#isOver) {
      const machines = [random.pick(this.#machines)];
      // With a small `inFlightMax`, requests queue in the client. With a large one, they queue in the node.
      const native = (inFlightMax: number) =>
        this.#nativeWave(random.chance(0.5) ? machines : this.#machines, inFlightMax);
      const redis = (): Promise<void>[] => {
        const target = simulatedTarget(this.#world, machines, random);
        return Array.from({ length: REDIS_CONNECTIONS }, () => this.#redisWave(target));
      };
      await Promise.all(random.chance(0.6) ? [native(random.pick([1, 2, 8])), native(1_024)] : redis());
      await this.#world.scheduler.sleep(random.between(0, 1_000));
    }
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const found = await this.#listSessions();
    for (const [id, reason] of this.#refused) {
      if (found.has(id)) throw new Violation(INVARIANT, `${id} exists, but its write was refused: ${reason}`);
    }
    for (const id of this.#stored) {
      if (!found.has(id)) throw new Violation('acknowledged writes last', `${id} was stored, and does not exist`);
    }
    const redis = new ReconnectingClient(this.#world, this.#target);
    for (const { key, acknowledged, unknown } of this.#counters) {
      const value = Number(await redis.read('GET', key));
      if (value >= acknowledged && value <= acknowledged + unknown) continue;
      throw new Violation(INVARIANT, `${key} is ${value} after ${acknowledged} increments and ${unknown} unknown ones`);
    }
  }

  async #listSessions(): Promise<Set<string>> {
    const client = new WorkloadClient(this.#world, this.#machines, 200);
    const filter = { prefix: this.#prefix };
    const found = new Set<string>();
    for (let cursor: string | null = null; ;) {
      const page: Answers['list'] | undefined = await client.query({ type: 'list', filter, limit: 1_000, cursor });
      if (page === undefined) await this.#world.scheduler.sleep(100);
      else {
        for (const { id } of page.items) found.add(id);
        if (page.cursor === null) return found;
        cursor = page.cursor;
      }
    }
  }

  /** Sends writes at a fixed rate, without waiting for replies. */
  async #wave(send: () => Promise<void>): Promise<void> {
    const { scheduler, counts } = this.#world;
    const intervalMs = this.#random.pick([1, 2, 4]);
    const sent: Promise<void>[] = [];
    let failure: { readonly error: unknown } | undefined;
    while (sent.length < WRITES_PER_WAVE && !this.#isOver) {
      counts.operations += 1;
      sent.push(
        send().catch((error) => {
          failure ??= { error };
        }),
      );
      await scheduler.sleep(intervalMs);
    }
    await Promise.all(sent);
    if (failure !== undefined) throw failure.error;
  }

  async #nativeWave(machines: readonly Machine[], inFlightMax: number): Promise<void> {
    const client = new ClientProcess(this.#world, machines, undefined, inFlightMax);
    const timeoutMs = this.#random.pick([30, 100, 100, 300, 1_000]);
    await client.call({ type: 'get', id: PREFIX, stale: false }, 1_000);
    await this.#wave(async () => {
      const id = `${this.#prefix}${this.#writes++}`;
      const outcome = await client.call(storeCommand(id, encodeValue(0), {}), timeoutMs);
      if (outcome.ok) this.#world.counts.acknowledged += 1;
      if (outcome.ok) this.#stored.add(id);
      else if (!mayBeApplied(outcome.failure)) this.#refused.set(id, JSON.stringify(outcome.failure));
      if (!outcome.ok && isShed(outcome.failure)) this.#world.counts.shedNative += 1;
    });
    client.close();
  }

  /** Pipelines increments of a new counter. Successful replies must be 1, 2, 3 and so on, despite refusals between them. */
  async #redisWave(target: RedisTarget): Promise<void> {
    const counter = { key: `${this.#prefix}counter:${this.#counters.length}`, acknowledged: 0, unknown: 0 };
    this.#counters.push(counter);
    const connection = target.connect();
    const command = this.#random.chance(0.15) ? ['EVAL', SLOW_SCRIPT, '1', counter.key] : ['INCR', counter.key];
    await this.#wave(async () => this.#check(counter, await connection.send(...command)));
  }

  #check(counter: Counter, reply: Resp): void {
    if (reply instanceof Error && isRefusal(reply)) return;
    if (typeof reply !== 'number') counter.unknown += 1;
    else if (reply !== ++counter.acknowledged) {
      throw new Violation(INVARIANT, `increment ${counter.acknowledged} of ${counter.key} returned ${reply}`);
    }
  }
}
