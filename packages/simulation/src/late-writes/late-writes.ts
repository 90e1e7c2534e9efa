import { Requester, rootPrincipal, Sender } from '@holdfast/frontend';
import { QUICK_WRITE_BYTES_MAX, timeouts } from '@holdfast/protocol';
import type { Incarnation } from '../cluster/incarnation.ts';
import type { Machine } from '../cluster/machine.ts';
import { WALL_START_MS } from '../cluster/machine-clock.ts';
import type { FaultKind } from '../faults/kinds.ts';
import { Violation } from '../invariants/violation.ts';
import { ProxyMachine } from '../proxies/proxy-machine.ts';
import { isProxy, type ProxyServer } from '../proxies/proxy-routes.ts';
import type { Resp, RespClient } from '../redis/resp-client.ts';
import { connectRedis, type RedisServer } from '../redis/simulated-socket.ts';
import { ownerOf, tenantPrefixes } from '../redis/tenants.ts';
import { ClientProcess } from '../workload/native-client.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import { abandonNatively } from './native-logouts.ts';
import { Overwrites } from './overwrites.ts';

/**
 * The longest allowed time from a client's disconnect until its pending write enters the log: the manual's 6 s, plus
 * margins for an undetected process pause and for clock error.
 */
const BOUND_MS = 6_000 + 400 + 1_000;
/** The shortest client timeout for which the manual promises that no logout is undone. */
const TIMEOUT_MS = 1_000;
const LONG_TIMEOUT_MS = 30_000;
/** The fraction of node pauses that last longer than `BOUND_MS`. */
const LONG_FREEZE_SHARE = 0.2;
const proxyDelays: readonly FaultKind[] = ['proxy-partition', 'proxy-pause', 'lost-reply'];

type Server = Machine | ProxyServer;

interface Sent {
  readonly acknowledged: Promise<unknown>;
  close(): void;
}

/**
 * Redis and HTTP clients save one session each while nodes pause, and close their connections if that takes too long.
 *
 * In most rounds, nodes pause for 0.5 to 5 s. The clients then fail over, save again and log out, and the session must
 * not return. In the other rounds, nodes pause for longer than `BOUND_MS`, and clients time out without retrying. A
 * session's creation time then shows when its write entered the log.
 *
 * Some clients use a proxy. In some rounds a proxy pauses instead, or loses its nodes and gets them back one by one.
 */
