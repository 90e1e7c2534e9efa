import type { Client as NativeClient, WatchEvent } from '@holdfast/client';
import { isRequestError, isRetryable, type ListItem, parseCursor } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import { beginWindow } from '../mix/caller.ts';
import { show } from '../model/compare.ts';
import { checkEvents, checkListing, type Window } from '../model/replies.ts';
import { ReconnectingClient } from '../redis/reconnecting-client.ts';
import { type RedisTarget, simulatedTarget } from '../redis/simulated-target.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { ClientProcess, outcomeOf } from './native-client.ts';
import type { Scenario } from './scenario.ts';

const PREFIX = 'iterated:';
const USER = 'iris';
const KEYS = 12;
const MOVING_PREFIX = 'moving:';
const MOVING_USER = 'moe';
const MOVES_MAX = 30;
/** The deadline for watches to catch up, counted after the faults have ended. */
const DELIVERY_MS = 20_000;
const INVARIANT = 'iterations omit nothing';

/** Tests watches, scans and bulk deletions, which span many requests and so interleave with faults and writes. */
export class Iterators implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #target: RedisTarget;
  readonly #watches = new Set<ReturnType<NativeClient['watch']>>();
  #isOver = false;
  #rounds = 0;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#target = simulatedTarget(world, machines, random);
  }

  async run(): Promise<void> {
    const repeat = async (step: (client: NativeClient) => Promise<unknown>): Promise<void> => {
      const process = new ClientProcess(this.#world, this.#machines);
      for (; !this.#isOver; await this.#target.pause()) await outcomeOf(step(process.client));
      process.close();
    };
    // If the seed lowers a node's limit on waiting watches, open only short ones. Others would lock out all the rest.
    const hasWatches = !('replica.waitingWatchesMax' in this.#world.profile.thresholds);
    // Watches last until the final checks. A violation fails the run as an unhandled rejection.
    for (const filter of [{}, this.#random.pick([{ prefix: PREFIX }, { user: USER }, { user: 'ann' }])])
      void repeat((client) => (hasWatches ? this.#watch(client, filter) : this.#waitBriefly(client)));
    await Promise.all([
      repeat((client) => Promise.all(Array.from({ length: KEYS / 2 }, () => outcomeOf(this.#store(client))))),
      repeat((client) => (this.#random.chance(0.6) ? this.#list(client) : this.#delete(client))),
      repeat(() => this.#scan()),
      repeat((client) => this.#deleteMoving(client)),
    ]);
  }

  /** Waits for events of a prefix that nobody writes. */
  async #waitBriefly(client: NativeClient): Promise<void> {
    const watch = { type: 'watch', filter: { prefix: `${PREFIX}never:` }, waitMs: 100 } as const;
    const { next } = await client.execute<'watch'>({ ...watch, from: null });
    await client.execute<'watch'>({ ...watch, from: next });
  }

  stop(): void {
    this.#isOver = true;
    // End the watches if the workload is stopped during the faults, which means that a quorum loss destroyed data.
    if (!this.#world.hasHealed) for (const watch of this.#watches) void watch.return();
  }

  async readAll(): Promise<void> {
    const { revision = 0 } = this.#world.model.events.at(-1) ?? {};
    const untilMs = this.#target.nowMs() + DELIVERY_MS;
    for (const watch of this.#watches) {
      while (this.#watches.has(watch) && parseCursor(watch.position ?? '').revision <= revision) {
        if (this.#target.nowMs() > untilMs)
          throw new Violation('events match changes', `a watch stays at ${watch.position}, before ${revision}`);
        await this.#target.sleep(100);
      }
      await watch.return();
    }
  }

  #store(client: NativeClient): Promise<unknown> {
    return client.store(`${PREFIX}${this.#random.below(KEYS)}`, { at: this.#target.nowMs() }, { user: USER });
  }

  /** Consumes a watch, sometimes slowly, and sometimes reopens it from the cursor of the last event. */
  async #watch(client: NativeClient, filter: { prefix?: string; user?: string }): Promise<void> {
    const { model, counts } = this.#world;
    let watch = client.watch(filter);
    const from = { revision: await watch.begin(), order: 0 };
    if (this.#isOver) return;
    const events: WatchEvent<unknown>[] = [];
    let [cursor, isResumed] = [watch.position, false];
    this.#watches.add(watch);
    try {
      for (let item = await watch.next(); !item.done; item = await watch.next()) {
        events.push(item.value);
        [cursor, isResumed] = [item.value.next, false];
        if (this.#random.chance(0.03) && !this.#isOver) await this.#target.pause();
        if (this.#random.chance(0.97) || this.#isOver) continue;
        this.#watches.delete(watch);
        [watch, isResumed] = [client.watch({ ...filter, from: cursor }), true];
        this.#watches.add(watch);
      }
    } catch (error) {
      // A reopened watch may throw a retryable error, because watches retry only after their first response.
      if (!isRequestError(error) || (error.code !== 'COMPACTED' && !(isResumed && isRetryable(error.failure))))
        throw new Violation('events match changes', `a watch ends with ${error}`);
    }
    this.#watches.delete(watch);
    counts.watchedEvents += events.length;
    checkEvents(model, { from, filter }, { events, next: parseCursor(watch.position ?? cursor ?? '') });
  }

  async #list(client: NativeClient): Promise<void> {
    const filter = this.#random.pick([{ prefix: PREFIX }, { user: USER }]);
    const endWindow = beginWindow(this.#world);
    const items: ListItem[] = [];
    for await (const item of client.listAll(filter, { pageSize: 2 })) {
      items.push(item);
      if (this.#random.chance(0.1)) await this.#target.pause();
    }
    checkListing(this.#world.model, filter, items, endWindow());
  }

  /** Deletes sessions in bulk, and checks that none survives, although another client keeps updating them. */
  async #delete(client: NativeClient): Promise<void> {
    const filter = this.#random.pick([
      { prefix: PREFIX },
      { prefix: PREFIX },
      { user: USER },
      { user: USER, prefix: PREFIX },
      null,
    ]);
    const endWindow = beginWindow(this.#world);
    await (filter === null ? client.deleteByUser(USER) : client.deleteMatching(filter));
    this.#checkNoneOmitted(`a deletion of ${show(filter ?? USER)}`, [], endWindow());
  }

  /** Deletes sessions in bulk while some of them get new IDs, and checks that none survives under any ID. */
  async #deleteMoving(client: NativeClient): Promise<void> {
    const { model } = this.#world;
    const round = this.#rounds++;
    const [prefix, user] = [`${MOVING_PREFIX}${round}:`, `${MOVING_USER}${round}`];
    const ids = Array.from({ length: KEYS }, (_, at) => `${prefix}${at}`);
    await Promise.all(ids.map((id) => client.store(id, 1, { user })));
    const spared = ids.slice(0, this.#random.pick([0, KEYS / 2]));
    let isDeleting = true;
    const move = async (first: string): Promise<void> => {
      for (let [id, step] = [first, 0]; isDeleting && step < MOVES_MAX; step += 1) {
        const next = `${first}.${step}`;
        if ((await client.regenerate(id, next)) === undefined) return;
        id = next;
      }
    };
    const moves = ids.slice(-this.#random.pick([1, 3])).map((id) => outcomeOf(move(id)));
    const filter = this.#random.pick([{ prefix }, { prefix, createdAfter: 0 }, { user }]);
    try {
      await client.deleteMatching(filter, spared.length === 0 ? {} : { except: (id) => spared.includes(id) });
      const state = model.history.at();
      // A session that a restore has brought back has no event.
      const survivor = model.events.findLast(
        ({ id, revision }) => id.startsWith(prefix) && !spared.includes(id) && state.get(id)?.revision === revision,
      )?.id;
      if (survivor !== undefined) throw new Violation(INVARIANT, `a deletion of ${show(filter)} omits ${survivor}`);
    } finally {
      isDeleting = false;
      await Promise.all(moves);
    }
    if (spared.length > 0) await client.delete(spared);
  }

  /** Checks that KEYS or SCAN omits no key, even if the cursor moves to another node or proxy. */
  async #scan(): Promise<void> {
    const endWindow = beginWindow(this.#world);
    const found: unknown[] = [];
    const isKeys = this.#random.chance(0.2);
    const count = String(1 + ([...this.#world.model.history.at().ids()].length >> 2));
    let redis = new ReconnectingClient(this.#world, this.#target);
    for (let cursor: string | undefined; cursor !== '0';) {
      if (this.#isOver) return;
      if (this.#random.chance(0.2)) redis = new ReconnectingClient(this.#world, this.#target);
      const outcome = await redis.send(
        isKeys ? ['KEYS', `${PREFIX}*`] : ['SCAN', cursor ?? '0', 'MATCH', `${PREFIX}*`, 'COUNT', count],
      );
      if (typeof outcome !== 'string' && Array.isArray(outcome.reply)) {
        cursor = isKeys ? '0' : String(outcome.reply[0]);
        found.push(...outcome.reply.flat());
        if (this.#random.chance(0.8)) continue;
      }
      if (cursor !== '0') await this.#target.pause();
    }
    this.#checkNoneOmitted(isKeys ? 'KEYS' : 'SCAN', found, endWindow());
  }

  /** Checks that `found` includes every session under `PREFIX` that existed throughout the call. */
  #checkNoneOmitted(call: string, found: readonly unknown[], { from, to }: Window): void {
    const { model, counts } = this.#world;
    const [before, after] = [model.history.at(from), model.history.at(to)];
    counts.iterations += 1;
    for (const id of before.ids()) {
      const created = id.startsWith(PREFIX) ? before.get(id)?.createdRevision : undefined;
      if (created !== undefined && created === after.get(id)?.createdRevision && !found.includes(id))
        throw new Violation(INVARIANT, `${call} omits ${id}`);
    }
  }
}
