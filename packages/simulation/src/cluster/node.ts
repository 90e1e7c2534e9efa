import type { MemberInternals } from '@holdfast/node/simulated';
import { NONE } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { Seen } from '../invariants/checker.ts';
import { watchCopies } from '../invariants/copies.ts';
import { LeaseChecker } from '../invariants/leases.ts';
import { watchResponses } from '../invariants/one-response.ts';
import { watchRemovals } from '../invariants/reachable-quorum.ts';
import { checkKeptHistory } from '../invariants/session-history.ts';
import type { Violation } from '../invariants/violation.ts';
import { watchWrites } from '../model/ledger.ts';
import type { TriggerKind } from '../world/triggers.ts';
import type { World } from '../world/world.ts';
import { sometimesRollBack } from './history.ts';
import type { Incarnation } from './incarnation.ts';
import type { MachineClock } from './machine-clock.ts';

/** A node's identity. A machine that loses its disk gets a new one. */
export type Member = MemberInternals['identity'];

/** A node's internals from one start until it stops, connected to the invariant checks. It need not be serving yet. */
export class RunningNode {
  readonly member: Member;
  readonly replica: Replica;
  readonly stored: MemberInternals['stored'];
  readonly authenticator: MemberInternals['authenticator'];
  readonly requests: MemberInternals['requests'];
  readonly observation: MemberInternals['observation'];
  readonly isPeerConnected: MemberInternals['isPeerConnected'];
  readonly isServing: MemberInternals['isServing'];
  readonly #world: World;
  readonly #incarnation: Incarnation;
  readonly #fire: (kind: TriggerKind) => void;
  readonly #seen: Seen;
  readonly #leases: LeaseChecker | undefined;
  #lead = NONE;

  /** @param mayHaveLostState after a disk fault, the node may have replaced its state and log with a peer's snapshot */
  constructor(
    world: World,
    internals: MemberInternals,
    incarnation: Incarnation,
    machine: { readonly name: string; readonly clock: MachineClock },
    mayHaveLostState: boolean,
  ) {
    ({ identity: this.member, replica: this.replica, stored: this.stored, requests: this.requests } = internals);
    ({
      authenticator: this.authenticator,
      isPeerConnected: this.isPeerConnected,
      isServing: this.isServing,
    } = internals);
    this.observation = internals.observation;
    this.#world = world;
    this.#incarnation = incarnation;
    this.#fire = (kind) => incarnation.isAlive && world.triggers.fire(kind, machine.name);
    const { nodeId } = this.member;
    world.identities.started(this.member);
    world.checker.opened(nodeId, this.stored.log, mayHaveLostState);
    world.time.noteProcess(this.replica, machine.clock, incarnation, world.scheduler.nowMs);
    this.#seen = world.checker.begins(nodeId, this.replica);
    const isReachable = (id: number): boolean => id === nodeId || this.isPeerConnected(id);
    const fail = (violation: Violation): void => void (incarnation.isAlive && world.fail(violation));
    watchRemovals(this.replica, isReachable, fail);
    watchResponses(this.replica, world.requestIds, this.#fire, fail);
    const countEarly = (): void => {
      world.counts.readsBesideWrites += 1;
    };
    if (world.profile.leaseReads)
      this.#leases = new LeaseChecker(this.replica, world.checker.committed, fail, countEarly);
    watchWrites(this.replica, (identity, input) => world.model.noteWrite(identity, input));
    const countRefusal = (): void => {
      world.counts.copiesRefusedByPeers += 1;
    };
    watchCopies(this.replica, world.copyIncarnations, countRefusal, fail);
    world.proxies.watch(this.requests, () => this.#fire('resume'));
    sometimesRollBack(world, this.replica.machine.history, this.stored.bootCounter);
    this.#fire('start');
  }

  /** Called at the end of every event that reached this node. */
  check(): void {
    const { checker, trace, counts } = this.#world;
    const seen = this.#seen;
    const { applied } = seen;
    if (this.replica.machine !== seen.machine) {
      checkKeptHistory(`n${seen.nodeId}`, seen.machine.history, this.replica.machine.history);
      counts.statesSent += 1;
      this.#fire('snapshot');
    }
    checker.check(seen);
    this.#leases?.check();
    trace.note(seen.nodeId * 31 + seen.term * 131 + seen.commit * 8_191 + seen.applied * 65_537);
    if (this.replica.raft.lead !== this.#lead) this.#leaderChanged();
    this.#world.time.noteEvent(this.replica);
    if (seen.applied !== applied) this.#checkTime();
  }

  #checkTime(): void {
    const { replica } = this;
    const { time, leader, profile, scheduler } = this.#world;
    time.observe(replica);
    this.#world.isTimeInDoubt ||= time.isInDoubt;
    if (leader?.replica !== replica || !replica.raft.isLeader || replica.machine.appliedTerm !== replica.raft.term)
      return;
    time.check(replica.clusterClock.nowMs(), scheduler.nowMs, profile.faults);
  }

  #leaderChanged(): void {
    const world = this.#world;
    const { nodeId } = this.member;
    const { lead, term } = this.replica.raft;
    this.#lead = lead;
    world.trace.line(`n${nodeId}`, () => `follows n${lead} in term ${term}`);
    if (lead === nodeId && term > (world.leader?.term ?? 0))
      world.leader = { replica: this.replica, term, incarnation: this.#incarnation };
    if (lead === nodeId) this.#fire('election');
    if (lead !== NONE) world.time.noteLeader(this.replica, this.#incarnation);
    world.isTimeInDoubt ||= world.time.isInDoubt;
  }
}
