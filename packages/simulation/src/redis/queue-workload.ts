import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { Connection } from './connection.ts';
import { ElementLedger } from './element-ledger.ts';
import { isRefusal, isUnknownOutcome } from './recorder.ts';
import type { RedisTarget } from './redis-workload.ts';
import type { Resp, RespClient } from './resp-client.ts';
import { connectRedis } from './simulated-socket.ts';
import { simulatedTarget } from './simulated-target.ts';

const consumers = 5;
const producers = 2;
const handovers = 3;
const [first, second, moved, sorted] = ['queue:first', 'queue:second', 'queue:moved', 'queue:sorted'] as const;
/** The short ones expire while a pop is in flight. */
const timeoutsSeconds = [0.001, 0.003, 0.006, 0.012, 0.05, 1];
/** After the faults have ended. */
const wakeWithinMs = 30_000;

interface Pop {
  readonly args: readonly string[];
  readonly ledger: ElementLedger;
  /** The number of elements that it can remove from all queues. */
  readonly count: number;
  readonly elementsOf: (reply: readonly Resp[]) => readonly Resp[];
}

const secondItem: Pop['elementsOf'] = (reply) => reply.slice(1, 2);

/**
 * Producers and blocked consumers on all nodes share a few queues. Each handover has a list of its own instead, where no
 * later push can hide a missed wake-up.
 */
