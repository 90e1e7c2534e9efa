import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Position } from '../model/history.ts';
import { chooseMachine } from '../workload/native-client.ts';
import type { Scenario } from '../workload/scenario.ts';
import { WorkloadClient } from '../workload/workload-client.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ReconnectingClient } from './reconnecting-client.ts';
import type { Resp, RespClient } from './resp-client.ts';
import { connectRedis } from './simulated-socket.ts';
import { type RedisTarget, simulatedTarget } from './simulated-target.ts';
import { logIn, tenantPrefixes } from './tenants.ts';

const SUBSCRIBERS = 4;
const WRITERS = 2;
const KEYSPACE = '__keyspace@0__:';
/** The deadline for notifications, counted after the faults have ended. */
const NOTIFIED_WITHIN_MS = 20_000;
/**
 * How long proxies are cut off: enough for their polls of the nodes to time out, but by default not for cached
 * authentications to expire.
 */
const OUTAGE_MS = 8_000;
const INVARIANT = 'notifications match changes';

interface Subscription {
  readonly client: RespClient;
  readonly who: string;
  readonly prefixes: readonly string[];
  /** The state when the subscription was confirmed. */
  position?: Position;
  /** The number of changes in the log when the subscription was confirmed. All later changes must be notified. */
  from?: number;
  /** The notifications received, such as `del key`. */
  readonly notices: string[];
  /** The keys whose expiry was notified. */
  readonly expired: Set<string>;
}

/**
 * Clients subscribe to keyspace notifications. While its connection lasts, each must hear of every change once, in the
 * order of the log. A restore has no notifications, so it must end the connection.
 */
