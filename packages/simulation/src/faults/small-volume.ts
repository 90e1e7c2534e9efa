import type { Machine } from '../cluster/machine.ts';
import { DATA_DIRECTORY } from '../cluster/platform.ts';
import type { SmallVolume } from '../disk/disk-health.ts';
import { Violation } from '../invariants/violation.ts';
import type { World } from '../world/world.ts';
import type { Target } from './fault.ts';
import type { FaultKind } from './kinds.ts';

/** The time that a volume takes to free the space of temporary data that is gone. */
const FREEING_MS = 1_000;
/** These can keep a node from measuring its disk for longer than it waits for that space. */
const delayingFaults: readonly FaultKind[] = ['hung-disk', 'slow-disk', 'throttled-disk'];

/** Every volume has room for the node's data, but not for the upload of a restore or a received snapshot. */
export function smallVolume({ world, cluster }: Target): () => void {
  for (const machine of cluster.machines) machine.diskHealth.smallVolume ??= volumeOf(world, machine);
  return () => {
    for (const { diskHealth } of cluster.machines) diskHealth.smallVolume = undefined;
    const { faults, thresholds } = world.profile;
    if ('replica.tombstoneBytesMax' in thresholds || delayingFaults.some((kind) => faults.has(kind))) return;
    if (world.model.oracle.cutoff >= 0)
      throw new Violation(
        'temporary data causes no cutoff',
        'tombstones were dropped, although they fit on every disk',
      );
  };
}

function volumeOf({ scheduler, profile, counts }: World, machine: Machine): SmallVolume {
  let crowded: { readonly node: Machine['node']; readonly untilMs: number } | undefined;
  const crowd = (): void => {
    crowded = { node: machine.node, untilMs: scheduler.nowMs + FREEING_MS };
  };
  return {
    isCrowded() {
      if (machine.node?.replica.machine.restores.unfinished !== undefined) crowd();
      return crowded !== undefined && crowded.node === machine.node && scheduler.nowMs < crowded.untilMs;
    },
    refuses(path) {
      // With the memory backend, or at a start, a snapshot file holds the node's own data.
      if (!profile.hasDiskEngine || machine.node === undefined || !path.startsWith(`${DATA_DIRECTORY}/snapshots/`))
        return false;
      counts.snapshotsWithoutSpace += 1;
      crowd();
      return true;
    },
  };
}