export class QueueWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #target: RedisTarget;
  readonly #random: Random;
  readonly #lists = new ElementLedger('the shared lists');
  readonly #sorted = new ElementLedger(sorted);
  readonly #ledgers = new Map<string, ElementLedger>([first, second, moved].map((key) => [key, this.#lists]));
  #stoppedAtMs = Number.POSITIVE_INFINITY;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
    this.#ledgers.set(sorted, this.#sorted);
  }

  async run(): Promise<void> {
    const start = (count: number, run: () => Promise<void>) => Array.from({ length: count }, run);
    await Promise.all([
      ...start(producers, () => this.#produce()),
      ...start(consumers, () => this.#consume()),
      ...start(handovers, async () => {
        for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) await this.#handOver();
      }),
    ]);
  }

  stop(): void {
    this.#stoppedAtMs = this.#target.nowMs();
  }

  async readAll(): Promise<void> {
    const redis = new Connection(this.#world, this.#target);
    for (const [key, ledger] of this.#ledgers) {
      const left = await redis.read(key === sorted ? 'ZRANGE' : 'LRANGE', key, '0', '-1');
      for (const element of [left].flat()) ledger.see(String(element), key);
    }
    for (const ledger of new Set(this.#ledgers.values())) ledger.audit();
  }

  get #isOver(): boolean {
    return this.#target.nowMs() >= this.#stoppedAtMs;
  }

  async #produce(): Promise<void> {
    const redis = new Connection(this.#world, this.#target);
    for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
      await this.#push(redis, this.#random.pick([first, second, sorted]), this.#random.pick([1, 1, 2]));
    }
  }

  /** Resolves to whether it was acknowledged. */
  async #push(redis: Connection, key: string, count: number): Promise<boolean> {
    const ledger = this.#ledgers.get(key) ?? this.#lists;
    const elements = ledger.beginPush(count);
    const scored = elements.flatMap((element) => [element, element]);
    const outcome = await redis.send(key === sorted ? ['ZADD', key, ...scored] : ['RPUSH', key, ...elements]);
    if (outcome === 'fail') ledger.refuse(elements);
    if (typeof outcome === 'string') return false;
    if (typeof outcome.reply !== 'number') throw new Violation('valid writes succeed', `${key}: ${outcome.reply}`);
    ledger.acknowledge(elements);
    return true;
  }

  async #consume(): Promise<void> {
    let client = this.#target.connect();
    for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
      if (client.isClosed || client.hasEnded) client = this.#target.connect();
      const popping = this.#pop(client, this.#drawPop());
      if (this.#random.chance(0.15))
        await Promise.all([popping, this.#target.sleep(this.#random.between(0, 20)).then(client.end)]);
      else await popping;
    }
  }

  #drawPop(): Pop {
    const timeout = String(this.#random.pick(timeoutsSeconds));
    const list = { ledger: this.#lists, count: 1, elementsOf: secondItem };
    const set = { ...list, ledger: this.#sorted };
    const nested = (reply: readonly Resp[]) => [reply[1]].flat();
    return this.#random.pick<Pop>([
      { ...list, args: ['BLPOP', first, timeout] },
      { ...list, args: ['BRPOP', first, second, timeout] },
      { ...list, args: ['BLMPOP', timeout, '2', moved, first, 'LEFT', 'COUNT', '2'], count: 2, elementsOf: nested },
      { ...list, args: ['BLMOVE', second, moved, 'LEFT', 'RIGHT', timeout], count: 0, elementsOf: () => [] },
      { ...set, args: ['BZPOPMIN', sorted, timeout] },
      {
        ...set,
        args: ['BZMPOP', timeout, '1', sorted, 'MAX'],
        elementsOf: (reply) => nested(reply).flat().slice(0, 1),
      },
    ]);
  }

  /** Resolves to the elements, to null after a timeout, and to undefined after a failure. */
  async #pop(client: RespClient, { args, ledger, count, elementsOf }: Pop): Promise<string[] | null | undefined> {
    if (client.isClosed) return undefined;
    const { counts } = this.#world;
    counts.operations += 1;
    const reply = await client.send(...args);
    // A node that closes a connection in order has sent every element that it popped.
    if (reply === undefined ? client.isBroken : reply instanceof Error && isUnknownOutcome(reply)) ledger.excuse(count);
    else if (reply instanceof Error && !isRefusal(reply))
      throw new Violation('valid writes succeed', `${args}: ${reply}`);
    if (reply === undefined || reply instanceof Error) return undefined;
    counts.redisAcknowledged += 1;
    if (reply === null) return null;
    const elements = elementsOf([reply].flat()).map(String);
    for (const element of elements) ledger.see(element, args.join(' '));
    return elements;
  }

  /** Some clients of one node get one element each. They either wait without a timeout, or find the elements there. */
  async #handOver(): Promise<void> {
    const random = this.#random;
    const key = `queue:${this.#ledgers.size}`;
    const ledger = new ElementLedger(key);
    this.#ledgers.set(key, ledger);
    const machine = random.pick(this.#machines);
    const count = random.pick([1, 1, 2, 4]);
    const isFilled = random.chance(0.2);
    let pushes = isFilled ? await this.#fill(key, count) : undefined;
    if (pushes === 'given up') return;
    const clients: RespClient[] = [];
    const pops: Promise<string[] | null | undefined>[] = [];
    const pop: Pop = { args: ['BLPOP', key, isFilled ? '0.001' : '0'], ledger, count: 1, elementsOf: secondItem };
    while (clients.length < count) {
      const client = connectRedis(machine);
      clients.push(client);
      pops.push(this.#pop(client, pop));
      await this.#target.sleep(random.between(0.2, 3));
    }
    await this.#target.sleep(random.between(0, random.pick([5, 500, 3_000])));
    pushes ??= await this.#fill(key, count);
    if (pushes === 'given up') for (const { end } of clients) end();
    const replies = await this.#untilWoken(Promise.all(pops), `${key} on ${machine.name}`);
    for (const { end } of clients) end();
    if (replies.includes(null))
      throw new Violation('blocked clients are woken', `${key}: a timeout despite an element`);
    const received = replies.flatMap((elements) => elements?.map(Number) ?? []);
    if (pushes === 'in order' && received.some((element, at) => element < (received[at - 1] ?? 0))) {
      throw new Violation('blocked clients are served in order', `${key}: they received ${received.join(' ')}`);
    }
  }

  /** Pushes until that many elements are acknowledged. A push with an unknown outcome may take effect late. */
  async #fill(key: string, count: number): Promise<'in order' | 'in any order' | 'given up'> {
    const redis = new Connection(this.#world, this.#target);
    let hasFailed = false;
    for (let left = count; left > 0; ) {
      if (this.#isOver) return 'given up';
      const some = Math.min(left, this.#random.pick([1, 2]));
      if (await this.#push(redis, key, some)) left -= some;
      else {
        hasFailed = true;
        await this.#target.sleep(50);
      }
    }
    return hasFailed ? 'in any order' : 'in order';
  }

  async #untilWoken<T>(replies: Promise<T>, where: string): Promise<T> {
    while (this.#target.nowMs() < this.#stoppedAtMs + wakeWithinMs) {
      const result = await Promise.race([replies, this.#target.sleep(1_000)]);
      if (result !== undefined) return result;
    }
    throw new Violation('blocked clients are woken', `a client still waits for ${where}`);
  }
}
