import type { Machine } from '../cluster/machine.ts';
import type { Random } from '../world/random.ts';
import { recoveryRequests, recoverySteps, type TriggerKind } from '../world/triggers.ts';
import { clockFaults } from './clock-faults.ts';
import { copyFaults } from './copy-faults.ts';
import { diskFaults } from './disk-faults.ts';
import { electionFaults } from './election-faults.ts';
import type { Fault, Target } from './fault.ts';
import type { FaultKind, TimedFaultKind } from './kinds.ts';
import { leaseFaults } from './lease-faults.ts';
import { networkFaults } from './network-faults.ts';
import { operationFaults } from './operation-faults.ts';
import { processFaults } from './process-faults.ts';
import type { Profile } from './profile.ts';
import { proxyFaults } from './proxy-faults.ts';
import { slowFaults } from './slow-faults.ts';
import { timeoutFaults } from './timeout-faults.ts';

/** Faults that the nemesis injects repeatedly. `Simulation` runs the excluded kinds itself, as separate phases. */
type RecurringKind = Exclude<FaultKind, 'lost-quorum' | 'lost-minority' | 'idle' | 'bootstrap' | TimedFaultKind>;

const faults: Readonly<Record<RecurringKind, Fault>> = {
  ...networkFaults,
  ...timeoutFaults,
  ...electionFaults,
  ...leaseFaults,
  ...processFaults,
  ...clockFaults,
  ...diskFaults,
  ...copyFaults,
  ...operationFaults,
  ...proxyFaults,
  ...slowFaults,
};

/**
 * Choices for the maximum delay from a node's action to the fault that it triggers. After a write request, the fault
 * then falls during the write itself, its fsync or its replication.
 */
const delaysMs = [0, 0.2, 2, 6];
const AWAIT_MS = 300;
const RARITY = 5;
/**
 * The most faults aimed at each kind of recovery action, such as an election. Each fault starts another recovery, so
 * without a limit the cluster might never serve requests.
 */
const SECOND_FAULTS_MAX = 2;
/** The same for each kind of recovery request, if `lost-reply` is one of the seed's main faults. */
const LOST_REPLIES_MAX = 6;
/** Maximum delays from a recovery action, such as an election, to the fault that interrupts it or hits its result. */
const secondDelaysMs = [0.2, 3, 20, 200, 1_000];
/** Maximum delays before a fault that has ended is repeated. They are short, so that the cluster is still recovering. */
const recursWithinMs = [20, 300, 1_500];

/** Injects and ends a profile's faults, scheduling each kind independently. */
export class Nemesis {
  readonly #target: Target;
  readonly #open = new Set<() => void>();
  #isOver = false;

  constructor(target: Target) {
    this.#target = target;
  }

  /** @param everyMs mean time between two faults of one kind */
  start(kinds: Iterable<FaultKind>, everyMs: number): void {
    const { rareFaults, secondFaults } = this.#target.world.profile;
    for (const kind of kinds) {
      if (isRecurring(kind)) this.#plan(kind, everyMs * (rareFaults.has(kind) ? RARITY : 1));
      if (kind === 'lost-reply')
        for (const request of recoveryRequests)
          this.#loseReply(request, rareFaults.has(kind) ? SECOND_FAULTS_MAX : LOST_REPLIES_MAX);
    }
    if (secondFaults.length > 0) for (const step of recoverySteps) this.#interrupt(step, SECOND_FAULTS_MAX);
  }

