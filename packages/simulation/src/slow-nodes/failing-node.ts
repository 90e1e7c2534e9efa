/** Checks that a failing node fails no request of a proxy or native client while a majority is healthy and reachable. */
import type { Machine } from '../cluster/machine.ts';
import { installed, type Target } from '../faults/fault.ts';
import { breakMachine, failureModes } from '../faults/lost-minority.ts';
import { delayedPackets, distance, shortOfCpu, slowDown, throttledDisk } from '../faults/slow-faults.ts';
import { Violation } from '../invariants/violation.ts';
import { TimedClients, type Timing } from './timed-clients.ts';

const FAILURE_MS = 4_000;
const REQUEST_MS_MAX = 5_000;
/**
 * A request that ends within `FAST_MS` shows that its client has found a healthy node. The client's earlier requests
 * must then move there too, and end within `FOLLOW_MS`.
 */
const FAST_MS = 50;
const FOLLOW_MS = 1_200;
const REQUESTS_PER_SECOND = 12;
/** A CPU time slice in which a process can handle its queued input, but hardly complete a round trip. */
const TURN_MS = 1;
/** Behind a leader with this round trip, contended writes can time out. docs/reference/limits.md states that limit. */
const DISTANT_LEADER_MS = 800;

type Failure = (target: Target, machine: Machine, clients: TimedClients) => () => void;

const starve: Failure = ({ world }, machine) => {
  const { nemesis } = world.random;
  const periodMs = nemesis.between(250, nemesis.pick([500, 500, 1_000]));
  // Only followers get as little as `TURN_MS` of CPU per period. A leader with so little would still prevent an
  // election, but would take seconds for each write.
  const isSingleTurn = machine.node?.replica.raft.isLeader === false && nemesis.chance(0.7);
  const share = isSingleTurn ? 1 - nemesis.between(0.1, TURN_MS) / periodMs : nemesis.between(0.5, 0.97);
  return slowDown(world, machine, shortOfCpu(world, share, 'starved', periodMs));
};
/**
 * Delays a node's packets more and more, so that its clients leave while it still serves. Pauses the node just as a
 * client reconnects.
 */
const degrade: Failure = ({ world }, machine) => {
  const { scheduler, random, triggers } = world;
  const [sinceMs, delayMsMax] = [scheduler.nowMs, random.nemesis.between(130, 250)];
  const delayMs = (): number => Math.min(delayMsMax, (scheduler.nowMs - sinceMs) / 5);
  const end = slowDown(world, machine, delayedPackets(world, 'growing delays', delayMs));
  scheduler.after(FAILURE_MS / 3, () => triggers.wait('reconnect', FAILURE_MS / 2, () => machine.incarnation?.pause()));
  return () => {
    end();
    machine.incarnation?.resume();
  };
};
const moveAway: Failure = ({ world, cluster }, machine, clients) => {
  const roundTripMs = world.random.nemesis.between(50, 1_000);
  clients.allowsUnknownIncrements = machine === cluster.leader?.machine && roundTripMs >= DISTANT_LEADER_MS;
  const end = slowDown(world, machine, distance(world, roundTripMs));
  return () => {
    clients.allowsUnknownIncrements = false;
    end();
  };
};
const lose: Failure = (target, machine) =>
  breakMachine(target, machine, target.world.random.nemesis.pick(failureModes));

const failures: readonly Failure[] = [
  lose,
  lose,
  lose,
  ({ world }, machine) => slowDown(world, machine, throttledDisk(world, world.random.nemesis.between(20, 3_000))),
  moveAway,
  (_, machine) => {
    const stopped = machine.stop();
    return () => void stopped.then(() => machine.start());
  },
];

/** In each round, new clients start on a node that then fails. The node that they have moved to often fails next. */
export async function failNodes(target: Target): Promise<void> {
  const { world, cluster } = target;
  const { nemesis } = world.random;
  const someNode = (leaderShare: number): Machine => {
    const followers = installed(target).filter((machine) => machine !== cluster.leader?.machine);
    return (nemesis.chance(leaderShare) && cluster.leader?.machine) || nemesis.pick(followers);
  };
  for (const failure of [degrade, starve, nemesis.pick([degrade, ...failures])]) {
    // `degrade` always hits a follower, because clients gain nothing by leaving a slow leader that still serves.
    const first = someNode(failure === degrade ? 0 : 0.7);
    const clients = new TimedClients(world, first);
    await clients.run(300, REQUESTS_PER_SECOND);
    await hide(target, clients, first, failure);
    const used = installed(target).find(({ address, hostAddress }) => [address, hostAddress].includes(clients.address));
    if (nemesis.chance(0.5)) await hide(target, clients, used ?? someNode(0.7), nemesis.pick([starve, ...failures]));
    await clients.close();
  }
}

async function hide(target: Target, clients: TimedClients, machine: Machine, failure: Failure): Promise<void> {
  const { world, cluster } = target;
  const { scheduler } = world;
  const checkWaiters = await clients.startWaiters();
  const runs = clients.run(FAILURE_MS, REQUESTS_PER_SECOND);
  await new Promise((resolve) => world.triggers.wait('write', 300, resolve));
  await scheduler.sleep(world.random.nemesis.between(0, 3));
  world.trace.line('nemesis', () => `${machine.who} fails`);
  const end = failure(target, machine, clients);
  const [timings] = await Promise.all([
    runs,
    scheduler.sleep(world.random.nemesis.between(0, 1_500)).then(checkWaiters),
  ]);
  checkDurations(timings);
  end();
  world.network.heal();
  machine.start();
  const isHealthy = (): boolean =>
    cluster.hasConverged &&
    cluster.running.every(({ node }, _, all) =>
      all.every((peer) => peer.node === node || node.isPeerConnected(peer.node.member.nodeId)),
    );
  do await scheduler.sleep(1_000);
  while (!isHealthy());
  world.counts.hiddenFailures += 1;
}

function checkDurations(timings: readonly Timing[]): void {
  for (const { kind, sentAtMs, tookMs, isUnknown } of timings) {
    if (isUnknown) continue;
    const request = `a ${kind} from ${Math.round(sentAtMs)} ms takes ${Math.round(tookMs)} ms`;
    if (tookMs > REQUEST_MS_MAX) throw new Violation('a minority fails no request', request);
    const later = timings.filter(
      (other) => other.kind === kind && other.sentAtMs > sentAtMs && other.sentAtMs < sentAtMs + tookMs - FOLLOW_MS,
    );
    if (later.length > 1 && later.slice(-2).every((other) => other.tookMs < FAST_MS))
      throw new Violation('pending requests follow a move', `${request}, while later ones are fast`);
  }
}