export class LateWrites implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #closedAtMs = new Map<string, number>();
  /** What each client that has logged out did, for the report. */
  readonly #loggedOut = new Map<string, string>();
  /** The sessions whose save was in one of the manual's remaining races, and so may return. */
  readonly #racing = new Set<string>();
  #isProxyCut = false;
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
  }

  async run(): Promise<void> {
    const { proxies } = this.#world;
    const rounds = [
      () => this.#freeze(),
      () => this.#freeze(),
      () => this.#cutProxy(),
      () => this.#cutProxy(),
      () => this.#freezeProxy(),
    ];
    const overwrites = new Overwrites(this.#world, this.#machines, this.#random);
    do {
      const hasProxies = proxies.machines.length > 0;
      await abandonNatively(this.#world, this.#machines, this.#random);
      if (hasProxies && this.#random.chance(0.5)) await this.#startBehindSocket();
      if (hasProxies && this.#random.chance(0.5)) await this.#pauseWhileSending();
      if (hasProxies) await overwrites.round();
      await (hasProxies ? this.#random.pick(rounds)() : this.#freeze());
    } while (!this.#isOver);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const { profile, isTimeInDoubt, scheduler } = this.#world;
    if (isTimeInDoubt || profile.faults.has('clock-drift')) return;
    const client = new ClientProcess(this.#world, this.#machines);
    const createdAtMs = async (id: string): Promise<number | undefined> => {
      const read = () => client.call({ type: 'meta', id, stale: false }, 5_000);
      let outcome = await read();
      while (!outcome.ok && outcome.failure.code !== 'NOT_FOUND') outcome = await scheduler.sleep(100).then(read);
      return outcome.ok ? Math.round(outcome.answer.createdAt - WALL_START_MS) : undefined;
    };
    for (const [id, history] of this.#loggedOut) {
      const atMs = await createdAtMs(id);
      if (atMs !== undefined && !this.#racing.has(id))
        throw new Violation('no late write', `${id} returned at ${atMs} ms after: ${history}`);
    }
    // Check that no abandoned write was logged too late. Clock jumps distort creation times, so skip runs with them.
    for (const [id, closedAtMs] of profile.faults.has('clock-jump') ? [] : this.#closedAtMs) {
      const lateMs = ((await createdAtMs(id)) ?? 0) - closedAtMs;
      if (lateMs > BOUND_MS)
        throw new Violation('no late write', `${id} was proposed ${Math.round(lateMs)} ms after its connection closed`);
    }
    client.close();
  }

  /** Sends writes just before and after pausing some nodes, so that they get stuck at every stage before the log. */
  async #freeze(): Promise<void> {
    const { scheduler, network, triggers, proxies } = this.#world;
    const random = this.#random;
    const running = this.#machines.filter(({ node }) => node !== undefined);
    if (running.length === 0) return scheduler.sleep(1_000);
    const target = random.pick(running);
    const leader = running.find(({ node }) => node?.replica.raft.isLeader) ?? target;
    const isLong = random.chance(LONG_FREEZE_SHARE);
    const writes: Promise<void>[] = [];
    const write = async (count: number, pauseMsMax: number): Promise<void> => {
      for (let left = count; left > 0; left -= 1) {
        const server = proxies.route(target);
        writes.push(isLong ? this.#saveAndLeave(server) : this.#saveAndLogOut(server));
        await scheduler.sleep(random.between(0, pauseMsMax));
      }
    };
    // A node that does not hear the leader forwards its requests to a peer.
    const isCutOff = leader !== target && random.chance(isLong ? 0.5 : 0.2);
    if (isCutOff) network.setLink(leader.name, target.name, 'lossy');
    await write(isCutOff ? 12 : 1, 500);
    // Time the pause so that a forwarded request is first in the peer's socket. After resuming, the peer may read only
    // one frame before it drops its connections.
    const isForwarded = isCutOff && new Promise((resolve) => triggers.wait('forward', 50, resolve));
    await Promise.all([isCutOff ? write(1, 0) : write(4, 1), isForwarded]);
    const some = running.filter((other) => random.chance(isCutOff && other !== target ? 0.8 : 0.5));
    // Short pauses mostly hit only one node. A quorum must keep running for the logout to commit before the stuck
    // write.
    const frozen = (isLong || random.chance(0.2) ? some : [random.pick([target, target, leader])]).map(
      ({ incarnation }) => incarnation,
    );
    const pauseMs = isLong ? BOUND_MS + random.between(3_000, 5_000) : this.#shortPauseMs();
    for (const incarnation of frozen) incarnation?.pause();
    const resumed = scheduler.sleep(pauseMs).then(() => {
      for (const incarnation of frozen) incarnation?.resume();
    });
    await write(6, isLong ? 200 : pauseMs / 3);
    if (isCutOff) network.setLink(leader.name, target.name, 'open');
    await resumed;
    await Promise.all([...writes, scheduler.sleep(isLong ? 2_000 : 500)]);
  }

  /** Most pauses end soon after the clients have failed over, because a short pause is the hardest for a node to detect. */
  #shortPauseMs(): number {
    const random = this.#random;
    return random.chance(0.6) ? random.between(TIMEOUT_MS, 2 * TIMEOUT_MS) : 500 + 4_500 * random.next() ** 2;
  }

  /** Pauses a proxy, so that writes wait in its sockets ahead of their clients' disconnects. */
  async #freezeProxy(): Promise<void> {
    const { scheduler, proxies } = this.#world;
    const proxy = this.#random.pick(proxies.honest);
    const { incarnation } = proxy;
    const pauseMs = this.#shortPauseMs();
    incarnation?.pause();
    const writes = Array.from({ length: 4 }, () =>
      scheduler.sleep(this.#random.between(0, pauseMs / 2)).then(() => this.#saveAndLogOut(proxy)),
    );
    await scheduler.sleep(pauseMs);
    incarnation?.resume();
    await Promise.all([...writes, scheduler.sleep(500)]);
  }

  /**
   * Starts a proxy whose listen queue holds a write from a client that has disconnected. The write must be dropped,
   * because the client may have logged out elsewhere.
   */
  async #startBehindSocket(): Promise<void> {
    const proxy = this.#newProxy('restarted');
    proxy.start(() => {
      const id = this.#newId();
      queueMicrotask(this.#sendRedis(proxy, id, 'save').close);
      this.#loggedOut.set(id, 'a save that waited for a proxy to start');
    });
    await this.#world.scheduler.sleep(500);
    await proxy.stop();
  }

  /**
   * Pauses a proxy between its last check of a write and the system call that sends it. A simulated process pauses only
   * between turns, so its links hold the write back for as long.
   */
  async #pauseWhileSending(): Promise<void> {
    const { scheduler, network } = this.#world;
    const proxy = this.#newProxy('paused');
    proxy.start();
    await scheduler.sleep(50);
    const id = this.#newId();
    if (!(await this.#attempt(proxy, id, 'logout', TIMEOUT_MS))) return proxy.crash(false);
    // The proxy must be idle. The timer of an earlier write would confirm the save before the pause, as having left in time.
    await scheduler.sleep(500);
    const links = this.#machines.map(({ name }) => network.link(proxy.name, name));
    const lagMs = this.#random.between(TIMEOUT_MS, 1.5 * TIMEOUT_MS);
    for (const link of links) link.lagMs = () => lagMs;
    scheduler.after(this.#random.between(0, 4), () => proxy.incarnation?.pause());
    scheduler.after(lagMs + 5, () => proxy.incarnation?.resume());
    await this.#attempt(proxy, id, 'save', TIMEOUT_MS);
    await scheduler.sleep(2 * lagMs);
    // The end of the fault phase heals all links, and lets the write arrive in time.
    if (links.every((link) => link.lagMs !== undefined))
      this.#loggedOut.set(id, `a save whose proxy was paused for ${lagMs} ms`);
    for (const link of links) link.lagMs = undefined;
    proxy.crash(false);
  }

  /** A proxy that only this scenario uses, and that no fault reaches. */
  #newProxy(name: string): ProxyMachine {
    const nodes = this.#machines.map(({ hostAddress }) => hostAddress);
    return new ProxyMachine(this.#world, name, nodes);
  }

  /** Stalls a proxy's links, so that its writes to one node arrive after its later writes to another. */
  async #cutProxy(): Promise<void> {
    const { scheduler, network, proxies, counts } = this.#world;
    const random = this.#random;
    const proxy = random.pick(proxies.honest);
    counts.proxyPartitions += 1;
    this.#isProxyCut = true;
    const cuts = this.#machines.map(async ({ name }) => {
      network.setLink(proxy.name, name, 'stalled');
      await scheduler.sleep(random.between(500, 4_000));
      network.setLink(proxy.name, name, 'open');
    });
    const writes = Array.from({ length: 4 }, async (_, at) => {
      await scheduler.sleep(random.between(0, 100 * at));
      await this.#saveAndLogOut(proxy);
    });
    await Promise.all([...cuts, ...writes]);
    await scheduler.sleep(500);
    this.#isProxyCut = false;
  }

  async #saveAndLeave(machine: Server): Promise<void> {
    const id = this.#newId();
    const isDone = await this.#attempt(machine, id, 'save', this.#random.between(300, 1_500));
    if (!isDone && !this.#mayDelay(machine)) this.#closedAtMs.set(id, this.#world.scheduler.nowMs);
  }

  async #saveAndLogOut(first: Server): Promise<void> {
    const { scheduler } = this.#world;
    const id = this.#newId();
    const steps: string[] = [];
    let machine = first;
    /**
     * The proxy processes through which the client sent a save that it then abandoned. Only the process that relayed a
     * save can stop it from undoing the logout. If one of these processes has died, the logout is not checked.
     */
    const fencers: (Incarnation | undefined)[] = [];
    for (const action of ['save', 'logout'] as const) {
      for (let isDone = false; !isDone;) {
        if (this.#isOver) return;
        const sentAtMs = Math.round(scheduler.nowMs);
        const { incarnation } = machine;
        isDone = await this.#attempt(machine, id, action, TIMEOUT_MS);
        if (!isDone && action === 'save' && isProxy(machine)) fencers.push(incarnation);
        steps.push(
          `${action} at ${machine.name} ${sentAtMs}-${Math.round(scheduler.nowMs)} ms${isDone ? '' : ' failed'}`,
        );
        if (isDone) break;
        machine = this.#next(machine);
        // Back off after a fast failure, because a node that is down refuses at once.
        await scheduler.sleep(scheduler.nowMs - sentAtMs < TIMEOUT_MS / 2 ? 50 : 0);
      }
    }
    if (fencers.every((incarnation) => incarnation?.isAlive !== false)) this.#loggedOut.set(id, steps.join(', '));
  }

  /** A node's client fails over to the next node. A proxy's client reconnects to the same proxy or another. */
  #next(server: Server): Server {
    const machines = this.#machines;
    if (!isProxy(server)) return machines[(machines.indexOf(server) + 1) % machines.length] ?? server;
    return this.#mayDelay(server) ? server : this.#random.pick(this.#world.proxies.honest);
  }

  /**
   * Whether this proxy may be unable to cancel a write in time. A save that it has already sent could then undo
   * a logout that went through another proxy.
   */
  #mayDelay(server: Server): boolean {
    const { faults } = this.#world.profile;
    return isProxy(server) && (this.#isProxyCut || proxyDelays.some((kind) => faults.has(kind)));
  }

  #newId(): string {
    return `${this.#random.pick(tenantPrefixes['late-writes'])}${this.#world.scheduler.nowMs}:${this.#random.below(1_000_000)}`;
  }

  /** Resolves to whether the write was acknowledged in time. */
  async #attempt(machine: Server, id: string, action: 'save' | 'logout', timeoutMs: number): Promise<boolean> {
    const isRedis = isProxy(machine) || this.#random.chance(0.6);
    const sent = isRedis ? this.#sendRedis(machine, id, action) : this.#sendHttp(machine, id, action);
    const isAcknowledged = await Promise.race([sent.acknowledged, this.#world.scheduler.sleep(timeoutMs)]);
    sent.close();
    return isAcknowledged === true;
  }

  /**
   * Sends a random form of the write, because a plain SET is proposed directly, while the leader must first evaluate
   * the other saves.
   */
  #sendRedis(machine: RedisServer, id: string, action: 'save' | 'logout'): Sent {
    const redis = connectRedis(machine);
    const token = ownerOf(this.#world, id);
    const authReply = token === undefined ? undefined : redis.send('AUTH', token);
    if (authReply !== undefined && action === 'save') this.#noteRace(id, redis, authReply);
    const set = ['SET', id, 'ann'];
    const saves = [
      [set],
      [set],
      [['HSET', id, 'user', 'ann']],
      [['MSET', id, 'ann']],
      [['EVAL', 'return redis.call(unpack(ARGV))', '0', ...set]],
      [['MULTI'], set, ['EXEC']],
    ];
    const logouts = [[['DEL', id]], [['UNLINK', id]], [['PEXPIRE', id, '-1']]];
    const commands = this.#random.pick(action === 'save' ? saves : logouts);
    const reply = Promise.all(commands.map((command) => redis.send(...command))).then((replies) =>
      replies.flat().at(-1),
    );
    // WRONGTYPE counts as success: an earlier attempt has created the key with another type.
    const isDone = (value: Resp): boolean =>
      value instanceof Error ? value.message.startsWith('WRONGTYPE') : value !== undefined;
    return { acknowledged: reply.then(isDone), close: redis.end };
  }

  /**
   * A slow AUTH is progress on a pipeline, after which the client's close looks prompt. The save behind it is then
   * proposed again if a leader has dropped it, as one does whose queue has a lowered limit.
   */
  #noteRace(id: string, redis: RespClient, authReply: Promise<Resp>): void {
    const { scheduler, profile } = this.#world;
    if (!('replica.heldBytesMax' in profile.thresholds)) return;
    const slowAfterMs = scheduler.nowMs + TIMEOUT_MS - timeouts.gaveUpMs;
    void authReply.then((reply) => {
      if (reply === 'OK' && scheduler.nowMs > slowAfterMs && !redis.hasEnded) this.#racing.add(id);
    });
  }

  /**
   * Submits a write as the HTTP listener does. A large one may share its log entry with a write whose client stays
   * connected.
   */
  #sendHttp({ incarnation, node }: Machine, id: string, action: 'save' | 'logout'): Sent {
    let onClose = (): void => {};
    const isLarge = this.#random.chance(0.3);
    const data = 'x'.repeat(isLarge ? QUICK_WRITE_BYTES_MAX + 1 : 1);
    const acknowledged = new Promise((resolve) => {
      incarnation?.enter(() => {
        if (node === undefined) return;
        const { requests } = node;
        const principal = rootPrincipal('http');
        const { clock, pauses } = requests;
        const sender = new Sender(pauses, clock.monotonicMs());
        onClose = () => sender.onClose(clock.monotonicMs(), false);
        const requester = new Requester(requests, principal, LONG_TIMEOUT_MS, sender);
        const written: Promise<unknown> = action === 'save' ? requester.store(id, data) : requester.delete(id);
        written.then(() => resolve(true), resolve);
        if (isLarge) new Requester(requests, principal, LONG_TIMEOUT_MS).store('late:patient', data).catch(() => {});
      });
    });
    return { acknowledged, close: () => void incarnation?.after(0.1, () => onClose()) };
  }
}
