/** Faults that wait for a particular Raft message, because the steps of a leader change last only milliseconds. */
import type { Message, NodeId } from '@holdfast/raft';
import { electionTimeoutMs } from '@holdfast/replica';
import type { Interceptor } from '../host/network.ts';
import type { Fault, Target } from './fault.ts';

/** The `deposal` fault ends after this many election timeouts, enough to silence the leader and elect a successor. */
const DEPOSAL_TIMEOUTS = 4;
/** The old leader's held messages arrive this soon after the new leader's first append, before that append commits. */
const LATE_MS_MAX = 1;

const hasEntries = ({ type, entries }: Message): boolean => type === 'MsgApp' && entries.length > 0;
export const hasChange = ({ type, entries }: Message): boolean =>
  type === 'MsgApp' && entries.some((entry) => entry.type !== 'EntryNormal');
const isCommitNotice = ({ type, entries }: Message): boolean => type === 'MsgApp' && entries.length === 0;

export const electionFaults = {
  /** The leader is killed, and all pre-vote responses arrive at once: several nodes campaign in the same term. */
  'split-vote': (target) => {
    const { world, cluster } = target;
    const machine = cluster.leader?.machine;
    if (machine === undefined || world.network.interceptor !== undefined) return undefined;
    const held: (() => void)[] = [];
    const end = intercept(target, (messages, deliver) => {
      if (!messages.some(({ type }) => type === 'MsgPreVoteResp')) return deliver();
      held.push(deliver);
    });
    world.scheduler.after(world.random.nemesis.between(30, 300), () => {
      end();
      for (const deliver of held) deliver();
    });
    machine.kill();
    return () => machine.start();
  },

  /**
   * Holds back the leader's messages, from its next append or commit on, so that a new leader is elected. Each follower
   * receives them right after the new leader's first append. The old leader's disk may hang until then, too.
   */
  deposal: (target) => {
    const { world, cluster } = target;
    const { nemesis } = world.random;
    const { leader } = cluster;
    if (leader === undefined || cluster.running.length < 3 || world.network.interceptor !== undefined) return undefined;
    const { id, term } = leader.node.replica.raft;
    const isFirstUnheard = nemesis.pick([hasEntries, isCommitNotice]);
    const diskHealth = isFirstUnheard === hasEntries && nemesis.chance(0.5) ? leader.machine.diskHealth : undefined;
    /** The held deliveries, by receiver. */
    const held = new Map<NodeId, (() => void)[]>();
    const informed = new Set<NodeId>();
    diskHealth?.hang();
    const end = intercept(target, (messages, deliver, from, to) => {
      if (from === id && !informed.has(to) && (held.size > 0 || messages.some(isFirstUnheard))) {
        held.set(to, [...(held.get(to) ?? []), deliver]);
        return;
      }
      deliver();
      if (informed.has(to) || !messages.some((message) => hasEntries(message) && message.term > term)) return;
      informed.add(to);
      if (to === id) diskHealth?.unblock();
      world.scheduler.after(nemesis.between(0, LATE_MS_MAX), () => {
        for (const deliverLate of held.get(to) ?? []) deliverLate();
        if (informed.size >= cluster.running.length - 1) end();
      });
    });
    world.scheduler.after(DEPOSAL_TIMEOUTS * electionTimeoutMs(world.profile.tickMs), () => {
      end();
      diskHealth?.unblock();
    });
    return undefined;
  },

  /**
   * Once a configuration change is in the followers' logs, the voters' acknowledgements are lost for a while, so it stays
   * uncommitted. The leader may restart meanwhile, which leaves the change to its successor.
   */
  'stalled-change': (target) => {
    const { world, cluster } = target;
    const { nemesis } = world.random;
    const { leader } = cluster;
    if (leader === undefined || world.network.interceptor !== undefined) return undefined;
    const { machine, node } = leader;
    let isStalled = false;
    const end = intercept(target, (messages, deliver, from) => {
      const isAcknowledgement = messages.some(({ type }) => type === 'MsgAppResp');
      if (!(isStalled && isAcknowledgement && node.replica.machine.conf.voters.includes(from))) deliver();
      if (isStalled || !messages.some(hasChange) || nemesis.chance(0.3)) return;
      isStalled = true;
      if (nemesis.chance(0.3)) return;
      world.scheduler.after(nemesis.between(1, 50), () => {
        if (world.hasHealed || machine.node !== node) return;
        machine.kill();
        machine.start();
      });
    });
    world.scheduler.after(nemesis.between(1_000, 4_000), end);
    return undefined;
  },
} satisfies Record<string, Fault>;

/** Intercepts Raft messages until the returned function is called or the network heals. */
export function intercept({ world: { network } }: Target, interceptor: Interceptor): () => void {
  network.interceptor = interceptor;
  return () => {
    if (network.interceptor === interceptor) network.interceptor = undefined;
  };
}