export class NotificationWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #target: RedisTarget;
  readonly #subscriptions: Subscription[] = [];
  readonly #prefixes: readonly string[];
  /** The keys that had expired when the workload ended. */
  #expired = new Set<string>();
  #count = 0;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
    this.#prefixes = tenantPrefixes.notifications.map((prefix) => `${prefix}${Math.floor(world.scheduler.nowMs)}:`);
  }

  async run(): Promise<void> {
    await Promise.all([
      ...Array.from({ length: SUBSCRIBERS }, () => this.#runSubscriber()),
      ...Array.from({ length: WRITERS }, () => this.#runWriter()),
    ]);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const { model, profile } = this.#world;
    if (profile.faults.has('proxy-partition')) await this.#cutOffProxies();
    const state = model.history.at();
    const deleted = new Set(model.events.flatMap(({ type, id }) => (type === 'delete' ? id : [])));
    this.#expired = new Set(model.events.flatMap(({ id }) => (!deleted.has(id) && !state.get(id) ? id : [])));
    // Unless the sweep is off, the events must come without a request.
    if (profile.cleanupIntervalMs === 0) {
      const admin = new WorkloadClient(this.#world, this.#machines, 1);
      while ((await admin.query({ type: 'cleanup' })) === undefined) await this.#target.sleep(100);
      admin.close();
    }
    const untilMs = this.#target.nowMs() + NOTIFIED_WITHIN_MS;
    for (const subscription of this.#subscriptions) {
      for (let missing = this.#check(subscription); missing !== undefined; missing = this.#check(subscription)) {
        if (this.#target.nowMs() > untilMs)
          throw new Violation(INVARIANT, `a subscriber at ${subscription.who} never hears of ${missing}`);
        await this.#target.sleep(100);
      }
      subscription.client.end();
    }
  }

  /** Changes a key during a long outage of all proxies. Random partitions seldom last until a proxy stops retrying. */
  async #cutOffProxies(): Promise<void> {
    const { network, proxies } = this.#world;
    for (const proxy of proxies.honest) {
      const state = this.#random.pick(['stalled', 'broken'] as const);
      for (const { name } of this.#machines) network.setLink(name, proxy.name, state);
    }
    const client = connectRedis(chooseMachine(this.#machines, this.#random));
    for (const prefix of this.#prefixes) await client.send('SET', `${prefix}outage`, 'ann');
    await this.#target.sleep(OUTAGE_MS);
    network.heal();
  }

  async #runSubscriber(): Promise<void> {
    const leaveChance = this.#random.pick([0, 0, 0.3]);
    for (let client: RespClient | undefined; !this.#isOver; await this.#target.pause()) {
      if (this.#random.chance(leaveChance)) client?.end();
      if (client?.isOpen) continue;
      const server = this.#world.proxies.route(chooseMachine(this.#machines, this.#random));
      client = connectRedis(server);
      const scope = this.#random.pick([...this.#prefixes, '']);
      const prefixes = scope === '' ? this.#prefixes : [scope];
      const subscription: Subscription = { client, who: server.who, prefixes, notices: [], expired: new Set() };
      client.onPush = (push) => this.#onPush(subscription, push);
      if ((await logIn(this.#world, client, scope, this.#random)) && Array.isArray(await client.send('HELLO', '3'))) {
        this.#subscriptions.push(subscription);
        client.subscribe('PSUBSCRIBE', ...prefixes.map((prefix) => `${KEYSPACE}${prefix}*`));
      } else client.end();
    }
  }

  /** Each key is stored and deleted once at most, so no two changes look alike. */
  async #runWriter(): Promise<void> {
    const random = this.#random;
    const redis = new ReconnectingClient(this.#world, this.#target);
    for (; !this.#isOver; await this.#target.pause()) {
      const key = `${random.pick(this.#prefixes)}${this.#count++}`;
      await redis.send(
        random.pick([
          ['SET', key, 'ann'],
          ['SET', key, 'ann', 'PX', '100'],
          ['HSET', key, 'user', 'ann'],
          ['RPUSH', key, 'ann'],
        ]),
      );
      if (random.chance(0.5))
        await redis.send(
          random.pick([
            ['DEL', key],
            ['UNLINK', key],
            ['PEXPIRE', key, '-1'],
          ]),
        );
      if (random.chance(0.2)) await redis.send(['PUBSUB', 'NUMPAT']);
    }
  }

  #onPush(subscription: Subscription, [kind, , channel, event]: readonly Resp[]): void {
    const { model, counts } = this.#world;
    if (kind === 'psubscribe') {
      subscription.from ??= model.events.length;
      subscription.position ??= model.history.position;
    }
    if (kind !== 'pmessage') return;
    counts.notifications += 1;
    const { expired, notices, who } = subscription;
    const key = String(channel).slice(KEYSPACE.length);
    if (event !== 'expired') {
      if (event !== 'del' || this.#checksDeletions) notices.push(`${event} ${key}`);
    } else if (expired.size === expired.add(key).size)
      this.#world.fail(
        new Violation('messages are delivered at most once', `${who} reports twice that ${key} expired`),
      );
  }

  /** The `restores` workload flushes, which deletes keys with or without a notification. */
  get #checksDeletions(): boolean {
    return this.#world.profile.workload !== 'restores';
  }

  /** Checks a subscriber's notifications, and returns the next one that is still missing. @throws {Violation} */
  #check({
    client,
    who,
    prefixes,
    from = 1 / 0,
    position = 1 / 0,
    notices,
    expired,
  }: Subscription): string | undefined {
    const { events, oracle } = this.#world.model;
    const isWanted = (id: string): boolean => prefixes.some((prefix) => id.startsWith(prefix));
    const changes = events.flatMap(({ type, id }, at) =>
      isWanted(id) && (type !== 'delete' || this.#checksDeletions)
        ? { notice: `${type === 'delete' ? 'del' : 'set'} ${id}`, isOwed: at >= from }
        : [],
    );
    // A subscriber may also be notified of changes from before its confirmation.
    let next = changes.findIndex(({ notice, isOwed }) => isOwed || notice === notices[0]);
    for (const notice of notices) {
      const expected = changes[next++]?.notice;
      if (notice !== expected)
        throw new Violation(INVARIANT, `a subscriber at ${who} hears of ${notice}; expected ${expected}`);
    }
    if (!client.isOpen) return undefined;
    if (from === 1 / 0) return 'its subscription';
    const restore = [...oracle.restores.values()].find(
      ({ start, outcome }) => start > position && outcome?.restored.size,
    );
    if (restore !== undefined) return restore.id;
    const unreported = events.slice(from).find(({ id }) => isWanted(id) && this.#expired.has(id) && !expired.has(id));
    return changes.slice(next).find(({ isOwed }) => isOwed)?.notice ?? (unreported && `expired ${unreported.id}`);
  }
}
