import type { Machine } from '../cluster/machine.ts';
import { type NetworkConditions, trappedProtocols } from '../host/network.ts';
import type { LinkState } from '../host/network-link.ts';
import { type Fault, installed, type Target } from './fault.ts';

const FAILOVER_MS_MAX = 3_000;
const REOPEN_MS_MAX = 700;

export const networkFaults = {
  loss: ({ world }) => changeConditions(world, { lost: world.random.nemesis.pick([0.01, 0.1, 0.4]) }),
  duplication: ({ world }) => changeConditions(world, { duplicated: world.random.nemesis.pick([0.05, 0.5]) }),
  reordering: ({ world }) => changeConditions(world, { reorderMsMax: 40 }),
  stragglers: ({ world }) => changeConditions(world, { straggling: world.random.nemesis.pick([0.05, 0.3, 0.6]) }),
  delay: ({ world }) => changeConditions(world, { delayMsMax: world.random.nemesis.pick([20, 100, 600]) }),
  unnoticed: ({ world }) => changeConditions(world, { noticed: world.random.nemesis.pick([0, 0.5]) }),

  /** Resets random streams for a while, and schedules one reset each for bootstrap, join, snapshot and forwarding. */
  'stream-reset': ({ world }) => {
    const { nemesis } = world.random;
    for (const protocol of trappedProtocols) {
      // Break snapshot streams later, because a transfer has something to resume only after its first chunks.
      const framesMax = protocol === 'snapshot' ? 24 : nemesis.pick([4, 4, 24]);
      world.network.traps.set(protocol, nemesis.below(framesMax));
    }
    return changeConditions(world, { streamResets: nemesis.pick([0.03, 0.1, 0.3]) });
  },

  partition: (target) => {
    const { nemesis } = target.world.random;
    const left = new Set(installed(target).filter(() => nemesis.chance(0.5)));
    return setLinks(target, kindOfCut(target), (from, to) => left.has(from) !== left.has(to));
  },

  isolation: (target) => {
    const alone = someone(target);
    return setLinks(target, kindOfCut(target), (from, to) => from === alone || to === alone);
  },

  /** Cuts some or all of one node's links, either inbound or outbound. */
  'one-way': (target) => {
    const { nemesis } = target.world.random;
    const deaf = someone(target);
    const isDeaf = nemesis.chance(0.5);
    const share = nemesis.pick([0.4, 1]);
    const state = nemesis.pick(['lossy', 'lossy', 'stalled'] as const);
    return setLinks(target, state, (from, to) => (isDeaf ? to : from) === deaf && nemesis.chance(share));
  },

  /**
   * Drops the leader's Raft messages to a follower, so that the follower forwards its clients' requests to a peer. Then
   * breaks that forwarding connection too.
   */
  forwarding: (target) => {
    const { world, cluster } = target;
    const { nemesis } = world.random;
    const leader = cluster.leader?.machine;
    const followers = installed(target).filter((machine) => machine !== leader);
    if (leader === undefined || followers.length === 0) return undefined;
    const deaf = nemesis.pick(followers);
    const hearAgain = setLinks(target, 'lossy', (from, to) => from === leader && to === deaf);
    let isOver = false;
    const failAgain = (): void => {
      if (isOver) return;
      if (nemesis.chance(0.3)) world.network.traps.set('forward', nemesis.below(8));
      else {
        const end = setLinks(target, nemesis.pick(['stalled', 'stalled', 'broken']), (_, to) => to === deaf);
        // The outage often outlasts the timeout of the forwarded requests.
        world.scheduler.after(nemesis.between(200, 1_500), end);
      }
    };
    // Let some forwarded frames pass before failing, because the first ones only open the connection.
    const afterFrames = (count: number): void => {
      if (count === 0) world.scheduler.after(nemesis.between(0, 2), failAgain);
      else if (!isOver) world.triggers.wait('forward', FAILOVER_MS_MAX, () => afterFrames(count - 1));
    };
    afterFrames(1 + nemesis.below(30));
    return () => {
      isOver = true;
      hearAgain();
    };
  },

  /** Stalls some links, whose frames later arrive in a burst. */
  clog: (target) => setLinks(target, 'stalled', () => target.world.random.nemesis.chance(0.3)),
} satisfies Record<string, Fault>;

function changeConditions({ network }: Target['world'], change: Partial<NetworkConditions>): () => void {
  const before = network.conditions;
  network.conditions = { ...before, ...change };
  return () => {
    const now: Record<string, unknown> = { ...network.conditions };
    for (const key of Object.keys(change) as (keyof NetworkConditions)[]) now[key] = before[key];
    network.conditions = now as unknown as NetworkConditions;
  };
}

function kindOfCut({ world: { network, random } }: Target): LinkState {
  return random.nemesis.chance(0.6 * network.conditions.noticed) ? 'broken' : random.nemesis.pick(['stalled', 'lossy']);
}

function setLinks(target: Target, state: LinkState, isChosen: (from: Machine, to: Machine) => boolean): () => void {
  const { network, scheduler, random, profile } = target.world;
  const machines = installed(target);
  const chosen = machines.flatMap((from) =>
    machines.filter((to) => to !== from && isChosen(from, to)).map((to) => [from.name, to.name] as const),
  );
  for (const [from, to] of chosen) network.setLink(from, to, state);
  return () => {
    for (const [from, to] of chosen) {
      const open = (): void => network.setLink(from, to, 'open');
      if (profile.hasLastingFaults && !target.world.hasHealed)
        scheduler.after(random.nemesis.between(0, REOPEN_MS_MAX), open);
      else open();
    }
  };
}

function someone(target: Target): Machine {
  if (target.aim !== undefined) return target.aim;
  const { leader, machines } = target.cluster;
  const { nemesis } = target.world.random;
  if (leader !== undefined && nemesis.chance(0.5)) return leader.machine;
  const candidates = installed(target);
  return nemesis.pick(candidates.length > 0 ? candidates : machines);
}
