import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ReconnectingClient, type RedisOutcome } from './reconnecting-client.ts';
import type { Resp } from './resp-client.ts';
import { type RedisTarget, simulatedTarget } from './simulated-target.ts';
import { tenantPrefixes } from './tenants.ts';

const RETRY_MS = 150;
/** The deadline for waking blocked clients, counted from the end of the faults. */
const WAKE_WITHIN_MS = 50_000;

/** An entry's ID, its field and its value, separated by commas. */
type Entry = string;

/** What one consumer got. Undefined: its outcome is unknown. */
type Delivery = readonly Entry[] | undefined;

/**
 * Adds stream entries for blocked readers and consumer groups. Each round uses a new stream, so that no later entry can
 * hide a missed wake-up. Deliveries are checked here, because the simulation's reference model shares the product's
 * command code.
 */
export class StreamWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #target: RedisTarget;
  readonly #random: Random;
  readonly #waiting = new Map<ReconnectingClient, string>();
  #count = 0;
  #stoppedAtMs = Number.POSITIVE_INFINITY;
  #isDataLost = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
  }

  async run(): Promise<void> {
    const { nowMs, sleep, pause } = this.#target;
    const repeat = async (): Promise<true> => {
      for (await pause(); nowMs() < this.#stoppedAtMs; await pause()) {
        // Favor one node, so that it coalesces the reads of several blocked clients.
        const machines = [...this.#machines, ...Array<Machine>(8).fill(this.#random.pick(this.#machines))];
        const counts = this.#random.pick([[1], [2], [4], [1, 1], [1, 2]]);
        await Promise.all(counts.map((count) => this.#round(machines, count)));
      }
      return true;
    };
    const rounds = repeat();
    while (!(await Promise.race([rounds, sleep(1_000)])) && !this.#isDataLost) {
      if (nowMs() > this.#stoppedAtMs + WAKE_WITHIN_MS)
        throw new Violation('blocked clients are woken', `clients still wait for ${show([...this.#waiting.values()])}`);
    }
  }

  stop(): void {
    this.#stoppedAtMs = this.#target.nowMs();
    // The workload is stopped during the faults only if a quorum loss has destroyed data.
    this.#isDataLost = !this.#world.hasHealed;
  }

  async readAll(): Promise<void> {}

  /** Hands `count` entries of a new stream to readers and consumers. */
  async #round(machines: readonly Machine[], count: number): Promise<void> {
    const random = this.#random;
    const key = `${random.pick(tenantPrefixes.streams)}${this.#target.nowMs()}:${this.#count++}`;
    const producer = new ReconnectingClient(this.#world, this.#target);
    const connect = () => new ReconnectingClient(this.#world, simulatedTarget(this.#world, machines, random, key));
    // These readers start before the stream exists.
    const readers = [1, 100].map((limit) => this.#follow(connect(), key, limit, count));
    const groups = ['mail', 'audit'].slice(random.below(3));
    for (const group of groups) await this.#retry(producer, `XGROUP CREATE ${key} ${group} 0 MKSTREAM`);
    const consumers = groups.map((group) =>
      Promise.all(Array.from({ length: count }, (_, name) => this.#consume(connect(), key, group, name))),
    );
    await this.#target.sleep(random.between(0, random.pick([5, 500, 2_000])));
    const added: Entry[] = [];
    while (added.length < count) {
      added.push(await this.#add(producer, key));
      // Add a reader that starts from the beginning while the others are blocked at a later ID.
      if (random.chance(0.4)) readers.push(this.#follow(connect(), key, 1, count));
      await this.#target.sleep(random.pick([0, 20]));
    }
    const [followed, deliveries] = await Promise.all([Promise.all(readers), Promise.all(consumers)]);
    if (random.chance(0.3)) await this.#readNewest(connect(), producer, key, added);

    const pending: Resp[] = [];
    for (const group of groups) pending.push(await this.#retry(producer, `XPENDING ${key} ${group} - + 1000`));
    const stored = ((await this.#retry(producer, `XRANGE ${key} - +`)) as Resp[]).map(String);
    checkEntries(key, stored, added, followed);
    for (const [at, delivered] of deliveries.entries()) checkGroup(key, stored, delivered, pending[at] as Resp[][]);
    this.#world.counts.streamDeliveries += [followed, deliveries].flat(3).filter(Boolean).length;
    for (const [at, group] of groups.entries()) {
      for (const [index, [, name]] of (pending[at] as Resp[][]).entries()) {
        if (deliveries[at]?.[Number(name)] === undefined || random.chance(0.15))
          await this.#readAgain(producer, `XREADGROUP GROUP ${group} ${name} STREAMS ${key} 0`, stored[index]);
      }
    }
  }

  /** A consumer that has lost a reply must find the entry in its history. */
  async #readAgain(redis: ReconnectingClient, command: string, entry: Entry | undefined): Promise<void> {
    const outcome = await this.#send(redis, command);
    this.#waiting.delete(redis);
    if (typeof outcome !== 'string' && String(entriesIn(outcome.reply)) !== entry)
      throw new Violation('one delivery per group', `${command} returns ${show(outcome.reply)}; expected ${entry}`);
  }

  /** Tries new values until one is acknowledged. */
  async #add(redis: ReconnectingClient, key: string): Promise<Entry> {
    for (; ; await this.#target.sleep(RETRY_MS)) {
      const value = this.#count++;
      const command = `XADD ${key} * n ${value}`;
      const script = `EVAL return(redis.call(unpack(ARGV))) 0 ${command}`;
      const outcome = await this.#send(redis, ...this.#random.pick([[command], [script], [command, `XLEN ${key}`]]));
      if (typeof outcome === 'string') continue;
      return `${[outcome.reply].flat()[0]},n,${value}`;
    }
  }

  /** Reads at least `count` entries from the start of the stream. Each XREAD continues after the last entry received. */
  async #follow(redis: ReconnectingClient, key: string, limit: number, count: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    while (entries.length < count) {
      const after = idOf(entries.at(-1) ?? '0');
      const streams = this.#random.pick([`${key} ${after}`, `${key}:empty ${key} $ ${after}`]);
      entries.push(...entriesIn(await this.#retry(redis, `XREAD COUNT ${limit} BLOCK 0 STREAMS ${streams}`)));
    }
    return entries;
  }

  /**
   * Reads one entry as a group consumer. Some reads have a short timeout, to check that a timeout neither loses an
   * entry nor leaves another consumer blocked.
   */
  async #consume(redis: ReconnectingClient, key: string, group: string, name: number): Promise<Delivery> {
    for (; ; await this.#target.sleep(RETRY_MS)) {
      const timeoutMs = this.#random.pick([0, 0, 0, 2, 10]);
      const command = `XREADGROUP GROUP ${group} ${name} COUNT 1 BLOCK ${timeoutMs} STREAMS ${key} >`;
      const outcome = await this.#send(redis, command);
      this.#waiting.delete(redis);
      if (outcome === 'info') return undefined;
      if (outcome !== 'fail') return outcome.reply === null && timeoutMs > 0 ? [] : entriesIn(outcome.reply);
      // Give up eventually: if the run lowers the limit on elements changed per command, every attempt may be refused.
      if (this.#random.chance(0.2)) return [];
    }
  }

  /**
   * Tests `XREAD ... $`. A client cannot know when the server replaces `$` with the stream's last ID, so the producer
   * keeps adding entries until the reader gets one.
   */
  async #readNewest(
    reader: ReconnectingClient,
    producer: ReconnectingClient,
    key: string,
    added: Entry[],
  ): Promise<void> {
    const earlier = [...added];
    const read = this.#retry(reader, `XREAD BLOCK 0 STREAMS ${key} $`).then(entriesIn);
    while (!(await Promise.race([read, this.#target.sleep(400)]))) added.push(await this.#add(producer, key));
    const old = (await read).find((entry) => earlier.includes(entry));
    if (old !== undefined) throw new Violation('entries arrive once and in order', `${key}: $ returns ${old}`);
  }

  async #retry(redis: ReconnectingClient, command: string): Promise<Resp> {
    for (; ; await this.#target.sleep(RETRY_MS)) {
      const outcome = await this.#send(redis, command);
      if (typeof outcome !== 'string') return outcome.reply;
    }
  }

  /** Sends commands. If the cluster has lost data, this never resolves, so that the caller's checks are skipped. */
  async #send(redis: ReconnectingClient, ...commands: readonly string[]): Promise<RedisOutcome> {
    this.#waiting.set(redis, commands.join());
    const outcome = await redis.send(...commands.map((command) => command.split(' ')));
    if (this.#isDataLost) return new Promise(() => {});
    if (typeof outcome === 'string') return outcome;
    this.#waiting.delete(redis);
    const error = [outcome.reply].flat().find((item) => item instanceof Error);
    if (error === undefined || error.message.startsWith('BUSYGROUP')) return outcome;
    throw new Violation('valid writes succeed', `${commands} returns ${show(error)}`);
  }
}

function idOf(entry: Entry): string {
  return entry.split(',')[0] ?? '';
}

/** The entries in the reply to a blocking read that has not timed out. There must be at least one. */
function entriesIn(reply: Resp): Entry[] {
  const entries = (reply as [string, Resp[]][] | null)?.flatMap(([, all]) => all.map(String)) ?? [];
  if (entries.length === 0) throw new Violation('blocked clients are woken', `a read ends with ${show(reply)}`);
  return entries;
}

/**
 * Checks that the stream has no duplicate values, and has all acknowledged entries in order. Each reader must have seen
 * a prefix of the stream.
 */
function checkEntries(key: string, stored: Entry[], added: Entry[], followed: Entry[][]): void {
  const isComplete = String(stored.filter((entry) => added.includes(entry))) === String(added);
  const isUnique = new Set(stored.map((entry) => entry.split(',')[2])).size === stored.length;
  if (isComplete && isUnique && followed.every((seen) => seen.every((entry, at) => entry === stored[at]))) return;
  throw new Violation('entries arrive once and in order', show({ key, stored, added, followed }));
}

/**
 * Checks a group's pending entries. They must be a prefix of the stream, each with a delivery count of 1. Each consumer
 * must own exactly what it received, or at most one entry if the outcome of its read is unknown.
 */
function checkGroup(key: string, stored: Entry[], deliveries: Delivery[], pending: Resp[][]): void {
  const isPrefix = pending.every(([id, , , count], at) => id === idOf(stored[at] ?? '') && count === 1);
  const isOwned = deliveries.every((delivered, name) => {
    const owned = stored.filter((_, at) => pending[at]?.[1] === String(name));
    return owned.length <= 1 && String(owned) === String(delivered ?? owned);
  });
  if (!isPrefix || !isOwned) throw new Violation('one delivery per group', show({ key, stored, deliveries, pending }));
}
