/**
 * Applications in two processes use the real stores, and share their users. Requests come in bursts for one user,
 * because a store's bugs show only when calls overlap.
 */
import { formatToken, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import { asViolation, Violation } from '../invariants/violation.ts';
import { ClientProcess } from '../workload/native-client.ts';
import type { Scenario } from '../workload/scenario.ts';
import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { Action, Application, ApplicationPorts } from './application.ts';
import { Calls } from './calls.ts';
import { Conditions } from './conditions.ts';
import { inVirtualTime } from './environment.ts';
import { type Framework, frameworks } from './frameworks.ts';
import { KeyApplication } from './key-application.ts';
import { type KeyLibrary, keyLibraries } from './key-libraries.ts';
import { WebApplication } from './web-application.ts';

const PROCESSES = 2;
/** Bursts per run on one node. Larger clusters get fewer, because their writes cost more CPU time. */
const BURSTS = 120;
/** The same, beside another workload. */
const COMPANION_BURSTS = 20;
const SHORT_TIMEOUT_MS = 100;
const KEEP_ALIVE_MS = 1_500;
/** Once the cluster is healthy, stores must notice that and finish their retries within this time. */
const RECOVERY_MS = 20_000;
const POLL_MS = 250;
/** About how many users log in as soon as a restore has registered, which the workload looks for at this interval. */
const RETURNING_USERS = 8;
const RESTORE_POLL_MS = 10;

/** Each burst draws its requests from one list, because a race needs several requests of the same few kinds. */
const actionLists: readonly (readonly Action[])[] = [
  ['login'],
  ['login', 'login', 'logout'],
  ['change'],
  ['change', 'change', 'browse', 'logout'],
  ['regenerate', 'regenerate', 'change'],
  ['login', 'change', 'change', 'logout everywhere'],
  ['login', 'change', 'browse', 'regenerate', 'logout', 'logout everywhere', 'administer'],
];

interface User {
  readonly name: string;
  readonly applications: readonly Application[];
}

export class StoreWorkload implements Scenario {
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #calls: Calls;
  readonly #conditions: Conditions;
  readonly #clients: ClientProcess[] = [];
  readonly #applications: Application[] = [];
  readonly #users: User[] = [];
  readonly #pending = new Set<Promise<void>>();
  #isOver = false;

  constructor(world: World, machines: readonly Machine[], random: Random) {
    this.#world = world;
    this.#machines = machines;
    this.#random = random;
    this.#calls = new Calls(world);
    this.#conditions = new Conditions(world);
  }

  async run(): Promise<void> {
    await this.#openApplications();
    await Promise.all([this.#keepAlive(), this.#sendBursts(), this.#logInDuringRestores()]);
    await Promise.all(this.#pending);
    // `readAll` does not follow if a recovery drops the data.
    if (!this.#world.hasHealed) this.#finish();
  }

  stop(): void {
    this.#isOver = true;
  }

  async readAll(): Promise<void> {
    const { scheduler } = this.#world;
    const untilMs = scheduler.nowMs + RECOVERY_MS;
    for (const application of this.#applications) {
      const { callers } = application;
      const isAvailable = (): boolean => callers.every(({ availabilityChanges }) => availabilityChanges % 2 === 0);
      while (!isAvailable() || (await application.hasFinishedRetries?.()) === false) {
        if (scheduler.nowMs > untilMs) throw new Violation('stores recover', `${callers[0]?.name} has not`);
        await scheduler.sleep(POLL_MS);
      }
    }
    await Promise.all(this.#applications.map((application) => application.inspect(undefined)));
    this.#finish();
  }

  #finish(): void {
    for (const application of this.#applications) {
      application.check();
      application.close();
    }
    for (const client of this.#clients) client.close();
  }

  #connect(token?: string): ClientProcess[] {
    const clients = Array.from({ length: PROCESSES }, () => new ClientProcess(this.#world, this.#machines, token));
    this.#clients.push(...clients);
    return clients;
  }

  async #openApplications(): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const shared = this.#connect();
    const environments = shared.map(() => inVirtualTime(world, random.pick([0, 0, 3_600_000, -3_600_000])));
    const portsOf = async (library: string): Promise<ApplicationPorts> => {
      const name = `${library}-${Math.round(world.scheduler.nowMs)}`;
      const prefix = name + random.pick([':', '/', ':é:']);
      const token = random.chance(0.25) ? await this.#createToken(shared[0] as ClientProcess, name, prefix) : undefined;
      // Better Auth's retries use the store's timeout, so they need one that a healthy cluster meets.
      const timeouts =
        library === 'better-auth' ? [1_000, 1_000] : [SHORT_TIMEOUT_MS, random.pick([25, 500, 3_000, 3_000])];
      const processes = (token === undefined ? shared : this.#connect(token)).map(({ client }, index) => ({
        name: `${library} ${index}`,
        options: { client, prefix, timeoutMs: timeouts[index] as number, ...environments[index] },
      }));
      return { world, random, processes, calls: this.#calls, conditions: this.#conditions, pause: () => this.#pause() };
    };
    const libraries = Object.keys(keyLibraries) as KeyLibrary[];
    const applications = await Promise.all([
      ...(Object.keys(frameworks) as Framework[]).map(async (name) => new WebApplication(name, await portsOf(name))),
      ...libraries.filter(() => random.chance(0.5)).map(async (name) => new KeyApplication(name, await portsOf(name))),
    ]);
    this.#applications.push(...applications);
  }

  async #createToken(admin: ClientProcess, name: string, prefix: string): Promise<string | undefined> {
    const token = formatToken(name, this.#random.bytes(TOKEN_SECRET_BYTES));
    const rights = { name, role: 'app', prefix, db: 0, validMs: null } as const;
    const { ok } = await admin.call({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) }, 500);
    return ok ? token : undefined;
  }

  #pause(): Promise<void> {
    return this.#world.scheduler.sleep(this.#random.between(0, this.#random.pick([1, 5, 15, 40])));
  }

  #spawn(work: Promise<unknown> | undefined): void {
    const ended: Promise<void> = Promise.resolve(work)
      .catch((error) => this.#world.fail(asViolation(error)))
      .then(() => void this.#pending.delete(ended));
    this.#pending.add(ended);
  }

  async #keepAlive(): Promise<void> {
    await Promise.all(this.#applications.map((application) => application.start?.()));
    while (!this.#isOver) {
      for (const application of this.#applications) this.#spawn(application.keepAlive?.());
      await this.#world.scheduler.sleep(KEEP_ALIVE_MS);
    }
  }

  async #sendBursts(): Promise<void> {
    const { scheduler, profile } = this.#world;
    const random = this.#random;
    const isMain = profile.workload === 'stores';
    const bursts = (isMain ? BURSTS : COMPANION_BURSTS) / Math.sqrt(profile.nodes);
    const users = this.#users;
    while (!this.#isOver) {
      // New users keep coming, because a logout with an unknown outcome excuses every later loss of its user.
      if (users.length === 0 || random.chance(0.35)) {
        const applications = Array.from({ length: 2 }, () => random.pick(this.#applications));
        users.push({ name: `visitor-${users.length}`, applications });
      }
      if (isMain && random.chance(0.12)) this.#spawn(this.#disturbLink());
      this.#spawn(this.#sendBurst(random.pick(users.slice(-3))));
      await scheduler.sleep(random.between(0, (2 * profile.faultMs) / bursts));
    }
  }

  async #sendBurst(user: User): Promise<void> {
    const random = this.#random;
    const actions = random.pick(actionLists);
    const request = async (): Promise<void> => {
      await this.#pause();
      await random.pick(user.applications).request(user.name, random.pick(actions));
    };
    await Promise.all(Array.from({ length: random.pick([2, 3, 6, 10]) }, request));
    await inspect(user);
  }

  /** Users whose sessions may be only in the backup log in during a restore, and look for those sessions afterwards. */
  async #logInDuringRestores(): Promise<void> {
    const { scheduler, model } = this.#world;
    let served: object | undefined;
    let returned: User[] = [];
    while (this.#conditions.hasRestores && !this.#isOver) {
      await scheduler.sleep(RESTORE_POLL_MS);
      const restore = [...model.oracle.restores.values()].at(-1);
      if (restore?.outcome !== undefined) for (const user of returned.splice(0)) this.#spawn(inspect(user));
      if (restore?.registration === undefined || restore === served) continue;
      served = restore;
      returned = this.#users.filter(() => this.#random.chance(RETURNING_USERS / this.#users.length));
      for (const { name, applications } of returned)
        for (const application of new Set(applications)) this.#spawn(application.request(name, 'login'));
    }
  }

  /** Holds up or slows down requests or replies, so that calls time out between their steps. */
  async #disturbLink(): Promise<void> {
    const { network, scheduler, profile } = this.#world;
    const random = this.#random;
    await this.#pause();
    const { name } = random.pick(this.#machines.slice(0, profile.nodes));
    const link = random.chance(0.6) ? network.link('client', name) : network.link(name, 'client');
    if (link.isBlocked || link.lagMs !== undefined) return;
    if (random.chance(0.5)) {
      link.state = 'stalled';
      await scheduler.sleep(random.pick([30, 130, 130, 130, 1_200]));
      link.state = 'open';
    } else {
      link.lagMs = () => 0.6 * SHORT_TIMEOUT_MS;
      await scheduler.sleep(random.pick([300, 1_000]));
      link.lagMs = undefined;
    }
  }
}

function inspect({ name, applications }: User): Promise<unknown> {
  return Promise.all(applications.map((application) => application.inspect(name)));
}
