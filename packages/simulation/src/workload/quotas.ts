import {
  type Answers,
  type ClientCommand,
  encodeValue,
  patchCommand,
  type QuotaInfo,
  type QuotaLimits,
  storeCommand,
} from '@holdfast/protocol';
import { logicalBytes } from '@holdfast/sessions';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { ReconnectingClient } from '../redis/reconnecting-client.ts';
import { simulatedTarget } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { Scenario } from './scenario.ts';
import { WorkloadClient } from './workload-client.ts';

/** A TTL that never expires during a simulation. */
const TTL_MS = 365 * 86_400_000;
const KEYS = 12;
const VISITORS = 4;
const EVICTION_MS_MAX = 30_000;

/**
 * Sets quotas on two key prefixes while clients write. Under the first prefix, clients change a few keys with many
 * kinds of write. Under the second, they force evictions by creating sessions that are never read ("bots"). Eviction
 * must spare the sessions of "visitors", which have a user, have no TTL, or are read around the time that they become
 * evictable.
 */
export class QuotaWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #plain: QuotaLimits;
  /** Covers some keys of `#plain`, which then count toward both. */
  readonly #nested: QuotaLimits;
  readonly #evicting: QuotaLimits;
  /** Sessions that must not be evicted, and why. */
  readonly #protected = new Map<string, string>();
  #isSet = false;
  #isOver = false;
  #ids = 0;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    // Make prefixes unique, because a workload that restarts after data loss would still find the old quotas.
    const scope = (name: string) => ({ prefix: `${name}${Math.round(world.scheduler.nowMs)}/`, db: 0 });
    const sizeBytesMax = random.pick([null, 2_500, 4_000]);
    this.#plain = { ...scope('plain'), sessionsMax: random.pick([3, 6]), sizeBytesMax, evictAfterMs: null };
    this.#nested = { ...this.#plain, prefix: `${this.#plain.prefix}1`, sessionsMax: 1, sizeBytesMax: null };
    const limit = random.pick([
      { sessionsMax: 12, sizeBytesMax: null },
      { sessionsMax: null, sizeBytesMax: 3_500 },
    ]);
    this.#evicting = { ...scope('evicting'), ...limit, evictAfterMs: random.pick([1, 50, 300]) };
  }

  async run(): Promise<void> {
    const repeat = async (
      pauseMsMax: number,
      step: (client: WorkloadClient, redis: ReconnectingClient) => Promise<unknown>,
    ) => {
      const [client, redis] = [this.#client(), this.#connect()];
      while (!this.#isOver) {
        await this.#world.scheduler.sleep(this.#random.between(0, pauseMsMax));
        await step(client, redis);
      }
    };
    await Promise.all([
      this.#administer(),
      repeat(200, (client) => this.#writeNatively(client)),
      repeat(200, (_, redis) => this.#writeWithRedis(redis)),
      repeat(80, (client) => client.submit(storeCommand(this.#newId(), encodeValue(0), { ttlMs: TTL_MS }))),
      repeat(80, (_, redis) => redis.send(['SET', this.#newId(), 'bot', 'PX', `${TTL_MS}`])),
      ...Array.from({ length: VISITORS }, () => repeat(100, (client, redis) => this.#visit(client, redis))),
    ]);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const { scheduler } = this.#world;
    const client = this.#client();
    while (!(await this.#setQuotas(client))) await scheduler.sleep(100);
    for (const untilMs = scheduler.nowMs + EVICTION_MS_MAX; !(await this.#isSettled(client));) {
      if (scheduler.nowMs > untilMs) throw new Violation('quotas catch up', 'a quota is not counted, or not evicting');
      await scheduler.sleep(200);
    }
    for (const [id, reason] of this.#protected) {
      if ((await client.getWithRetries(id)) === undefined) throw evicted(id, reason);
    }
    for (const { node } of this.#machines) {
      const machine = node?.replica.machine;
      for (const { limits } of machine?.quotas.all ?? []) {
        // Read the usage and start the count synchronously, so that both see the same state.
        const usage = machine?.quotas.list().find(({ prefix }) => prefix === limits.prefix);
        let sizeBytes = 0;
        const sessions = await machine?.count({ prefix: limits.prefix }, Number.NEGATIVE_INFINITY, (_, head) => {
          sizeBytes += 256 + logicalBytes(head);
        });
        if (usage?.isCounted === false || (usage?.sessions === sessions && usage?.sizeBytes === sizeBytes)) continue;
        throw new Violation(
          'quota usage',
          `${JSON.stringify(usage)}, but there are ${sessions} with ${sizeBytes} bytes`,
        );
      }
    }
  }

  /** Sets the quotas, and then watches that no usage grows above its bound. */
  async #administer(): Promise<void> {
    const { scheduler, profile } = this.#world;
    const client = this.#client();
    await scheduler.sleep(this.#random.pick([0, 1_000]));
    let before: readonly QuotaInfo[] = [];
    for (; !this.#isOver; await scheduler.sleep(150)) {
      // Skip `checkBounds` in runs with quorum loss: just after a recovery, the reported usage omits the existing
      // sessions.
      if (!(await this.#setQuotas(client)) || profile.faults.has('lost-quorum')) continue;
      const quotas = await this.#listQuotas(client);
      if (quotas === undefined) continue;
      for (const [i, quota] of quotas.entries()) if (before[i]?.isCounted) checkBounds(before[i], quota);
      before = quotas;
    }
  }

  async #setQuotas(client: WorkloadClient): Promise<boolean> {
    for (const limits of this.#isSet ? [] : [this.#plain, this.#nested, this.#evicting]) {
      if (typeof (await client.submit({ type: 'set-quota', ...limits })) === 'string') return false;
    }
    this.#isSet = true;
    return true;
  }

  async #listQuotas(client: WorkloadClient): Promise<readonly QuotaInfo[] | undefined> {
    return (await client.query({ type: 'list-quotas' }))?.items;
  }

  async #isSettled(client: WorkloadClient): Promise<boolean> {
    const quotas = await this.#listQuotas(client);
    const quota = quotas?.find(({ prefix }) => prefix === this.#evicting.prefix);
    if (quota === undefined || quotas?.some(({ isCounted }) => !isCounted)) return false;
    this.#world.counts.quotaEvictions = quota.evictedTotal;
    if (quota.sessions <= (quota.sessionsMax ?? Infinity) && quota.sizeBytes <= (quota.sizeBytesMax ?? Infinity))
      return true;
    const query = { type: 'list', filter: { prefix: quota.prefix }, limit: 1_000, cursor: null } as const;
    const page = await client.query(query);
    return page?.items.every(({ metadata: m }) => m.user !== null || m.ttlMs === null || m.accessCount > 0) === true;
  }

  async #writeNatively(client: WorkloadClient): Promise<void> {
    const random = this.#random;
    const [id, other] = [this.#key(), this.#key()];
    const store = (key: string) =>
      storeCommand(key, encodeValue({ f: this.#value() }), { ttlMs: random.pick([300, TTL_MS]) });
    const outside = `free/${random.below(KEYS)}`;
    const [mayGrow, command] = random.pick<[boolean, ClientCommand]>([
      [true, store(id)],
      [true, patchCommand(id, { set: { g: this.#value() } })],
      [true, { type: 'txn', guards: [], thenDo: [{ type: 'delete', ids: [other] }, store(id)], elseDo: [] }],
      [true, { type: 'regenerate', id: outside, newId: id }],
      [
        other.startsWith(this.#nested.prefix) && !id.startsWith(this.#nested.prefix),
        { type: 'regenerate', id, newId: `${other}x` },
      ],
      [false, { type: 'touch', id, ttlMs: 500 }],
      [false, { type: 'delete', ids: [id, `${id}x`] }],
      [false, store(outside)],
    ]);
    const submitted = await client.submit(command);
    if (typeof submitted === 'string' || submitted.ok || submitted.failure.code !== 'QUOTA_EXCEEDED') return;
    this.#world.counts.quotaRefusals += 1;
    if (!mayGrow) throw new Violation('quotas refuse only growth', `${command.type}: ${submitted.failure.problem}`);
  }

  #writeWithRedis(redis: ReconnectingClient): Promise<unknown> {
    const [id, other, value] = [this.#key(), this.#key(), this.#value()];
    return redis.send(
      ...this.#random.pick([
        [['SET', id, value]],
        [['RPUSH', id, value]],
        [['HSET', id, `f${this.#random.below(3)}`, value]],
        [['RENAME', id, other]],
        [['COPY', id, other, 'REPLACE']],
        [['DEL', id]],
        [['EVAL', "redis.call('del', KEYS[1]) return redis.call('zadd', KEYS[2], 1, ARGV[1])", '2', id, other, value]],
        [
          ['SET', id, value],
          ['SADD', other, value],
        ],
      ]),
    );
  }

  /** Creates a session that must not be evicted, and later deletes it, so that those sessions never fill the quota. */
  async #visit(client: WorkloadClient, redis: ReconnectingClient): Promise<void> {
    const { scheduler } = this.#world;
    const random = this.#random;
    const id = this.#newId();
    const kind = random.pick(['has a user', 'has no TTL', 'was read', 'was read', 'was read', 'was read']);
    const settings = { ...(kind !== 'has no TTL' && { ttlMs: TTL_MS }), ...(kind === 'has a user' && { user: 'ada' }) };
    const isSet = this.#isSet;
    const stored = await client.submit(storeCommand(id, encodeValue('visitor'), settings));
    if (stored === 'fail' || (stored !== 'info' && !stored.ok)) return;
    if (kind === 'was read') {
      await scheduler.sleep(random.between(0, 2 * (this.#evicting.evictAfterMs ?? 0) + 300));
      const found = random.chance(0.5) ? await client.get(id) : await redis.send([random.pick(['GET', 'GETEX']), id]);
      const isFound = typeof found === 'object' && (!('reply' in found) || found.reply === 'visitor');
      if (isFound && isSet) this.#protected.set(id, kind);
    } else if (stored !== 'info') this.#protected.set(id, kind);
    await scheduler.sleep(random.between(0, 600));
    if (this.#isOver) return;
    const reason = this.#protected.get(id);
    this.#protected.delete(id);
    const ended = await client.submit({ type: 'delete', ids: [id] });
    const isGone = typeof ended !== 'string' && ended.ok && (ended.answer as Answers['delete']).deleted === 0;
    if (isGone && reason !== undefined) throw evicted(id, reason);
  }

  #key(): string {
    return `${this.#plain.prefix}${this.#random.below(KEYS)}`;
  }

  #newId(): string {
    return `${this.#evicting.prefix}${this.#ids++}`;
  }

  #value(): string {
    return 'v'.repeat(this.#random.pick([1, 100, 400]));
  }

  #client(): WorkloadClient {
    return new WorkloadClient(this.#world, this.#machines, 300);
  }

  #connect(): ReconnectingClient {
    return new ReconnectingClient(this.#world, simulatedTarget(this.#world, this.#machines, this.#random));
  }
}

function evicted(id: string, reason: string): Violation {
  return new Violation('protected sessions stay', `${id} ${reason}, and is gone`);
}

/** Checks that usage has not grown beyond the quota's bound. Usage that was already above it may stay there. */
function checkBounds(before: QuotaInfo, quota: QuotaInfo): void {
  for (const [measure, max] of [
    ['sessions', quota.sessionsMax],
    ['sizeBytes', quota.sizeBytesMax],
  ] as const) {
    if (max === null) continue;
    const bound = quota.evictAfterMs === null ? max : max + 2 * Math.ceil(max / 10);
    if (quota[measure] <= Math.max(bound, before[measure])) continue;
    throw new Violation('quota limits', `${measure} grew from ${before[measure]} in ${JSON.stringify(quota)}`);
  }
}
