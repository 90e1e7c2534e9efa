import type { Logger } from '@holdfast/base';
import { type ProxyPlatform, RedisProxy } from '@holdfast/proxy';
import { RedisListener } from '@holdfast/redis';
import { Incarnation } from '../cluster/incarnation.ts';
import { MachineClock } from '../cluster/machine-clock.ts';
import { gaugesOf, rootSecret, soonOf } from '../cluster/platform.ts';
import { asViolation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import type { ProxyServer } from './proxy-routes.ts';

/** The delay before a proxy restarts after a crash that `crashAtEffect` scheduled. */
const RESTART_MS = 200;

/** An application's host, on which a supervisor runs the product's Redis proxy. */
export class ProxyMachine implements ProxyServer {
  readonly name: string;
  readonly isCompromised: boolean;
  readonly clock: MachineClock;
  /** From its next start on, the proxy answers as a Redis Cluster at `NAME:6379`. */
  isClusterMode = false;
  incarnation: Incarnation | undefined;
  /** Undefined while the proxy is not listening. */
  redisListener: RedisListener | undefined;
  readonly #world: World;
  readonly #nodes: readonly string[];
  readonly #deathWatch = new Set<() => void>();
  #proxy: RedisProxy | undefined;

  constructor(world: World, name: string, nodes: readonly string[], isCompromised = false) {
    this.name = name;
    this.isCompromised = isCompromised;
    this.clock = new MachineClock(world.scheduler);
    this.#world = world;
    this.#nodes = nodes;
  }

  get who(): string {
    return this.name;
  }

  get counters(): RedisProxy['counters'] | undefined {
    return this.#proxy?.counters;
  }

  /** @param acceptQueued if given, simulates an inherited listening socket: it is called to open the queued connections */
  start(acceptQueued?: () => void): void {
    if (this.incarnation !== undefined) return;
    const world = this.#world;
    const incarnation = new Incarnation(world.scheduler, undefined, () => {
      this.crash(false);
      world.scheduler.after(RESTART_MS, () => this.start());
    });
    this.incarnation = incarnation;
    world.trace.line(this.name, () => 'starts');
    const log: Logger = (_level, message, fields) =>
      incarnation.isAlive && world.trace.line(this.name, () => `${message} ${JSON.stringify(fields ?? {})}`);
    // `localToken` lets workloads connect without a password, as they can to a node.
    const settings = {
      nodes: this.#nodes,
      log,
      clusterMode: this.isClusterMode ? { advertise: `${this.name}:6379` } : undefined,
      inheritsListener: acceptQueued !== undefined,
      localToken: this.isCompromised ? undefined : () => rootSecret,
    };
    RedisProxy.start(this.#platformOf(incarnation), settings, RedisListener.unbound).then(
      (proxy) => {
        if (!incarnation.isAlive) return;
        this.#onListening(proxy);
        acceptQueued?.();
      },
      (error) => world.fail(asViolation(error)),
    );
  }

  /** Kills the proxy. After a power cut, the nodes may not notice that the proxy's connections are gone. */
  crash(isPowerCut: boolean): void {
    const { incarnation } = this;
    if (incarnation === undefined) return;
    const { trace, counts, network } = this.#world;
    trace.line(this.name, () => (isPowerCut ? 'crashes, power cut' : 'ends'));
    counts.proxyCrashes += 1;
    this.end();
    network.leave(incarnation, isPowerCut);
    const watchers = [...this.#deathWatch];
    this.#deathWatch.clear();
    for (const run of watchers) run();
  }

  /** Shuts down gracefully, like SIGTERM. Resolves when the process has ended for any reason. */
  async stop(): Promise<void> {
    const { incarnation } = this;
    const proxy = this.#proxy;
    if (incarnation === undefined || proxy === undefined || this.redisListener === undefined) return;
    this.#world.trace.line(this.name, () => 'is told to stop');
    this.redisListener = undefined;
    await new Promise<void>((resolve) => {
      this.onDeath(resolve);
      incarnation.enter(() => void proxy.stop().then(() => incarnation.isAlive && this.crash(false)));
    });
  }

  /** Cancels any scheduled crash, and starts the proxy if it is down. */
  heal(): void {
    this.incarnation?.crashAtEffect(Number.POSITIVE_INFINITY);
    this.start();
  }

  /** Ends the process without closing its connections or running the `onDeath` callbacks. */
  end(): void {
    const { counts } = this.#world;
    counts.abandonedProxyWrites += this.#proxy?.counters.abandonedWrites ?? 0;
    counts.unknownProxyWrites += this.#proxy?.counters.unknownOutcomes ?? 0;
    this.incarnation?.end();
    this.incarnation = undefined;
    this.redisListener = undefined;
    this.#proxy = undefined;
  }

  onDeath(run: () => void): () => void {
    this.#deathWatch.add(run);
    return () => this.#deathWatch.delete(run);
  }

  describe(): string {
    const state = this.incarnation === undefined ? 'down' : this.incarnation.isPaused ? 'PAUSED' : 'runs';
    const problem = this.#proxy?.upstreams.problem;
    return `${this.name} (proxy) ${state}${problem === undefined ? '' : ` ${JSON.stringify(problem)}`}`;
  }

  #onListening(proxy: RedisProxy): void {
    this.#proxy = proxy;
    this.redisListener = proxy.listener;
    if (!this.isCompromised) return;
    const { upstreams } = proxy;
    const principalOf = upstreams.principalOf.bind(upstreams);
    upstreams.principalOf = (...args) => Object.assign(principalOf(...args), { role: 'root', scope: undefined });
  }

  #platformOf(incarnation: Incarnation): ProxyPlatform {
    const world = this.#world;
    const clock = world.host.slowDown(this.clock.of(incarnation));
    const ip = world.unusedIp();
    return {
      clock,
      random: world.random.product.next,
      randomBytes: world.random.product.bytes,
      soon: soonOf(world, incarnation),
      dialler: world.network.createHost(
        { name: this.name, incarnation },
        { peerId: `proxy-${ip}`, ip, address: undefined },
      ),
      gauges: gaugesOf(clock),
    };
  }
}
