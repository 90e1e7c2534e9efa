/** Faults that try to commit an entry without a node that holds a lease. They apply only to seeds with lease reads. */
import { type Message, NONE, type NodeId } from '@holdfast/raft';
import { electionTimeoutMs, FOLLOWER_LEASE_MS, type Replica } from '@holdfast/replica';
import type { Machine } from '../cluster/machine.ts';
import { leaseDriftRates } from './clock-faults.ts';
import { hasChange, intercept } from './election-faults.ts';
import type { Fault, Target } from './fault.ts';

const REPEAT_EVERY_MS = 15;

export const leaseFaults = {
  /** The leader is cut off, some followers restart, and all of them campaign again and again without waiting for a timeout. */
  'early-election': (target) => {
    const { world, cluster } = target;
    const { profile, network } = world;
    const { nemesis } = world.random;
    const { leader } = cluster;
    if (!profile.leaseReads || leader === undefined || network.interceptor !== undefined) return undefined;
    const { id } = leader.node.replica.raft;
    const followers = cluster.running.map(({ machine }) => machine).filter((machine) => machine !== leader.machine);
    const end = intercept(target, (_messages, deliver, from, to) => {
      if (from !== id && to !== id) deliver();
    });
    const share = nemesis.pick([0, 0.5, 1]);
    for (const machine of followers.filter(() => nemesis.chance(share))) {
      machine.kill();
      machine.start();
    }
    campaign(target, followers, id, 2 * profile.leasePromiseMs, end);
    return undefined;
  },

  /** `MsgTimeoutNow` arrives after the leader has aborted its transfer, and the leader is cut off from that election. */
  'late-transfer': (target) => {
    const { world, cluster } = target;
    const { scheduler, profile, network } = world;
    const { nemesis } = world.random;
    const { leader } = cluster;
    if (!profile.leaseReads || leader === undefined || network.interceptor !== undefined) return undefined;
    const { replica } = leader.node;
    const { id } = replica.raft;
    const others = replica.machine.conf.voters.filter((voter) => voter !== id);
    if (others.length === 0) return undefined;
    const held: (() => void)[] = [];
    let isCutOff = false;
    const end = intercept(target, (messages, deliver, from, to) => {
      if (messages.some(({ type }) => type === 'MsgTimeoutNow') && !isCutOff) held.push(deliver);
      else if (!isCutOff || (from !== id && to !== id)) deliver();
    });
    const abortMs = nemesis.between(5, 100);
    const to = nemesis.pick(others);
    leader.machine.incarnation?.enter(() => void replica.transferLeadership(to, abortMs));
    scheduler.after(abortMs + nemesis.between(0, 200), () => {
      isCutOff = true;
      for (const deliver of held) deliver();
      scheduler.after(nemesis.between(0, electionTimeoutMs(profile.tickMs)), end);
    });
    return undefined;
  },

  /**
   * A follower that holds a lease receives no more entries, while the others try to commit: under the same leader, or
   * after it has restarted, stepped down or handed over. Its last grants may arrive late, even after it has restarted.
   */
  'stranded-holder': (target) => {
    const { world, cluster } = target;
    const { scheduler, profile, network, counts } = world;
    const { nemesis } = world.random;
    const { leader, running } = cluster;
    if (!profile.leaseReads || leader === undefined || network.interceptor !== undefined) return undefined;
    const followers = running.filter(({ machine }) => machine !== leader.machine);
    if (followers.length < 2) return undefined;
    const holder = nemesis.pick(followers);
    const other = nemesis.pick(followers.filter((each) => each !== holder));
    const [leaderId, holderId] = [leader.node.member.nodeId, holder.node.member.nodeId];
    const beginsAt = profile.faults.has('membership') && nemesis.chance(0.6) ? hasChange : isGrant;
    const hearsElections = nemesis.chance(0.4);
    const grantDelayMs = nemesis.pick([0, 0, nemesis.between(0, 1.5 * FOLLOWER_LEASE_MS)]);
    if (profile.faults.has('clock-drift')) {
      const clocks = [holder.machine.clock, leader.machine.clock];
      for (const [at, clock] of clocks.entries()) clock.drift(leaseDriftRates[at] ?? 1);
      scheduler.after(2 * FOLLOWER_LEASE_MS, () => clocks.map((clock) => clock.drift(1)));
    }
    let isStranded = false;
    const strand = (): void => {
      if (isStranded || world.hasHealed) return;
      isStranded = true;
      counts.strandedHolders += 1;
      if (grantDelayMs > 0 && nemesis.chance(0.5)) restart(holder.machine);
      const isDeparture = nemesis.chance(0.5);
      const disturb = nemesis.pick(isDeparture ? departures : disturbances);
      leader.machine.incarnation?.enter(() => leader.node.replica.onUnreachable(holderId));
      disturb(leader.machine, other.node.member.nodeId, target);
      const rest = running.filter((each) => each !== holder).map(({ machine }) => machine);
      if (isDeparture) campaign(target, rest, leaderId, 2 * FOLLOWER_LEASE_MS, () => {});
      keepBusy(target, holder.machine, 2 * FOLLOWER_LEASE_MS, end);
    };
    const end = intercept(target, (messages, deliver, _from, to) => {
      if (to !== holderId) deliver();
      else if (isStranded) {
        if (messages.every(({ type }) => type === 'MsgHeartbeat' && grantDelayMs > 0)) deliver();
        else if (hearsElections && messages.every(isVoteRequest)) deliver();
      } else if (!messages.some(beginsAt)) deliver();
      else if (beginsAt === isGrant) {
        scheduler.after(grantDelayMs, () => {
          deliver();
          if (holder.machine.node === holder.node) return;
          // A leader can answer a request of the holder's previous process on its new connection.
          for (const grant of messages.filter(isGrant)) onReplica(holder.machine, ({ raft }) => raft.step(grant));
        });
        scheduler.after(0, strand);
      } else {
        // The holder asks at once, and has time to receive a grant that the leader must not give yet.
        deliver();
        scheduler.after(0, () => onReplica(holder.machine, ({ raft }) => raft.useLease()));
        scheduler.after(nemesis.between(0, 20), strand);
      }
    });
    onReplica(holder.machine, ({ raft }) => raft.useLease());
    scheduler.after((beginsAt === isGrant ? 1 : 4) * FOLLOWER_LEASE_MS, () => isStranded || end());
    return undefined;
  },
} satisfies Record<string, Fault>;

