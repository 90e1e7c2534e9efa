import type { Position } from '../model/history.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { Resp, RespClient } from './resp-client.ts';
import { connectRedis, type RedisServer } from './simulated-socket.ts';
import { CACHED_DATABASE, logIn, tenantPrefixes } from './tenants.ts';

const modes = [[], [], ['OPTIN'], ['OPTOUT'], ['NOLOOP'], ['BCAST'], ['BCAST'], ['BCAST', 'NOLOOP']];
/** A script that reads a key without declaring it. */
const SCRIPT = "return redis.call('get', ARGV[1])";

export interface CacheEntry {
  readonly value: string | null;
  /** The position in the history of committed writes when the reply arrived. */
  readonly position: Position;
  /** When the entry was found to be stale, by a linearizable read that began after it was cached. */
  staleAtMs?: number;
}

/** One RESP3 connection that caches what it reads, until an invalidation arrives or the connection ends. */
export class CachingClient {
  readonly cache = new Map<string, CacheEntry>();
  readonly machine: RedisServer;
  readonly mode: readonly string[];
  /** The prefixes of the keys that it uses. */
  readonly prefixes: readonly string[];
  readonly #world: World;
  readonly #random: Random;
  readonly #client: RespClient;
  #isTracking = false;

  constructor(world: World, machine: RedisServer, random: Random) {
    this.#world = world;
    this.#random = random;
    this.machine = machine;
    this.prefixes = random.chance(0.3) ? tenantPrefixes.caching : [random.pick(tenantPrefixes.caching)];
    const mode = random.pick(modes);
    const broadcast = mode.includes('BCAST') ? random.pick([this.prefixes, this.prefixes, ['cached:'], []]) : [];
    this.mode = [...mode, ...broadcast.flatMap((prefix) => ['PREFIX', prefix])];
    this.#client = connectRedis(machine);
    // Defer pushes to a microtask, like replies, so that both are handled in the order of arrival.
    this.#client.onPush = (message) => queueMicrotask(() => this.#invalidate(message));
  }

  get isClosed(): boolean {
    return this.#client.isClosed;
  }

  async start(): Promise<boolean> {
    const scope = this.prefixes.length === 1 ? String(this.prefixes) : '';
    if (!(await logIn(this.#world, this.#client, scope, this.#random))) return false;
    const commands = [
      ['HELLO', '3'],
      ['SELECT', String(CACHED_DATABASE)],
      ['CLIENT', 'TRACKING', 'ON', ...this.mode],
    ];
    const replies = await Promise.all(commands.map((command) => this.#client.send(...command)));
    this.#isTracking ||= replies.every((reply) => reply !== undefined && !(reply instanceof Error));
    return this.#isTracking;
  }

  /** Reads and caches a key with a random command. Some commands run on the client's node, and others on the leader. */
  read(key: string): Promise<void> {
    const client = this.#client;
    const mode = this.#random.pick(['get', 'get', 'mget', 'multi', 'script', 'behind a write']);
    if (mode === 'behind a write') void client.send('INCR', `${this.prefixes[0]}counter`);
    if (this.mode.includes('OPTIN')) void client.send('CLIENT', 'CACHING', 'YES');
    if (mode === 'multi') for (const command of [['MULTI'], ['PTTL', key], ['GET', key]]) void client.send(...command);
    const last = { multi: ['EXEC'], script: ['EVAL', SCRIPT, '0', key], mget: ['MGET', `${key}:absent`, key] }[
      mode
    ] ?? ['GET', key];
    this.#world.counts.operations += 1;
    return client.send(...last).then((reply) => {
      const value = Array.isArray(reply) ? reply[1] : reply;
      if (typeof value === 'string' || value === null) this.#keep(key, value);
    });
  }

  /** Sets a key. With NOLOOP no invalidation follows, so the client updates its own cache. */
  write(key: string, value: string): Promise<void> {
    this.#world.counts.operations += 1;
    return this.#client.send('SET', key, value).then((reply) => {
      if (reply === 'OK' && this.mode.includes('NOLOOP') && this.cache.has(key)) this.#keep(key, value);
    });
  }

  /** Stops tracking or disconnects. That must not affect other clients that track the same keys or prefixes. */
  leave(): void {
    if (this.#random.chance(0.5)) void this.#client.send('CLIENT', 'TRACKING', 'OFF');
    else this.#client.end();
  }

  #keep(key: string, value: string | null): void {
    this.cache.set(key, { value, position: this.#world.model.history.position });
  }

  #invalidate([kind, keys]: readonly Resp[]): void {
    if (kind !== 'invalidate') return;
    this.#world.counts.invalidations += 1;
    if (Array.isArray(keys)) for (const key of keys) this.cache.delete(String(key));
    else this.cache.clear();
  }
}
