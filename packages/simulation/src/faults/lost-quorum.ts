/** Every disk but one is destroyed, and the operator recovers the cluster from the survivor. */
import { openSurvivor, planRecovery, recover, type StorageBootPorts, salvageSurvivor } from '@holdfast/replica';
import { type NodeRecord, readNodeRecord, settleRecovery } from '@holdfast/storage';
import { Incarnation } from '../cluster/incarnation.ts';
import type { Machine } from '../cluster/machine.ts';
import { observed, storagePorts } from '../cluster/platform.ts';
import { Checker } from '../invariants/checker.ts';
import { TimeChecker } from '../invariants/time-checker.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import { checkEndedLogins } from './ended-logins.ts';
import type { Target } from './fault.ts';
import { type FormerMember, setAside } from './former-members.ts';
import { checkSalvage, damageLog, destroyBlock, readIntact } from './salvage.ts';

const CRASHES_MAX = 4;
/** An injected crash happens within this many disk operations, roughly the length of a recovery. */
const EFFECTS_MAX = 400;

interface Disaster {
  readonly machine: Machine;
  readonly service: Machine['service'];
  /**
   * Whether the survivor holds every committed entry. If so, the clients' history must stay linearizable across the
   * recovery.
   */
  readonly isLossless: boolean;
  readonly formerMembers: readonly FormerMember[];
}

/** Crashes one running member with an intact disk, and wipes all other machines. Undefined if there is no such member. */
export function destroyQuorum({ world, cluster, operator }: Target): Disaster | undefined {
  const candidates = cluster.running.filter(({ machine, node }) => {
    return (
      operator.wanted.has(machine) &&
      !machine.isInDoubt &&
      node.replica.machine.member(node.member.nodeId) !== undefined
    );
  });
  if (candidates.length === 0) return undefined;
  const { machine, node } = world.random.nemesis.pick(candidates);
  const { committed } = world.checker;
  const isLossless = world.checker
    .mirror(node.member.nodeId)
    .holds(committed.lastIndex, committed.term(committed.lastIndex) ?? 0);
  world.trace.line(
    'nemesis',
    () => `destroys every disk but that of ${machine.who}, ${isLossless ? 'without' : 'with'} loss`,
  );
  const formerMembers = setAside({ world, cluster, operator }, machine);
  for (const other of cluster.machines) if (other !== machine) other.clear();
  machine.crash();
  machine.diskHealth.heal();
  // Unset `service`, which a machine needs to start its node, so that pending restart timers do nothing during the
  // recovery.
  const { service } = machine;
  machine.service = undefined;
  return { machine, service, isLossless, formerMembers };
}

/**
 * Runs the offline recovery, retrying after injected crashes. If committed entries were lost, it drops all sessions
 * (stored keys).
 */
export async function recoverCluster(world: World, disaster: Disaster): Promise<void> {
  const { machine, service, isLossless } = disaster;
  const { nemesis, disk } = world.random;
  if (world.profile.hasDiskEngine) await trySalvage(world, disaster);
  await tryEndingLogins(world, disaster);
  let isDone = false;
  for (let crashes = nemesis.below(CRASHES_MAX + 1); !isDone; crashes -= 1) {
    isDone = await new Promise<boolean>((resolve, reject) => {
      const crash = () => {
        world.trace.line(machine.name, () => 'crashes during the recovery');
        if (nemesis.chance(0.5)) machine.disk.kill();
        else machine.disk.crash(disk.next);
        incarnation.end();
        resolve(false);
      };
      const incarnation = new Incarnation(world.scheduler, () => {}, crash);
      machine.diskHealth.incarnation = incarnation;
      if (crashes > 0) incarnation.crashAtEffect(1 + nemesis.below(EFFECTS_MAX));
      attempt(world, disaster, incarnation).then(() => resolve(true), reject);
    });
  }
  world.counts[isLossless ? 'losslessRecoveries' : 'lossyRecoveries'] += 1;
  // Reset the checkers, because Raft's invariants do not hold across a forced recovery.
  world.checker = new Checker();
  world.time = new TimeChecker();
  world.leader = undefined;
  machine.service = service;
  machine.start();
}

async function trySalvage(world: World, { machine }: Disaster): Promise<void> {
  const intact = await onCopy(world, machine, readIntact);
  await onCopy(world, machine, async (ports, record) => {
    await destroyBlock(world, ports);
    await checkSalvage(world, ports, record, intact);
  });
  await onCopy(world, machine, async (ports, record) => {
    const remains = await damageLog(world, machine.disk, ports, record);
    await checkSalvage(world, ports, record, intact, remains);
  });
}

function tryEndingLogins(world: World, { machine }: Disaster): Promise<void> {
  return onCopy(world, machine, async (ports, record) => {
    const isDamaged = world.profile.hasDiskEngine && world.seed % 2 === 0;
    if (isDamaged) await destroyBlock(world, ports);
    const survivor = await (isDamaged
      ? salvageSurvivor({ ...ports, report: () => {} }, record)
      : openSurvivor(ports, record));
    await checkEndedLogins(world, ports, survivor, machine.clock.wallMs);
  });
}

/** Calls `run` on the machine's disk, and then undoes all its changes. */
async function onCopy<T>(
  world: World,
  machine: Machine,
  run: (ports: StorageBootPorts, record: NodeRecord) => Promise<T>,
): Promise<T> {
  const copy = machine.disk.copy();
  const incarnation = new Incarnation(world.scheduler);
  machine.diskHealth.incarnation = incarnation;
  const ports = offlinePorts(world, machine, incarnation);
  const result = await run(ports, await recordIn(ports));
  incarnation.end();
  machine.disk.kill();
  machine.disk.restore(copy);
  return result;
}

async function attempt(world: World, { machine, isLossless }: Disaster, incarnation: Incarnation): Promise<void> {
  const offline = offlinePorts(world, machine, incarnation);
  // `observed` reports applied entries to the simulation's reference model. Skip it if committed entries were lost,
  // because the survivor's log may end in entries that a later leader had overwritten.
  const ports = isLossless ? observed(world, offline) : offline;
  const { disk, directory } = ports;
  await settleRecovery(disk, directory.path);
  const record = await recordIn(ports);
  if (record.recovery !== undefined) return;
  const survivor = await openSurvivor(ports, record);
  world.checker.replayed(record.nodeId, survivor.machine);
  const choice = isLossless ? ({ dropSessions: false, loginChoice: 'keep' } as const) : { dropSessions: true };
  await recover(
    ports,
    survivor,
    await planRecovery(survivor, { wallMs: machine.clock.wallMs, tokenChoice: [], ...choice }),
  );
}

function offlinePorts(world: World, machine: Machine, incarnation: Incarnation): StorageBootPorts {
  return storagePorts(world, machine, incarnation, (level, message) => {
    if (level === 'error' && incarnation.isAlive) world.fail(new Violation('checkpoints are intact', message));
  });
}

async function recordIn({ disk, directory }: StorageBootPorts): Promise<NodeRecord> {
  const record = await readNodeRecord(disk, directory.path);
  if (record === undefined) throw new Error('the survivor has no node.json');
  return record;
}