  stop(): void {
    this.#isOver = true;
    for (const end of [...this.#open]) end();
  }

  #plan(kind: RecurringKind, everyMs: number, withinMs = 2 * everyMs): void {
    const { scheduler, random, triggers, profile, identities } = this.#target.world;
    const { nemesis } = random;
    scheduler.after(nemesis.between(0, withinMs), () => {
      if (this.#isOver) return;
      const isFailingOver = identities.clusterId !== undefined && this.#target.cluster.leader === undefined;
      if (profile.awaitsLeader && isFailingOver && nemesis.chance(0.95)) return this.#plan(kind, everyMs, AWAIT_MS);
      this.#plan(kind, everyMs);
      if (!nemesis.chance(profile.triggeredShare)) return this.#begin(kind, undefined);
      triggers.wait(nemesis.pick(profile.triggers), everyMs, (name) => {
        const aim = nemesis.chance(0.7)
          ? this.#target.cluster.machines.find((machine) => machine.name === name)
          : undefined;
        scheduler.after(nemesis.between(0, nemesis.pick(delaysMs)), () => this.#isOver || this.#begin(kind, aim));
      });
    });
  }

  /** Injects up to `count` faults, each just after a node performs the recovery action `step`, such as a restart. */
  #interrupt(step: TriggerKind, count: number): void {
    const { scheduler, random, triggers, profile, counts } = this.#target.world;
    const { nemesis } = random;
    triggers.wait(step, profile.faultMs, (name) => {
      if (this.#isOver || count === 0) return;
      const aim = this.#target.cluster.machines.find((machine) => machine.name === name);
      if (aim === undefined || counts.faults === 0 || nemesis.chance(0.4)) return this.#interrupt(step, count);
      scheduler.after(nemesis.between(0, nemesis.pick(secondDelaysMs)), () => {
        if (this.#isOver) return;
        counts.secondFaults += 1;
        // Sometimes pick a random victim, since the recovering node's peer may fail too.
        this.#begin(nemesis.pick(profile.secondFaults.filter(isRecurring)), nemesis.chance(0.75) ? aim : undefined);
        this.#interrupt(step, count - 1);
      });
    });
  }

  /** Loses the responses to up to `count` requests that are themselves part of a recovery. */
  #loseReply(request: TriggerKind, count: number): void {
    const { world, cluster } = this.#target;
    const { scheduler, random, triggers, profile, counts } = world;
    triggers.wait(request, profile.faultMs, (name) => {
      if (this.#isOver || count === 0) return;
      const aim = cluster.machines.find((machine) => machine.name === name);
      const isFirstSubscription = request === 'resume' && counts.faults === 0;
      if (aim === undefined || isFirstSubscription || random.nemesis.chance(0.4))
        return this.#loseReply(request, count);
      // A short delay may spare this request, and hit the one that follows it.
      scheduler.after(random.nemesis.pick([0, random.nemesis.between(0, 3)]), () => {
        if (this.#isOver) return;
        counts.secondFaults += 1;
        counts.interruptedRetries += 1;
        this.#begin('lost-reply', aim);
        this.#loseReply(request, count - 1);
      });
    });
  }

  #begin(kind: RecurringKind, aim: Machine | undefined): void {
    const { scheduler, random, trace, counts, profile } = this.#target.world;
    trace.line('nemesis', () => (aim === undefined ? kind : `${kind}, triggered by ${aim.who}`));
    counts.faults += 1;
    const undo = faults[kind]({ ...this.#target, aim });
    if (undo === undefined) return;
    const end = () => {
      if (!this.#open.delete(end)) return;
      trace.line('nemesis', () => `${kind} ends`);
      undo();
      if (!profile.hasLastingFaults || !random.nemesis.chance(0.25)) return;
      const delayMs = random.nemesis.between(0, random.nemesis.pick(recursWithinMs));
      scheduler.after(delayMs, () => this.#isOver || this.#begin(kind, aim));
    };
    this.#open.add(end);
    scheduler.after(lengthMs(kind, random.nemesis, profile), end);
  }
}

function isRecurring(kind: FaultKind): kind is RecurringKind {
  return kind in faults;
}

/** Most faults are short, so that clients get responses between them. Some outlast several election timeouts. */
function lengthMs(kind: FaultKind, random: Random, { faultMs: runMs, hasLastingFaults }: Profile): number {
  if (kind in slowFaults || kind === 'small-volume') return random.between(0.2, 0.6) * runMs;
  if (kind === 'sleep') return random.between(0.1, 0.7) * runMs;
  if (kind === 'forwarding' || kind === 'lag') return random.between(300, 2_500);
  if (kind === 'lost-reply') return random.between(5, random.pick([30, 30, 100, 700]));
  if (hasLastingFaults) return random.between(100, random.pick([1_000, 3_000, runMs]));
  return random.between(5, random.pick([50, 50, 300, 300, 1_500, 0.6 * runMs]));
}