const isGrant = ({ type }: Message): boolean => type === 'MsgLeaseResp';
const isVoteRequest = ({ type }: Message): boolean => type === 'MsgVote' || type === 'MsgPreVote';

/** Something that happens to the leader while a holder is cut off. `other` is a follower that it can still reach. */
type Disturbance = (leader: Machine, other: NodeId, target: Target) => void;

const disturbances: readonly Disturbance[] = [
  () => {},
  (leader, other) => onReplica(leader, ({ raft }) => raft.stepDown(other)),
  (leader, other) => onReplica(leader, (replica) => void replica.transferLeadership(other)),
];

/** These leave the cluster without a leader. */
const departures: readonly Disturbance[] = [
  (leader) => restart(leader),
  (leader, _other, { world }) => {
    const { config } = leader;
    leader.config = { ...config, leaseReads: false };
    restart(leader);
    world.scheduler.after(FOLLOWER_LEASE_MS, () => {
      leader.config = config;
    });
  },
  (leader) => onReplica(leader, ({ raft }) => raft.stepDown()),
];

function restart(machine: Machine): void {
  machine.kill();
  machine.start();
}

/** Runs code in the machine's process, if that is running, and then lets its driver handle Raft's output. */
function onReplica({ node, incarnation }: Machine, run: (replica: Replica) => void): void {
  if (node === undefined || incarnation?.isPaused !== false) return;
  incarnation.enter(() => {
    run(node.replica);
    node.replica.onUnreachable(NONE);
  });
}

function repeat({ world }: Target, forMs: number, run: () => void, onEnd: () => void): void {
  const untilMs = world.scheduler.nowMs + forMs;
  const next = (): void => {
    if (world.hasHealed || world.scheduler.nowMs > untilMs) onEnd();
    else {
      world.scheduler.after(REPEAT_EVERY_MS, next);
      run();
    }
  };
  next();
}

/** Makes these machines campaign again and again without waiting for a timeout, until they know a new leader. */
function campaign(target: Target, machines: Machine[], leaderId: NodeId, forMs: number, onEnd: () => void): void {
  const once = (): void => {
    if (machines.length === 0) return;
    onReplica(target.world.random.nemesis.pick(machines), (replica) => {
      const { raft } = replica;
      if (raft.lead !== leaderId && raft.lead !== NONE) return;
      raft.forgetLeader();
      if (raft.state !== 'StateCandidate') raft.campaign();
      replica.onUnreachable(leaderId);
    });
  };
  repeat(target, forMs, once, onEnd);
}

/** Keeps the holder asking for its lease, and gives each leader an entry to commit. */
function keepBusy(target: Target, holder: Machine, forMs: number, onEnd: () => void): void {
  const once = (): void => {
    onReplica(holder, ({ raft }) => raft.useLease());
    const leader = target.cluster.leader?.machine;
    if (leader === undefined) return;
    onReplica(leader, ({ raft, commands }) => {
      const isComplete = raft.commitIndex === raft.lastIndex;
      if (isComplete && raft.lastIndex <= (holder.node?.replica.raft.lastIndex ?? 0))
        commands.passTime(forMs).catch(() => {});
    });
  };
  repeat(target, forMs, once, onEnd);
}
