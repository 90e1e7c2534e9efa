/** Faults that try to elect another leader while the old one holds a lease. They apply only to seeds with lease reads. */
import { electionTimeoutMs } from '@holdfast/replica';
import { intercept } from './election-faults.ts';
import type { Fault } from './fault.ts';

const CAMPAIGN_EVERY_MS = 15;

export const leaseFaults = {
  /** The leader is cut off, some followers restart, and all of them campaign again and again without waiting for a timeout. */
  'early-election': (target) => {
    const { world, cluster } = target;
    const { scheduler, profile, network } = world;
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
    const untilMs = scheduler.nowMs + 2 * profile.leasePromiseMs;
    const campaign = (): void => {
      if (world.hasHealed || scheduler.nowMs > untilMs) {
        end();
        return;
      }
      scheduler.after(CAMPAIGN_EVERY_MS, campaign);
      if (followers.length === 0) return;
      const { node, incarnation } = nemesis.pick(followers);
      if (node === undefined || incarnation?.isPaused !== false) return;
      const { replica } = node;
      if (replica.raft.lead !== id && replica.raft.lead !== 0) return;
      incarnation.enter(() => {
        replica.raft.forgetLeader();
        if (replica.raft.state !== 'StateCandidate') replica.raft.campaign();
        replica.onUnreachable(id);
      });
    };
    campaign();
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
} satisfies Record<string, Fault>;
