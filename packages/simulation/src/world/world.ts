import type { Replica } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import { BusyHost } from '../cluster/busy-host.ts';
import { Incarnation } from '../cluster/incarnation.ts';
import type { Profile } from '../faults/profile.ts';
import { Network } from '../host/network.ts';
import { Checker } from '../invariants/checker.ts';
import { Identities } from '../invariants/identities.ts';
import { TimeChecker } from '../invariants/time-checker.ts';
import { asViolation, Violation } from '../invariants/violation.ts';
import { Model } from '../model/model.ts';
import { ProxyRoutes } from '../proxies/proxy-routes.ts';
import { type Counts, newCounts } from './counts.ts';
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';
import { Trace, type TraceLine } from './trace.ts';
import { Triggers } from './triggers.ts';

/** What all parts of one simulation share. Everything in it comes from one seed. */
export class World {
  readonly seed: number;
  readonly profile: Profile;
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly network: Network;
  readonly host = new BusyHost(this);
  readonly proxies = new ProxyRoutes(this);
  /** Checks the cluster's invariants. Replaced after recovery from a lost quorum. */
  checker = new Checker();
  time = new TimeChecker();
  /** The reference model of the store, against which replies are checked. Replaced after a recovery that loses data. */
  model: Model;
  readonly triggers: Triggers;
  /** The node that won the latest election. */
  leader: { readonly replica: Replica; readonly term: number; readonly incarnation: Incarnation } | undefined;
  readonly identities = new Identities();
  /** The incarnation numbers (random IDs chosen at each start) of nodes that run on a copy of another node's disk. */
  readonly copyIncarnations = new Set<number>();
  /** One random stream per subsystem, so that an extra draw in one does not change the others. */
  readonly random: Readonly<
    Record<
      'product' | 'turns' | 'disk' | 'network' | 'nemesis' | 'operator' | 'clients' | 'copies' | 'host' | 'proxies',
      Random
    >
  >;
  /** The machines that ran code during the current event. Their invariants are checked when it ends. */
  readonly touched = new Set<{ readonly node: { check(): void } | undefined }>();
  /** The names of the machines that are currently in a lasting slowdown (`slowDown`). */
  readonly slowMachines = new Set<string>();
  /** The tokens of the Redis workloads by key prefix: see `redis/tenants.ts`. */
  readonly tenants = new Map<string, string>();
  /** The IDs of the writes that have reached a replica, to recognize retries. */
  readonly requestIds = new Set<string>();
  /** Clients send nothing new before this time. */
  idleUntilMs = 0;
  readonly counts: Counts = newCounts();
  /**
   * A new leader had to take the time from wall clocks, as after a full restart, and one was wrong or had jumped.
   * Sessions may have expired at any time.
   */
  isTimeInDoubt = false;
  /** All faults have ended. Only the `lost-minority` fault may still follow. */
  hasHealed = false;
  #failure: Violation | undefined;
  #ips = 0;

  constructor(seed: number, profile: Profile, sink: ((line: TraceLine) => void) | undefined) {
    this.seed = seed;
    this.profile = profile;
    this.scheduler = new Scheduler(() => this.#endTurn());
    this.model = this.newModel();
    this.triggers = new Triggers(this.scheduler);
    this.trace = new Trace(() => this.scheduler.nowMs, sink);
    const stream = (name: string) => new Random(seed, name);
    this.random = {
      product: stream('product'),
      turns: stream('turns'),
      disk: stream('disk'),
      network: stream('network'),
      nemesis: stream('nemesis'),
      operator: stream('operator'),
      clients: stream('clients'),
      copies: stream('copies'),
      host: stream('host'),
      proxies: stream('proxies'),
    };
    this.network = new Network({ ...this, random: this.random.network });
    this.network.windowBytes = profile.windowBytes;
  }

  newModel(): Model {
    return new Model(!('sessions.fieldRevisions' in this.profile.thresholds), (error) => this.fail(asViolation(error)));
  }

  unusedIp(): string {
    this.#ips += 1;
    return `10.0.${this.#ips >> 8}.${this.#ips & 0xff}`;
  }

  /**
   * Creates a client's network endpoint on the named machine. It lives as long as `incarnation`, the client's simulated
   * process.
   */
  clientHost(name = 'client', incarnation = new Incarnation(this.scheduler)): Host {
    const ip = this.unusedIp();
    const endpoint = { name, incarnation };
    return this.network.createHost(endpoint, { peerId: `client-${ip}`, ip, address: undefined });
  }

  /** Runs the simulation until `isSo` holds. @throws {Violation} after `withinMs`, or if an invariant fails */
  async until(isSo: () => boolean, withinMs: number, what: string): Promise<void> {
    const { scheduler } = this;
    const untilMs = scheduler.nowMs + withinMs;
    await scheduler.run(() => {
      if (isSo()) return true;
      if (scheduler.nowMs > untilMs) throw new Violation('liveness', `${what}: not within ${withinMs / 1_000} s`);
      return false;
    });
  }

  /** Lets time pass until the promise has settled. */
  async complete<T>(promise: Promise<T>, withinMs: number, what: string): Promise<T> {
    let isSettled = false;
    const settle = () => {
      isSettled = true;
    };
    promise.then(settle, settle);
    await this.until(() => isSettled, withinMs, what);
    return promise;
  }

  /** Ends the simulation at the end of this event. */
  fail(violation: Violation): void {
    this.#failure ??= violation;
  }

  #endTurn(): void {
    this.trace.note(Math.round(this.scheduler.nowMs * 1_000));
    for (const { node } of this.touched) node?.check();
    this.touched.clear();
    this.model.followRestore();
    if (this.#failure !== undefined) throw this.#failure;
  }
}
