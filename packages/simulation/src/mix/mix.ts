import { type Principal, rootPrincipal } from '@holdfast/frontend';
import type { Operation } from '@holdfast/linearizability';
import {
  encodeValue,
  formatToken,
  incrementCommand,
  limits,
  type Scope,
  storeCommand,
  TOKEN_SECRET_BYTES,
  verifierOf,
} from '@holdfast/protocol';
import { idOf } from '@holdfast/redis/values';
import type { Machine } from '../cluster/machine.ts';
import { rootSecret } from '../cluster/platform.ts';
import { asViolation, Violation } from '../invariants/violation.ts';
import { staysDeleted } from '../model/policies.ts';
import type { Scenario } from '../workload/scenario.ts';
import { WorkloadClient } from '../workload/workload-client.ts';
import type { Random } from '../world/random.ts';
import type { TriggerKind } from '../world/triggers.ts';
import type { World } from '../world/world.ts';
import { flush, population } from './bulk-requests.ts';
import type { Caller, CallerPorts } from './caller.ts';
import { Inputs } from './inputs.ts';
import { PolicyOperator } from './policy-operator.ts';
import { drawShape } from './presets.ts';
import { RecordedCaller } from './recorded-caller.ts';
import { RedisCaller } from './redis-caller.ts';
import { runRefreshes } from './refreshes.ts';
import { SessionCaller } from './session-caller.ts';
import { drawHabits, type Shape } from './shape.ts';
import { runVisitors } from './visitors.ts';

type Identity = Pick<CallerPorts, 'principal' | 'token'>;

const root: Identity = { principal: rootPrincipal('http'), token: rootSecret.toString() };
const rights: readonly { readonly role: 'app' | 'read'; readonly scope: Scope | undefined }[] = [
  { role: 'app', scope: { prefix: 'a/', db: 0 } },
  { role: 'app', scope: { prefix: 'a/', db: 1 } },
  { role: 'app', scope: { prefix: 'b/', db: 0 } },
  { role: 'app', scope: { prefix: '', db: 0 } },
  { role: 'read', scope: undefined },
];
const listOfAll = { type: 'list', filter: {}, limit: limits.listLimitMax, cursor: null, withData: true } as const;
/** If a caller's requests are still pending after this many waves of load, it sends more on a new connection. */
const PATIENCE_WAVES = 6;
const OPEN_BURSTS_MAX = 3;
/** Maximum waits before a caller abandons its requests: about one round trip, one commit, or one fault. */
const giveUpMs = [2, 10, 1_000];
const WAVES_MAX = 60;
/** Callers may get ahead of an even request rate by this fraction of the run's total requests. */
const LEAD = 0.15;
const ENTRIES_PER_CALLER = 12;
const REQUESTS_PER_ENTRY = 10;
/** Chances, per wave of load, that a caller changes its kinds of request, or goes idle for up to half of the run. */
const NEW_HABITS_CHANCE = 0.1;
const SILENCE_CHANCE = 0.01;
/** About how many log entries each concurrent workload (`profile.companions`) adds. */
const COMPANION_ENTRIES = 40;
const CALM_BURST = 8;
const CACHED_RESPONSES = 60;
const REFUSALS_MAX = 30;

/**
 * The mixed workload: native, HTTP and Redis callers send random requests on a few keys, and the model checks every
 * reply. Callers work in waves: all send bursts of requests at once, and then rest.
 */
export class Mix implements Scenario {
  /** The operations of all `RecordedCaller`s, for the linearizability checker. */
  readonly history: Operation[] = [];
  readonly #world: World;
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #shape: Shape;
  readonly #inputs: Inputs;
  readonly #policies: PolicyOperator | undefined;
  /** The tokens that may write. */
  readonly #tokens: Identity[] = [];
  readonly #databaseTokens: Identity[] = [];
  #startMs: number;
  #firstEntry: number;
  #pause: Promise<void> | undefined;
  #wave: Promise<void> | undefined;
  #endRest = (): void => {};
  readonly #readBacks: Promise<unknown>[] = [];
  #readBackRevision = 0;
  #requests = 0;
  #isOver = false;
  #isCalm = false;

