/** A full-stop upgrade of a cluster whose state machine version is only replayed, and no longer served. */
import {
  type Command,
  encodeCommandBody,
  encodeValue,
  operationCodes,
  type ReplyTarget,
  storeCommand,
} from '@holdfast/protocol';
import { PREVIOUS_VERSION, SERVED_VERSION } from '@holdfast/sessions';
import type { Cluster } from '../cluster/cluster.ts';
import type { Machine } from '../cluster/machine.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';

const WRITES = 60;
const TIMEOUT_MS = 5_000;

/**
 * Writes a log at the old version, cuts the power of all machines meanwhile, and starts them one by one with the
 * previous release's version. No node may serve before the switch, and every acknowledged write must survive it.
 * @returns the number of those writes
 */
export async function replayOldLog(world: World, cluster: Cluster, withinMs: number): Promise<number> {
  const random = world.random.nemesis.stream('old log');
  const pause = (maxMs: number) => world.complete(world.scheduler.sleep(random.between(0, maxMs)), withinMs, 'a pause');
  const machines = cluster.running.map(({ machine }) => machine);
  const acknowledged: string[] = [];
  for (let number = 0; number < WRITES; number += 1) {
    const id = `old-log:${number}`;
    const command = storeCommand(id, encodeValue('x'.repeat(random.below(300))), {});
    submit(world, random.pick(machines), command, () => acknowledged.push(id));
    await pause(random.pick([0, 20]));
  }
  for (const machine of machines) machine.crash();
  for (const machine of cluster.machines) machine.version = PREVIOUS_VERSION;
  for (const machine of machines) {
    const early = cluster.running.find(({ node }) => node.isServing());
    if (early !== undefined) throw new Violation('old versions are not served', `${early.machine.who} serves`);
    machine.start();
    if (machine !== machines.at(-1)) await pause(random.pick([100, 4_000]));
  }
  const hasSwitched = () => cluster.running.every(({ node }) => node.replica.machine.version >= SERVED_VERSION);
  await world.until(() => cluster.hasConverged && hasSwitched(), withinMs, 'the cluster leaves its old version');
  for (const { machine, node } of cluster.running) {
    const lost = acknowledged.filter((id) => node.replica.machine.get(id) === undefined);
    if (lost.length > 0) throw new Violation('old logs are replayed', `${machine.who} lacks ${lost}`);
  }
  // The workloads expect an empty cluster.
  let isEmpty = false;
  const ids = Array.from({ length: WRITES }, (_, number) => `old-log:${number}`);
  submit(world, random.pick(machines), { type: 'delete', ids }, () => {
    isEmpty = true;
  });
  await world.until(() => isEmpty && cluster.hasConverged, withinMs, 'the old sessions are deleted');
  return acknowledged.length;
}

/** Goes directly to the replica, because the listeners would add what old versions cannot log. */
function submit(world: World, { node, incarnation }: Machine, command: Command, onDone: () => void): void {
  if (node === undefined) return;
  const { requests, clusterClock } = node.replica;
  const target: ReplyTarget = { reply: onDone, fail: () => {} };
  incarnation?.enter(() => {
    const createdMs = clusterClock.nowMs();
    const identity = { clientId: world.random.clients.bytes(16), createdMs, sequence: 1, lowestUnanswered: 1 };
    requests.submitWrite(identity, operationCodes[command.type], encodeCommandBody(command), TIMEOUT_MS, target, 0);
  });
}
