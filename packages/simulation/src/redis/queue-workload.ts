import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ReconnectingClient } from './reconnecting-client.ts';
import { isUnknownOutcome, type Resp } from './resp-client.ts';
import { connectRedis } from './simulated-socket.ts';
import { type RedisTarget, simulatedTarget } from './simulated-target.ts';
import { logIn, tenantPrefixes } from './tenants.ts';

const HANDOVERS = 3;
/** The deadline for waking blocked clients, counted from the end of the faults. */
const WAKE_WITHIN_MS = 30_000;

/** Pairs each blocking pop with the push command that makes it return ascending numbers. */
const forms = [
  ['BLPOP key timeout', 'RPUSH'],
  ['BRPOP key:empty key timeout', 'LPUSH'],
  ['BLMOVE key key:moved LEFT RIGHT timeout', 'RPUSH'],
  ['BRPOPLPUSH key key:moved timeout', 'LPUSH'],
  ['BLMPOP timeout 2 key:empty key LEFT', 'RPUSH'],
  ['BZPOPMIN key key:empty timeout', 'ZADD'],
  ['BZPOPMAX key timeout', 'ZADD -'],
  ['BZMPOP timeout 1 key MIN', 'ZADD'],
] as const;

interface Pushes {
  readonly acknowledged: readonly string[];
  readonly isGivenUp: boolean;
}

/**
 * Pushes elements to clients that wait in blocking pops. Each round uses a new list or sorted set, so that no later
 * push can hide a missed wake-up or a lost element.
 */