  constructor(world: World, machines: readonly Machine[]) {
    this.#world = world;
    this.#machines = machines;
    this.#startMs = world.scheduler.nowMs;
    this.#firstEntry = world.counts.entries;
    this.#random = world.random.clients.stream('mix');
    this.#shape = drawShape(this.#random, world.profile);
    this.#inputs = new Inputs(world, this.#random, this.#shape.keys, this.#shape.hasBoundaries);
    this.#policies = world.profile.hasPolicies ? new PolicyOperator(world, machines) : undefined;
    const keys = world.counts.lossyRecoveries > 0 ? [...this.#inputs.keys, 'a/id', 'b/id'] : [];
    world.model.policies.inherit(keys.flatMap((key) => [0, 1].map((db) => idOf(db, Buffer.from(key)))));
  }

  async run(): Promise<void> {
    const { hasQuota, commands } = this.#shape;
    // Record no linearizability history if flushes or restores can occur, because its checker cannot model them.
    const changesAll =
      this.#world.profile.workload === 'restores' || commands.some(({ name }) => name.startsWith('flush'));
    const recorded = changesAll ? [] : (['recorded', 'recorded'] as const);
    const callers = [...this.#shape.callers, ...recorded];
    const isOver = (): boolean => this.#isOver;
    await Promise.all([
      ...callers.map((kind, i) => this.#runCaller(kind, i)),
      hasQuota && this.#setQuota(),
      this.#policies?.run(isOver),
      this.#world.profile.workload === 'policies' &&
        runVisitors(this.#portsOf(this.#machines, root, 'visitor'), isOver),
      this.#world.profile.workload === 'refreshes' && runRefreshes(this.#portsOf(this.#machines, root, 'page'), isOver),
    ]);
    await Promise.all(this.#readBacks);
  }

  stop(): void {
    this.#isOver = true;
  }

  /** No wave begins for this long. That time and its log entries do not count toward the workload's budgets. */
  pause(durationMs: number): void {
    const { scheduler, counts } = this.#world;
    const { entries } = counts;
    this.#pause = scheduler.sleep(durationMs).then(() => {
      this.#startMs += durationMs;
      this.#firstEntry += counts.entries - entries;
    });
  }

  /** Ends the callers' rest early, but not a `pause`. */
  wake(): void {
    this.#endRest();
  }

  /** Stores sessions under a random share of the unused keys, in two databases. */
  async populate(): Promise<void> {
    await this.#auditor().run(population(this.#inputs));
  }

  async list(): Promise<void> {
    await this.#auditor().run([listOfAll]);
  }

  /** Sends FLUSHALL or FLUSHDB, often with a scoped token. */
  flush(): Promise<void> {
    const identity = this.#random.chance(0.6) ? root : this.#random.pick([root, ...this.#tokens]);
    return flush(this.#portsOf(this.#machines, identity, 'flusher'));
  }

  /** Ends the sessions of some user in one database, with a token for that database. */
  async logOutUser(): Promise<void> {
    const scope = { prefix: '', db: this.#random.pick([0, 0, 0, 1]) };
    const identity =
      this.#databaseTokens[scope.db] ?? (await this.#createToken(`db${scope.db}`, { role: 'app', scope }));
    if (identity === root) return;
    this.#databaseTokens[scope.db] = identity;
    const caller = new SessionCaller(this.#portsOf(this.#machines, identity, 'administrator'), 'http');
    await caller.run([{ type: 'delete-by-user', user: this.#inputs.user() }]);
  }

  /** Logs some user in with a limit of one session within a prefix. */
  async logInUser(): Promise<void> {
    const id = this.#random.pick(this.#inputs.keys);
    const userLimit = { sessions: 1, whenFull: 'drop-oldest', prefix: [...id].slice(0, 2).join('') } as const;
    await this.#auditor().run([storeCommand(id, encodeValue({}), { user: this.#inputs.user(), userLimit })]);
  }

  /** Stores the sessions that stay deleted, as requests do that have outlasted their logouts. */
  async saveLate(): Promise<void> {
    const { state } = this.#inputs;
    const ids = this.#inputs.keys.filter((id) => staysDeleted(state, id));
    await this.#auditor().run(ids.map((id) => storeCommand(id, encodeValue({}), {})));
  }

  #auditor(machines = this.#machines): SessionCaller {
    return new SessionCaller(this.#portsOf(machines, root, 'auditor'), 'http');
  }

  /** Runs the final checks on the recovered cluster, which include listing all sessions through every node. */
  async readAll(): Promise<void> {
    this.#isCalm = true;
    await this.#useCalmly();
    if (this.#tokens.length > 0) await this.#shareRequestId();
    for (const machine of this.#machines.filter(({ node }) => node !== undefined)) {
      const caller = this.#auditor([machine]);
      while (!(await caller.run([listOfAll]))) await this.#world.scheduler.sleep(100);
    }
    await this.#policies?.check();
    for (const [name, count] of Object.entries({
      ...this.#world.model.policies.counts,
      ...this.#world.model.actors.counts,
    }))
      this.#world.counts[name as 'droppedWrites'] += count;
    if (this.#world.profile.workload === 'callers') await this.#fillResponseCache();
  }

  /** Sends one request ID with tokens of different scopes. Deduplication is per scope, so every write must apply. */
  async #shareRequestId(): Promise<void> {
    const requestId = this.#auditor().newRequestId();
    const byScope = new Map([root, ...this.#tokens].map((each) => [JSON.stringify(each.principal.scope), each]));
    for (const identity of byScope.values()) {
      const { db = 0, prefix = '' } = identity.principal.scope ?? {};
      const kind = this.#random.pick(['native', 'http'] as const);
      const caller = new SessionCaller(this.#portsOf(this.#machines, identity, 'tenant'), kind);
      await caller.run([incrementCommand(idOf(db, Buffer.from(`${prefix}id`)), 'count', { create: true })], requestId);
      caller.leave();
    }
  }

  /** Checks that the recovered cluster returns only errors that a healthy cluster can return. */
  async #useCalmly(): Promise<void> {
    const ports = this.#portsOf(this.#machines, this.#random.pick([root, ...this.#tokens]), 'latecomer');
    for (const caller of [new SessionCaller(ports, 'http'), new RedisCaller(ports)]) {
      await caller.burst(CALM_BURST, this.#shape);
      caller.leave();
    }
  }

  /**
   * Checks that a caller with its own request IDs can keep writing, although it never tells the cluster to discard the
   * responses cached for its retries.
   */
  async #fillResponseCache(): Promise<void> {
    const caller = new SessionCaller(this.#portsOf(this.#machines, root, 'auditor'), 'http with IDs');
    const thenDo = Array(10).fill(incrementCommand('kept', 'count', { create: true }));
    for (let [left, refusals] = [CACHED_RESPONSES, 0]; left > 0;) {
      if (await caller.run([{ type: 'txn', guards: [], thenDo, elseDo: [] }])) [left, refusals] = [left - 1, 0];
      else if (++refusals === REFUSALS_MAX)
        throw new Violation(
          'a new client can write',
          `the idle cluster refuses transaction ${CACHED_RESPONSES - left + 1}`,
        );
    }
  }

  async #runCaller(kind: Shape['callers'][number] | 'recorded', number: number): Promise<void> {
    const random = this.#random;
    const { scopedShare, pinnedShare, rounds, keys } = this.#shape;
    const { scheduler, profile } = this.#world;
    let habits = drawHabits(random, this.#shape);
    let silentUntilMs = 0;
    const isScoped = kind !== 'recorded' && random.chance(scopedShare);
    const identity = isScoped ? await this.#createToken(`${kind}-${number}`) : root;
    const machines = random.chance(pinnedShare)
      ? [this.#machines[number % this.#world.profile.nodes] as Machine]
      : this.#machines;
    const ports = this.#portsOf(machines, identity, `${kind} ${number}`);
    const newCaller = (): Caller => {
      if (kind === 'recorded') return new RecordedCaller(ports, this.history, number);
      if (kind === 'redis') return new RedisCaller(ports);
      return new SessionCaller(ports, kind === 'http' && random.chance(0.3) ? 'http with IDs' : kind);
    };
    // Keep native bursts short, because that client serializes writes to the same key.
    const sizeMax = (): number => (kind === 'native' ? Math.min(habits.burstMax, keys) : habits.burstMax);
    let caller = newCaller();
    // While this is false, bursts stay short, because an unavailable node would only refuse them.
    let isServed = true;
    const open = new Map<Caller, Promise<void>>();
    // Some callers stop for good after abandoning a burst. Their next request might repair a bug's damage and hide it.
    let hasDeparted = false;
    const abandon = (own: Caller): void => {
      if (own.abandon?.() !== true) return;
      this.#world.counts.abandonedBursts += 1;
      if (hasDeparted || this.#progress < 0.5 || random.chance(0.7)) return;
      this.#world.counts.departedCallers += 1;
      hasDeparted = true;
    };
    const work = async (own: Caller): Promise<void> => {
      await this.#world.scheduler.sleep(random.between(0, this.#shape.spreadMs));
      for (
        let left = 1 + random.below(rounds);
        left > 0 && own === caller && !hasDeparted && !this.#isOver;
        left -= 1
      ) {
        const giveUp = random.chance(habits.abandonChance)
          ? this.#world.scheduler.after(random.between(0, random.pick(giveUpMs)), () => abandon(own))
          : undefined;
        isServed = await own.burst(this.#burstSize(isServed ? sizeMax() : 3), habits);
        giveUp?.cancel();
        this.#readBack();
      }
      open.delete(own);
      if (own !== caller || random.chance(habits.leaveChance)) own.leave();
    };
    for (let waited = 0; !this.#isOver && !hasDeparted; await this.#nextWave()) {
      if (open.has(caller)) {
        if (++waited < PATIENCE_WAVES || open.size >= OPEN_BURSTS_MAX) continue;
        caller.leave();
        caller = newCaller();
        isServed = false;
      }
      waited = 0;
      if (random.chance(NEW_HABITS_CHANCE)) habits = drawHabits(random, this.#shape);
      if (random.chance(SILENCE_CHANCE)) silentUntilMs = scheduler.nowMs + random.between(0, profile.faultMs / 2);
      if (scheduler.nowMs < silentUntilMs) continue;
      // If the run has a small budget of log entries, callers often skip a wave. Waves then stay frequent, but are
      // smaller.
      if (!random.chance(this.#world.profile.entries / (ENTRIES_PER_CALLER * this.#shape.callers.length))) continue;
      open.set(caller, work(caller));
    }
    await Promise.all(open.values());
    caller.leave();
  }

  /** Reads the most recently changed session through every node, to catch stale reads. */
  #readBack(): void {
    const { id, revision = 0 } = this.#world.model.events.at(-1) ?? {};
    if (id === undefined || revision === this.#readBackRevision || this.#isOver) return;
    this.#readBackRevision = revision;
    for (const machine of this.#machines.filter(({ node }) => node !== undefined)) {
      const caller = new SessionCaller(this.#portsOf([machine], root, 'reader'), 'http');
      const read = caller.run([{ type: 'meta', id, stale: false }]);
      this.#readBacks.push(read.catch((error) => this.#world.fail(asViolation(error))));
    }
  }

  get #progress(): number {
    return (this.#world.scheduler.nowMs - this.#startMs) / this.#world.profile.faultMs;
  }

  /** Draws the number of requests in a burst, capped so that requests are spread over the whole run. */
  #burstSize(sizeMax: number): number {
    const due = REQUESTS_PER_ENTRY * this.#world.profile.entries * Math.min(1, this.#progress + LEAD) - this.#requests;
    const size = 1 + this.#random.below(Math.min(sizeMax, Math.max(3, due)));
    this.#requests += size;
    return size;
  }

  /** Resolves when the next wave begins. All callers send at once, so that even a few requests produce many races. */
  #nextWave(): Promise<void> {
    this.#wave ??= this.#rest()
      .then(() => this.#pause)
      .finally(() => {
        this.#wave = undefined;
      });
    return this.#wave;
  }

  /**
   * Waits between waves, to spread out the budget of log entries that bounds the run's cost. An election, restart or
   * forwarded request may end the wait early, so that the new leader, process or route gets requests at once.
   */
  async #rest(): Promise<void> {
    const { triggers, profile, counts } = this.#world;
    const entries = profile.entries + COMPANION_ENTRIES * profile.companions.length;
    const isAhead = (lead = 0): boolean => counts.entries - this.#firstEntry > entries * (this.#progress + lead);
    do {
      const restMs = this.#random.between(0, (2 * profile.faultMs) / WAVES_MAX);
      const steps: TriggerKind[] = ['election', this.#random.pick(['start', 'forward'] as const)];
      const step = await new Promise<TriggerKind | 'wake' | false>((resolve) => {
        this.#endRest = () => resolve('wake');
        for (const kind of steps) triggers.wait(kind, restMs, (name) => resolve(name !== undefined && kind));
      });
      if (step === 'election' || step === 'wake' || (step !== false && !isAhead(1))) return;
    } while (isAhead() && !this.#isOver);
  }

  /** Falls back to the root identity if the token cannot be created. */
  async #createToken(label: string, { role, scope } = this.#random.pick(rights)): Promise<Identity> {
    const name = `${label}-${Math.round(this.#world.scheduler.nowMs)}`;
    const token = formatToken(name, this.#random.bytes(TOKEN_SECRET_BYTES));
    const granted = { name, role, prefix: scope?.prefix || null, db: scope?.db ?? null, validMs: null };
    const created = await this.#administer({ type: 'create-token', ...granted, ...verifierOf(Buffer.from(token)) });
    const principal: Principal = { name, role, scope, address: 'http' };
    this.#world.model.tokens.set(name, principal);
    if (created && role === 'app') this.#tokens.push({ principal, token });
    return created ? { principal, token } : root;
  }

  #setQuota(): Promise<boolean> {
    const sessionsMax = 1 + this.#random.below(this.#shape.keys);
    const [sizeBytesMax, evictAfterMs] = [this.#random.pick([null, 3_000]), this.#random.pick([null, 20])];
    return this.#administer({ type: 'set-quota', prefix: 'a/', db: 0, sessionsMax, sizeBytesMax, evictAfterMs });
  }

  async #administer(command: Parameters<WorkloadClient['submit']>[0]): Promise<boolean> {
    const admin = new WorkloadClient(this.#world, this.#machines, 1);
    const submitted = await admin.submit(command);
    admin.close();
    return typeof submitted !== 'string';
  }

  #portsOf(machines: readonly Machine[], identity: Identity, name: string): CallerPorts {
    const cluster = { isCalm: this.#isCalm, hasQuota: this.#shape.hasQuota };
    return { world: this.#world, machines, inputs: this.#inputs, ...identity, name, ...cluster };
  }
}
