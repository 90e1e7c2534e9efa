import { isDeepStrictEqual } from 'node:util';
import { incrementCommand, type Request } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { asViolation, Violation } from '../invariants/violation.ts';
import { show } from '../model/compare.ts';
import { ProxyMachine } from '../proxies/proxy-machine.ts';
import { isUnknownOutcome, type Resp, type RespClient } from '../redis/resp-client.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import { ClientProcess } from '../workload/native-client.ts';
import type { World } from '../world/world.ts';

const TIMEOUT_MS = 5_000;
const [NATIVE_KEY, REDIS_KEY] = ['timed natively', 'timed through a proxy'];

export const requestKinds = ['native write', 'native read', 'proxied write', 'proxied read'] as const;
type RequestKind = (typeof requestKinds)[number];

export interface Timing {
  readonly kind: RequestKind;
  readonly sentAtMs: number;
  readonly tookMs: number;
  /** It ended with an unknown outcome, while that was allowed. */
  readonly isUnknown: boolean;
}

/** Sends requests through a native client and a proxy, without waiting for earlier replies. No request may fail. */
export class TimedClients {
  /** The only exception: while this is set, the increments, which contend for one key, may end with an unknown outcome. */
  allowsUnknownIncrements = false;
  readonly #world: World;
  readonly #native: ClientProcess;
  readonly #proxy: ProxyMachine;
  /** Idle Redis connections. Each command takes its own, so that none waits behind another. */
  readonly #idle: RespClient[] = [];
  #increments = 0;
  #unknownIncrements = 0;
  #nativeWrites = 0;

  /** @param first the only node that the client and the proxy know initially */
  constructor(world: World, first: Machine) {
    this.#world = world;
    this.#native = new ClientProcess(world, [first], undefined, undefined, false);
    this.#proxy = new ProxyMachine(world, 'p0', [first.hostAddress]);
    this.#proxy.start();
  }

  /** Where the native client connected last. */
  get address(): string {
    return this.#native.address;
  }

  async run(durationMs: number, perSecond: number): Promise<Timing[]> {
    const { scheduler, random } = this.#world;
    const endMs = scheduler.nowMs + durationMs;
    const timings: Promise<Timing>[] = [];
    while (scheduler.nowMs < endMs) {
      for (const kind of requestKinds) {
        await scheduler.sleep(random.clients.between(500, 1_500) / perSecond);
        timings.push(this.#time(kind));
      }
    }
    return Promise.all(timings);
  }

  /** Opens connections that wait in BLPOP, SUBSCRIBE and WATCH. Returns a function that checks that they still work. */
  async startWaiters(): Promise<() => Promise<void>> {
    const { scheduler } = this.#world;
    const key = `awaited:${scheduler.nowMs}`;
    const [blocked, subscriber, watcher] = [
      connectRedis(this.#proxy),
      connectRedis(this.#proxy),
      connectRedis(this.#proxy),
    ];
    const notices: Resp[] = [];
    subscriber.onPush = ([kind, , notice]) => kind === 'message' && notices.push(notice);
    void subscriber.send('HELLO', '3');
    void subscriber.send('SUBSCRIBE', `__keyspace@0__:${key}`);
    let popped: Resp;
    void blocked.send('BLPOP', key, '0').then((reply) => {
      popped = reply;
    });
    await Promise.all([watcher.send('WATCH', key), scheduler.sleep(300)]);
    return async () => {
      await this.#send('RPUSH', key, 'element');
      // Allow three timeouts, because the wake-up, the pop and its notification each take a request.
      const untilMs = scheduler.nowMs + 3 * TIMEOUT_MS;
      while ((popped === undefined || notices.length < 2) && scheduler.nowMs < untilMs) await scheduler.sleep(500);
      const [, , executed] = await Promise.all([watcher.send('MULTI'), watcher.send('DEL', key), watcher.send('EXEC')]);
      const actual = { popped, notices, executed };
      if (!isDeepStrictEqual(actual, { popped: [key, 'element'], notices: ['set', 'del'], executed: null }))
        throw failed(`waiting for ${key}`, show(actual));
      for (const { end } of [blocked, subscriber, watcher]) end();
    };
  }

  /** Stops the clients, after checking that changing nodes has not lost or repeated an increment. */
  async close(): Promise<void> {
    const count = Number(await this.#send('GETDEL', REDIS_KEY));
    const [sent, unknown] = [this.#increments, this.#unknownIncrements];
    if (!(count >= sent - unknown && count <= sent))
      throw new Violation('commands once', `${sent} increments through a proxy, ${unknown} unknown, count ${count}`);
    this.#native.close();
    await this.#proxy.stop();
  }

  async #time(kind: RequestKind): Promise<Timing> {
    const { scheduler, trace } = this.#world;
    const sentAtMs = scheduler.nowMs;
    const reply = await this.#request(kind).catch((error) => this.#world.fail(asViolation(error)));
    const tookMs = scheduler.nowMs - sentAtMs;
    trace.line('timed', () => `a ${kind} took ${tookMs.toFixed(1)} ms`);
    return { kind, sentAtMs, tookMs, isUnknown: reply instanceof Error };
  }

  #request(kind: RequestKind): Promise<unknown> {
    switch (kind) {
      case 'native write':
        // Use a new key each time, because the client serializes writes to the same key.
        return this.#call(incrementCommand(`${NATIVE_KEY} ${this.#nativeWrites++}`, 'count', { create: true }));
      case 'native read':
        return this.#call({ type: 'meta', id: `${NATIVE_KEY} 0`, stale: false });
      case 'proxied write':
        this.#increments += 1;
        return this.#send('INCR', REDIS_KEY);
      case 'proxied read':
        return this.#send('GET', REDIS_KEY);
    }
  }

  async #call(request: Request): Promise<void> {
    const outcome = await this.#native.call(request, TIMEOUT_MS);
    if (!outcome.ok) throw failed(request.type, JSON.stringify(outcome.failure));
  }

  async #send(name: string, ...args: string[]): Promise<unknown> {
    const redis = this.#idle.pop() ?? connectRedis(this.#proxy);
    const reply = await redis.send(name, ...args);
    if (name === 'INCR' && this.allowsUnknownIncrements && reply instanceof Error && isUnknownOutcome(reply))
      this.#unknownIncrements += 1;
    else if (reply === undefined || reply instanceof Error) throw failed(name, reply?.message ?? 'a closed connection');
    this.#idle.push(redis);
    return reply;
  }
}

function failed(request: string, problem: string): Violation {
  return new Violation('a minority fails no request', `${request} ends with ${problem}`);
}
