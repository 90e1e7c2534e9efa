import type { Requester } from '@holdfast/frontend';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { CachingClient } from './caching-client.ts';
import { ReconnectingClient } from './reconnecting-client.ts';
import type { RedisTarget } from './simulated-target.ts';
import { simulatedTarget, withRequester } from './simulated-target.ts';
import { CACHED_DATABASE, tenantPrefixes } from './tenants.ts';

const READERS = 4;
const WRITERS = 2;
/**
 * Clients read and write each key for this long. Most keys are then left alone, because a later write would invalidate
 * the key again and hide a lost invalidation.
 */
const GENERATION_MS = 400;
/** For each of the two prefixes. */
const KEYS_PER_GENERATION = 2;
const AUDIT_INTERVAL_MS = 200;
/**
 * The documented bound on staleness is a replica's allowed lag, plus the time for which a node may delay an
 * invalidation.
 */
const LAG_MS = 2_750;
const HOLD_MS = 250;
/** How long invalidations may queue. Only a lowered limit for each turn of the event loop makes these few clients cause a queue. */
const BACKLOG_MS = 2_000;

const idOf = (key: string): string => `\u0010${CACHED_DATABASE}:${key}`;

/** Clients cache keys that writers keep changing. No cached value may stay stale for longer than `#boundMs`. */
export class CachingWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #target: RedisTarget;
  readonly #clients = new Set<CachingClient>();
  readonly #boundMs: number;
  #values = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    const { thresholds, faults, stallMsMax, turnMsMax, yieldMsMax } = world.profile;
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    const target = simulatedTarget(world, machines, random);
    const connect: RedisTarget['connect'] = () => {
      const client = target.connect();
      void client.send('SELECT', String(CACHED_DATABASE));
      return client;
    };
    this.#target = { ...target, connect };
    // Double the bound with clock drift, because a drifting clock may run at half speed.
    const slowdown = faults.has('clock-drift') ? 2 : 1;
    const busyMs = 2 * (stallMsMax + turnMsMax + yieldMsMax);
    const backlogMs = thresholds['redis.entryInvalidations'] === undefined ? 0 : BACKLOG_MS;
    this.#boundMs = slowdown * ((thresholds['redis.changeLagMs'] ?? LAG_MS) + HOLD_MS + backlogMs) + busyMs;
  }

  async run(): Promise<void> {
    const auditor = new ReconnectingClient(this.#world, this.#target);
    await Promise.all([
      ...Array.from({ length: READERS }, () => this.#runReader()),
      ...Array.from({ length: WRITERS }, () => this.#runWriter()),
      this.#repeat(
        () => this.#target.sleep(AUDIT_INTERVAL_MS),
        () => this.#audit(auditor),
      ),
      this.#repeat(
        () => this.#target.sleep(AUDIT_INTERVAL_MS),
        async () => this.#check(),
      ),
    ]);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const auditor = new ReconnectingClient(this.#world, this.#target);
    while (!(await this.#audit(auditor))) await this.#target.sleep(100);
    await this.#target.sleep(this.#boundMs + 1);
    this.#check();
  }

  async #repeat(pause: () => Promise<void>, action: () => Promise<unknown>): Promise<void> {
    for (await pause(); !this.#isOver; await pause()) await action();
  }

  #key(prefixes: readonly string[] = tenantPrefixes.caching): string {
    const random = this.#random;
    const generation = Math.floor(this.#target.nowMs() / GENERATION_MS) - (random.chance(0.2) ? random.below(8) : 0);
    return `${random.pick(prefixes)}${generation}:${random.below(KEYS_PER_GENERATION)}`;
  }

  #runReader(): Promise<void> {
    const random = this.#random;
    let client: CachingClient | undefined;
    return this.#repeat(this.#target.pause, async () => {
      if (client?.isClosed !== false) {
        const next = new CachingClient(this.#world, this.#world.proxies.route(random.pick(this.#machines)), random);
        if (!(await next.start())) return;
        client = next;
        this.#clients.add(client);
      }
      const sent: Promise<void>[] = [];
      for (let left = 1 + random.below(4); left > 0; left -= 1) {
        const key = this.#key(client.prefixes);
        sent.push(random.chance(0.2) ? client.write(key, `v${this.#values++}`) : client.read(key));
        if (random.chance(0.5)) await this.#target.sleep(random.between(0, 6));
      }
      await Promise.all(sent);
      if (random.chance(0.9)) return;
      if (random.chance(0.5) && this.#clients.delete(client)) client.leave();
      client = undefined;
    });
  }

  #runWriter(): Promise<void> {
    const random = this.#random;
    const redis = new ReconnectingClient(this.#world, this.#target);
    return this.#repeat(this.#target.pause, () => {
      const [key, value, ttlMs] = [this.#key(), `v${this.#values++}`, String(1 + random.below(1_000))];
      // Never flush during the `restores` workload, whose checker would not know of these deletions.
      if (random.chance(0.02) && this.#world.profile.workload !== 'restores') return redis.send(['FLUSHDB']);
      if (random.chance(0.35)) {
        const id = idOf(key);
        const write = random.pick<(requester: Requester) => Promise<unknown>>([
          (requester) => requester.store(id, value, { ttlMs: 60_000 }),
          (requester) => requester.touch(id),
          (requester) => requester.take(id),
          (requester) => requester.regenerate(id, idOf(this.#key())),
        ]);
        // The outcome does not matter, because the audit reads the actual value.
        return withRequester(random.pick(this.#machines), write).catch(() => {});
      }
      return redis.send(
        random.pick([
          ['SET', key, value],
          ['SET', key, value, 'PX', ttlMs],
          ['APPEND', key, value],
          ['PEXPIRE', key, ttlMs],
          ['DEL', key],
          ['SETEX', key, '60', value],
          random.pick([
            ['PERSIST', key],
            ['EXPIRE', key, '60'],
            ['RENAME', key, this.#key()],
            ['MSET', key, value, this.#key(), value],
          ]),
        ]),
      );
    });
  }

  /** Reads all cached keys without a cache, and marks the entries that differ. Returns whether that succeeded. */
  async #audit(auditor: ReconnectingClient): Promise<boolean> {
    const entries = [...this.#clients].flatMap(({ cache, mode }) => [...cache].map((item) => [...item, mode] as const));
    const { history } = this.#world.model;
    const state = history.at();
    const keys = [...new Set(entries.map(([key]) => key))];
    if (keys.length === 0) return true;
    const outcome = await auditor.send(['MGET', ...keys]);
    if (typeof outcome === 'string' || !Array.isArray(outcome.reply)) return false;
    for (const [key, entry, mode] of entries) {
      this.#world.counts.auditedCacheEntries += 1;
      const [then, now] = [history.at(entry.position), state].map((each) => each.get(idOf(key)));
      // A TTL change must invalidate too, except with NOLOOP, where the client itself may have made it.
      const hasNewTtl = then && now && then.expiresAt !== now.expiresAt && !mode.includes('NOLOOP');
      if (hasNewTtl || outcome.reply[keys.indexOf(key)] !== entry.value) entry.staleAtMs ??= this.#target.nowMs();
    }
    return true;
  }

  /** Fails if an entry is stale for too long. A paused server cannot invalidate, so the time restarts when it resumes. */
  #check(): void {
    for (const client of this.#clients) {
      const { cache, mode, machine } = client;
      if (client.isClosed) this.#clients.delete(client);
      else if (machine.incarnation?.isPaused === false) {
        for (const [key, { value, staleAtMs = Number.POSITIVE_INFINITY }] of cache) {
          const staleMs = this.#target.nowMs() - Math.max(staleAtMs, machine.incarnation.resumedAtMs);
          if (staleMs <= this.#boundMs) continue;
          const who = `a client of ${machine.who} with CLIENT TRACKING ${['ON', ...mode].join(' ')}`;
          throw new Violation(
            'caches are invalidated',
            `${who} has had the stale ${key} = ${value} for ${Math.round(staleMs)} ms`,
          );
        }
      }
    }
  }
}
