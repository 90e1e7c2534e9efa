import { Requester, rootPrincipal } from '@holdfast/frontend';
import { quickWriteBytesMax } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { WALL_START_MS } from '../cluster/machine-clock.ts';
import { Violation } from '../invariants/violation.ts';
import { connectRedis } from '../redis/simulated-socket.ts';
import { ClientProcess } from '../workload/native-client.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

/** The guarantee of six seconds, a pause that is too short to be detected, and the error of log time. */
const BOUND_MS = 6_000 + 2_000 + 1_000;
const LONG_TIMEOUT_MS = 30_000;

/** A write in progress. */
interface Sent {
  readonly answered: Promise<unknown>;
  close(): void;
}

/**
 * Redis and HTTP clients create one session each, and close their connections if that takes too long. Meanwhile nodes freeze
 * for longer than the bound on late writes. A session's creation time shows when its write entered the log.
 */
export class LateWrites implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #closedAtMs = new Map<string, number>();
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
  }

  async run(): Promise<void> {
    do await this.#freeze();
    while (!this.#isOver);
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const { profile, isTimeInDoubt, scheduler } = this.#world;
    if (isTimeInDoubt || profile.faults.has('clock-jump') || profile.faults.has('clock-drift')) return;
    const client = new ClientProcess(this.#world, this.#machines);
    for (const [id, closedAtMs] of this.#closedAtMs) {
      const read = () => client.call({ type: 'meta', id, stale: false }, 5_000);
      let outcome = await read();
      while (!outcome.ok && outcome.failure.code !== 'NOT_FOUND') outcome = await scheduler.sleep(100).then(read);
      const lateMs = outcome.ok ? outcome.answer.createdAt - WALL_START_MS - closedAtMs : 0;
      if (lateMs > BOUND_MS)
        throw new Violation('no late write', `${id} was proposed ${Math.round(lateMs)} ms after its connection closed`);
    }
    client.close();
  }

  /** Writes go to one node just before and after some nodes freeze, so that they wait at every step of their way. */
  async #freeze(): Promise<void> {
    const { scheduler, network, triggers } = this.#world;
    const random = this.#random;
    const running = this.#machines.filter(({ node }) => node !== undefined);
    if (running.length === 0) return scheduler.sleep(1_000);
    const target = random.pick(running);
    const leader = running.find(({ node }) => node?.replica.raft.isLeader) ?? target;
    const writes: Promise<void>[] = [];
    const write = async (count: number, pauseMsMax: number): Promise<void> => {
      for (let left = count; left > 0; left -= 1) {
        writes.push(this.#write(target));
        await scheduler.sleep(random.between(0, pauseMsMax));
      }
    };
    // A node that does not hear the leader forwards its requests to a peer.
    const isCutOff = leader !== target && random.chance(0.4);
    if (isCutOff) network.setLink(leader.name, target.name, 'lossy');
    await write(isCutOff ? 12 : 1, 500);
    // A peer that resumes soon drops its connections, so only the first frame that has waited is sure to be read.
    const isForwarded = isCutOff && new Promise((resolve) => triggers.wait('forward', 50, resolve));
    await Promise.all([isCutOff ? write(1, 0) : write(4, 1), isForwarded]);
    const frozen = running
      .filter((other) => random.chance(isCutOff && other !== target ? 0.8 : 0.5))
      .map(({ life }) => life);
    for (const life of frozen) life?.pause();
    await write(6, 200);
    if (isCutOff) network.setLink(leader.name, target.name, 'open');
    await scheduler.sleep(BOUND_MS + random.between(2_000, 4_000));
    for (const life of frozen) life?.resume();
    await Promise.all([...writes, scheduler.sleep(2_000)]);
  }

  async #write(machine: Machine): Promise<void> {
    const { scheduler } = this.#world;
    const id = `late:${scheduler.nowMs}:${this.#random.below(1_000_000)}`;
    const sent = this.#random.chance(0.6) ? this.#sendRedis(machine, id) : this.#sendHttp(machine, id);
    const isAnswered = await Promise.race([sent.answered, scheduler.sleep(this.#random.between(300, 1_500))]);
    sent.close();
    if (isAnswered !== true) this.#closedAtMs.set(id, scheduler.nowMs);
  }

  /** SET is proposed by the node, and HSET is executed by the leader. */
  #sendRedis(machine: Machine, id: string): Sent {
    const redis = connectRedis(machine);
    const reply = this.#random.chance(0.5) ? redis.send('SET', id, 'ann') : redis.send('HSET', id, 'user', 'ann');
    return { answered: reply.then((value) => value === 'OK' || value === 1), close: redis.end };
  }

  /** As the HTTP listener submits it. A patient client's write may share its log entry. */
  #sendHttp({ life, node }: Machine, id: string): Sent {
    const sender = { receivedAtMs: 0, waitedUntilMs: Number.POSITIVE_INFINITY };
    const isLarge = this.#random.chance(0.3);
    const data = 'x'.repeat(isLarge ? quickWriteBytesMax + 1 : 1);
    const answered = new Promise((resolve) => {
      life?.enter(() => {
        if (node === undefined) return;
        const { requests } = node;
        const principal = rootPrincipal('http');
        sender.receivedAtMs = requests.clock.monotonicMs();
        const stored = new Requester(requests, principal, LONG_TIMEOUT_MS, sender).store(id, data);
        stored.then(() => resolve(true), resolve);
        if (isLarge) new Requester(requests, principal, LONG_TIMEOUT_MS).store('late:patient', data).catch(() => {});
      });
    });
    const onClose = (): void => {
      sender.waitedUntilMs = Number.NEGATIVE_INFINITY;
    };
    return { answered, close: () => void life?.after(0.1, onClose) };
  }
}
