/** Cuts the power of one node after the other, then of all at once: what was not made durable is lost. */
import type { Fault, FaultSetting } from '../faults/fault.ts';
import { runFaults } from '../faults/rounds.ts';
import { canCutPower, Mount } from '../mounts.ts';
import { requires } from './criteria.ts';

const setting: FaultSetting = {
  // Little log is kept, so that cuts also fall into checkpoints and into new files.
  flags: ['--log-keep-size', '1M', '--disk-reserve', '12M'],
  mount: (path) => Mount.ext4(path, 160 * 1_048_576),
};

export async function provePowerCuts(cutsOfOne: number): Promise<void> {
  requires(await canCutPower(), 'root, and ext4 on a loop device');
  await runFaults(setting, 1, [powerCut('one'), cutsOfOne], [powerCut('all'), Math.ceil(cutsOfOne / 2)]);
}

function powerCut(victims: 'one' | 'all'): Fault {
  return {
    name: 'power-cut',
    setting,
    async strike({ victim, nodes, mounts, load, random }) {
      const hit = victims === 'all' ? nodes : [victim];
      const disks = hit.map((node) => mounts[nodes.indexOf(node)]);
      await load.acknowledge(random.below(400));
      await Promise.all(disks.map((disk) => disk?.cutPower()));
      await Promise.all(hit.map((node) => node.kill()));
      await Promise.all(disks.map((disk) => disk?.restorePower()));
      if (victims === 'one') await load.acknowledge(50);
      // No node may refuse to start.
      await Promise.all(hit.map((node) => node.start()));
      return `${victims} lost power`;
    },
  };
}
