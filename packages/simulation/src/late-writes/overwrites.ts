import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { Resp } from '../redis/resp-client.ts';
import { connectRedis, type RedisServer } from '../redis/simulated-socket.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';

const CLIENTS = 3;
const TIMEOUT_MS = 1_000;
const PATIENT_TIMEOUT_MS = 5_000;
/** A healthy cluster completes a write in this time. */
const HEALTHY_MS = 300;
/** The wait between giving up a write and overwriting it. The manual allows writes that are closer together to race. */
const RACE_MS = 200;
/**
 * The manual's longer race window for a write that queues in its proxy, as it may if the run lowers internal limits.
 * Such runs pause the leader correspondingly longer.
 */
const DELAYED_MS = 1_000;

/**
 * Checks that an abandoned write cannot overwrite a later one. While the leader is paused, a client writes through a
 * proxy, gives up, and never uses that connection again. The key is then written through another proxy or a node. Once
 * the second write is acknowledged, nobody may read the abandoned value.
 *
 * The manual promises this only if the pause is the sole fault, so rounds with other faults are not checked.
 */
export class Overwrites {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
  }

  async round(): Promise<void> {
    const { scheduler, proxies, counts } = this.#world;
    const { faults } = counts;
    const proxy = this.#random.pick(proxies.honest);
    const isServed = (await this.#send(proxy, HEALTHY_MS, 'SET', 'late:probe', 'v')) === 'OK';
    const running = this.#machines.filter(({ node }) => node !== undefined);
    const leader = running.find(({ node }) => node?.replica.raft.isLeader);
    if (!isServed || leader === undefined || !this.#isHealthy()) return scheduler.sleep(HEALTHY_MS);
    const { incarnation } = proxy;
    const others = proxies.honest.filter((other) => other !== proxy);
    const settled = this.#pause(leader, running, proxy).then(() => scheduler.sleep(TIMEOUT_MS));
    const problems = await Promise.all(
      Array.from({ length: CLIENTS }, (_, at) => {
        const next = this.#random.pick<RedisServer>(at > 0 && others.length > 0 ? others : running);
        return this.#overwrite(`late:${scheduler.nowMs}:overwritten:${at}`, proxy, next, settled);
      }),
    );
    const problem = problems.find((found) => found !== undefined);
    if (problem !== undefined && counts.faults === faults && incarnation?.isAlive === true && this.#isHealthy())
      throw new Violation('no late write', problem);
  }

  /** Pauses the leader, and usually all followers too, so that no election gives the proxy another leader to use. */
  async #pause(leader: Machine, running: readonly Machine[], proxy: RedisServer): Promise<void> {
    const { scheduler, network, profile } = this.#world;
    const random = this.#random;
    const paused = (random.chance(0.7) ? running : [leader]).map(({ incarnation }) => incarnation);
    const marginMs = Object.keys(profile.thresholds).length > 0 ? DELAYED_MS : RACE_MS;
    for (const incarnation of paused) incarnation?.pause();
    // A resumed process reads its sockets in any order. Make the proxy's socket the last.
    network.setLink(proxy.name, leader.name, 'stalled');
    await scheduler.sleep(TIMEOUT_MS + marginMs + random.between(100, 500));
    for (const incarnation of paused) incarnation?.resume();
    await scheduler.sleep(random.between(0, 5));
    network.setLink(proxy.name, leader.name, 'open');
  }

  /** Resolves to what went wrong, if anything. */
  async #overwrite(
    key: string,
    first: RedisServer,
    next: RedisServer,
    settled: Promise<void>,
  ): Promise<string | undefined> {
    const isHash = this.#random.chance(0.3);
    const write = isHash ? ['HSET', key, 'user'] : ['SET', key];
    const read = isHash ? ['HGET', key, 'user'] : ['GET', key];
    // A second client keeps waiting. The proxy batches its command with the abandoned one below.
    const patient = isHash && this.#send(first, PATIENT_TIMEOUT_MS, 'HSET', key, 'theme', 'dark');
    await this.#send(first, TIMEOUT_MS, ...write, 'abandoned');
    await this.#world.scheduler.sleep(RACE_MS);
    const [reply] = await Promise.all([this.#send(next, PATIENT_TIMEOUT_MS, ...write, 'later'), patient, settled]);
    if (reply === undefined || reply instanceof Error) return undefined;
    if ((await this.#send(next, TIMEOUT_MS, ...read)) !== 'abandoned') return undefined;
    return `${write.join(' ')} was given up at ${first.name}, and overwrote a later one that ${next.name} acknowledged`;
  }

  /** Resolves to undefined on a timeout or disconnect. */
  async #send(server: RedisServer, timeoutMs: number, ...command: string[]): Promise<Resp> {
    const redis = connectRedis(server);
    const timeout = this.#world.scheduler.sleep(timeoutMs).then(() => undefined);
    const reply = await Promise.race([redis.send(...command), timeout]);
    redis.end();
    return reply;
  }

  /** No process is paused or slow, and the network delays nothing. */
  #isHealthy(): boolean {
    const { network, proxies, slowMachines } = this.#world;
    const { delayMsMax, reorderMsMax, straggling, streamResets } = network.conditions;
    const servers = [...this.#machines, ...proxies.honest].filter(({ incarnation }) => incarnation !== undefined);
    const links = servers.flatMap((from) => servers.map((to) => network.link(from.name, to.name)));
    return (
      slowMachines.size === 0 &&
      delayMsMax <= 1 &&
      reorderMsMax + straggling + streamResets === 0 &&
      network.interceptor === undefined &&
      servers.every(({ incarnation }) => incarnation?.isPaused === false) &&
      links.every(({ isBlocked, lagMs }) => !isBlocked && lagMs === undefined)
    );
  }
}
