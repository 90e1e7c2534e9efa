import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { Resp, RespClient } from './resp-client.ts';
import { type RedisTarget, simulatedTarget } from './simulated-target.ts';

type Words = readonly string[];

/**
 * Callers share a connection, and some of them turn replies off with CLIENT REPLY. Each reply must belong to the request
 * that the client matches it to. A logout without a reply must have taken effect if any later request gets one.
 */
export class SharedConnection implements Scenario {
  readonly #world: World;
  readonly #random: Random;
  readonly #target: RedisTarget;
  #sessions = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
  }

  async run(): Promise<void> {
    let client: RespClient | undefined;
    for (await this.#target.pause(); !this.#isOver; await this.#target.pause()) {
      if (client?.isOpen !== true) client = await this.#connect();
      if (client.isOpen) await this.#visit(client);
    }
    client?.end();
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Every reply was checked when it arrived. */
  async readAll(): Promise<void> {}

  /** Half of the connections begin with CLIENT REPLY, which a proxy refuses if it cannot ask about passwords. */
  async #connect(): Promise<RespClient> {
    const client = this.#target.connect();
    if (this.#random.chance(0.5)) this.#suppress(client, [['HELLO', '3']]);
    else if ((await client.send('HELLO', '3')) instanceof Error) client.end();
    return client;
  }

  async #visit(client: RespClient): Promise<void> {
    const random = this.#random;
    const key = `shared:${this.#sessions++}`;
    await this.#expect(client, ['SET', key, key, 'PX', '60000'], 'OK');
    // Faults can now fall between the login and the logout.
    if (random.chance(0.5)) await this.#target.pause();
    if (!client.isOpen) return;
    const others: Words[][] = [
      [['GET', key]],
      [['BLPOP', `${key}:jobs`, '0.005']],
      [['MULTI'], ['GET', key], ['ECHO', 'hidden'], ['EXEC']],
      [['SUBSCRIBE', key], ['UNSUBSCRIBE']],
      [['GET']],
    ];
    this.#suppress(client, random.pick(others));
    const echo = this.#expect(client, ['ECHO', key], key);
    const removal = ['DEL', key];
    this.#suppress(client, random.chance(0.7) ? [removal] : [['MULTI'], removal, ['EXEC']]);
    const [, reply] = await Promise.all([echo, this.#expect(client, ['GET', key], null)]);
    if (reply === null) this.#world.counts.suppressedLogouts += 1;
  }

  /** Sends commands to which the client expects no reply. */
  #suppress(client: RespClient, commands: readonly Words[]): void {
    const [first, ...rest] = commands;
    if (first !== undefined && rest.length === 0 && this.#random.chance(0.5)) {
      client.post('CLIENT', 'REPLY', 'SKIP');
      client.post(...first);
      return;
    }
    for (const words of [['CLIENT', 'REPLY', 'OFF'], ...commands]) client.post(...words);
    // Not awaited. A violation still fails the run at once, as an unhandled rejection.
    void this.#expect(client, ['CLIENT', 'REPLY', 'ON'], 'OK');
  }

  /** Under faults, any request may get an error, or lose its connection. */
  async #expect(client: RespClient, words: Words, expected: Resp): Promise<Resp> {
    const reply = await client.send(...words);
    if (reply === undefined || reply instanceof Error || reply === expected) return reply;
    throw new Violation('replies match their requests', `${show(words)} gets ${show(reply)}, after CLIENT REPLY`);
  }
}