export class QueueWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #target: RedisTarget;
  readonly #random: Random;
  #count = 0;
  #stoppedAtMs = Number.POSITIVE_INFINITY;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
  }

  async run(): Promise<void> {
    const repeat = async (): Promise<void> => {
      for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
        await this.#handOver();
        await this.#target.sleep(50);
      }
    };
    await Promise.all(Array.from({ length: HANDOVERS }, repeat));
  }

  stop(): void {
    this.#stoppedAtMs = this.#target.nowMs();
  }

  async readAll(): Promise<void> {}

  get #isOver(): boolean {
    return this.#target.nowMs() >= this.#stoppedAtMs;
  }

  /**
   * Delivers one element to each of several blocking pops on one server. The push comes either before or after they
   * block.
   */
  async #handOver(): Promise<void> {
    const random = this.#random;
    const key = `${random.pick(tenantPrefixes.queues)}${this.#target.nowMs()}:${this.#count++}`;
    const machine = this.#world.proxies.route(random.pick(this.#machines));
    const count = random.pick([1, 1, 2, 4]);
    const isFilled = random.chance(0.2);
    const [pop, push] = random.pick(forms);
    const popWithin = (seconds: string): string[] => pop.replaceAll('key', key).replace('timeout', seconds).split(' ');
    let pushes = isFilled ? await this.#fill(key, push, count) : undefined;
    if (pushes?.isGivenUp) return;
    const pops: Promise<Resp>[] = [];
    const waitMs = random.between(0, random.pick([5, 500, 3_000]));
    // An extra client times out or disconnects near the time of the push. The other clients must still be woken.
    const impatient = !isFilled && random.chance(0.4) ? random.below(count) : undefined;
    const total = impatient === undefined ? count : count + 1;
    const clients = Array.from({ length: total }, () => connectRedis(machine));
    // Log in first, so that the pops arrive in the order in which they are sent.
    if ((await Promise.all(clients.map((client) => logIn(this.#world, client, key, random)))).includes(false)) {
      for (const { end } of clients) end();
      return;
    }
    for (const [at, client] of clients.entries()) {
      const patienceMs = at === impatient ? Math.ceil(waitMs + random.between(1, 15)) : 0;
      const leaves = patienceMs > 0 && random.chance(0.5);
      if (leaves) void this.#target.sleep(patienceMs).then(client.end);
      pops.push(client.send(...popWithin(isFilled ? '0.001' : String(leaves ? 0 : patienceMs / 1_000))));
      await this.#target.sleep(random.between(0.2, 3));
    }
    await this.#target.sleep(waitMs);
    pushes ??= await this.#fill(key, push, total);
    if (pushes.isGivenUp) for (const { end } of clients) end();
    const replies = await this.#untilWoken(Promise.all(pops), `${key} on ${machine.name}`);
    for (const { end } of clients) end();
    // A missing reply is an unknown outcome only on a broken connection. After a clean close, nothing was popped.
    const inDoubt = replies.filter((reply, at) =>
      reply instanceof Error ? isUnknownOutcome(reply) : reply === undefined && clients[at]?.isBroken,
    );
    if (replies.some((reply, at) => reply === null && at !== impatient))
      throw new Violation('blocked clients are woken', `${key}: a timeout despite an element`);
    const forbidden = replies.find((reply) => reply instanceof Error && reply.message.startsWith('NOPERM'));
    if (forbidden !== undefined) throw new Violation('valid writes succeed', `${key}: ${forbidden}`);
    const received = replies.flatMap((reply) =>
      Array.isArray(reply) ? String(reply.flat(2)[1]) : typeof reply === 'string' ? reply : [],
    );
    // Check the order only of acknowledged pushes, because the others may take effect late.
    const ordered = received.filter((element) => pushes.acknowledged.includes(element)).map(Number);
    if (ordered.some((element, at) => element < (ordered[at - 1] ?? 0))) {
      throw new Violation('blocked clients are served in order', `${key}: they received ${received.join(' ')}`);
    }
    await this.#checkDelivery(key, push.startsWith('Z') ? 'ZRANGE' : 'LRANGE', pushes, received, inDoubt.length);
    if (pop.includes('key:moved')) await this.#checkMoves(key, pushes, received);
  }

  /** A move loses no element, even if its outcome is unknown. The source is read first, because a move may be late. */
  async #checkMoves(key: string, { acknowledged }: Pushes, received: readonly string[]): Promise<void> {
    const [left, moved] = [await this.#read('LRANGE', key), await this.#read('LRANGE', `${key}:moved`)];
    if (left === undefined || moved === undefined) return;
    const owed = [...received, ...acknowledged.filter((element) => !left.includes(element))];
    if (owed.every((element) => moved.includes(element)) && new Set(moved).size === moved.length) return;
    const problem = `pushed ${acknowledged}, received ${received}, left ${left}, moved ${moved}`;
    throw new Violation('elements are delivered or reported', `${key}: ${problem}`);
  }

  /** Undefined if the workload was stopped during the faults, which means that a quorum loss destroyed data. */
  async #read(range: string, key: string): Promise<Resp[] | undefined> {
    const redis = new ReconnectingClient(this.#world, this.#target);
    for (; !this.#isOver || this.#world.hasHealed; await this.#target.sleep(50)) {
      const outcome = await redis.send([range, key, '0', '-1']);
      if (typeof outcome !== 'string' && Array.isArray(outcome.reply)) return outcome.reply;
    }
    return undefined;
  }

  /**
   * Checks that each acknowledged element was delivered once or is still stored. Each pop with an unknown outcome may
   * lose one.
   */
  async #checkDelivery(
    key: string,
    range: string,
    pushes: Pushes,
    received: readonly string[],
    inDoubt: number,
  ): Promise<void> {
    const left = await this.#read(range, key);
    if (left === undefined) return;
    const found = [...received, ...left];
    const missing = pushes.acknowledged.filter((element) => !found.includes(element));
    if (missing.length <= inDoubt && new Set(found).size === found.length) return;
    const problem = `pushed ${pushes.acknowledged}, received ${received}, left ${left}, ${inDoubt} unknown outcomes`;
    throw new Violation('elements are delivered or reported', `${key}: ${problem}`);
  }

  async #fill(key: string, push: string, count: number): Promise<Pushes> {
    const redis = new ReconnectingClient(this.#world, this.#target);
    const acknowledged: string[] = [];
    const [name = '', sign = ''] = push.split(' ');
    while (acknowledged.length < count) {
      if (this.#isOver) return { acknowledged, isGivenUp: true };
      const some = Math.min(count - acknowledged.length, this.#random.pick([1, 2]));
      const elements = Array.from({ length: some }, () => String(this.#count++));
      const command = [
        name,
        key,
        ...elements.flatMap((element) => (name === 'ZADD' ? [sign + element, element] : element)),
      ];
      const script = ['EVAL', 'return redis.call(unpack(ARGV))', '0', ...command];
      const outcome = await redis.send(
        ...this.#random.pick([[command], [command], [script], [command, ['TYPE', key]]]),
      );
      if (typeof outcome !== 'string' && typeof [outcome.reply].flat()[0] === 'number') acknowledged.push(...elements);
      else await this.#target.sleep(50);
    }
    return { acknowledged, isGivenUp: false };
  }

  async #untilWoken<T>(replies: Promise<T>, where: string): Promise<T> {
    while (this.#target.nowMs() < this.#stoppedAtMs + WAKE_WITHIN_MS) {
      const result = await Promise.race([replies, this.#target.sleep(1_000)]);
      if (result !== undefined) return result;
    }
    throw new Violation('blocked clients are woken', `a client still waits for ${where}`);
  }
}
