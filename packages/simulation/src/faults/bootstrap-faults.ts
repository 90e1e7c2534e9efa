/** The `bootstrap` fault: crashes, network faults and sometimes a wiped disk, while the first nodes form a cluster. */
import type { Machine } from '../cluster/machine.ts';
import { DATA_DIRECTORY } from '../cluster/platform.ts';
import type { Target } from './fault.ts';
import { Nemesis } from './nemesis.ts';
import { networkFaults } from './network-faults.ts';
import { processFaults } from './process-faults.ts';

const kinds = ['crash-in-start', 'crash-at-effect', 'stream-reset', 'partition'] as const;
const FAULT_EVERY_MS = 400;
const DURATION_MS = 2_000;
const POLL_EVERY_MS = 20;

/** Bootstraps under faults. The caller must then heal the cluster: nodes may be down, and stream resets still scheduled. */
export async function bootstrapUnderFaults(target: Target): Promise<void> {
  const { world, operator } = target;
  const { scheduler, profile, random } = world;
  const nemesis = new Nemesis(target);
  processFaults['crash-in-start'](target);
  networkFaults['stream-reset'](target)();
  nemesis.start(kinds, FAULT_EVERY_MS);
  operator.bootstrap();
  // Wipe only if `--expect` counts all nodes, and at least three. Otherwise one lost disk could lose the quorum or
  // allow a second cluster: see `bootstrap/rules.ts`.
  if (profile.expect === profile.nodes && profile.nodes >= 3 && random.nemesis.chance(0.5)) {
    void wipeAfterPromise(target, random.nemesis.pick([...operator.wanted]));
  }
  await scheduler.run(() => scheduler.nowMs >= DURATION_MS);
  nemesis.stop();
}

/** Wipes a node that has agreed to bootstrap. Its peers must replace it or, if no cluster exists, cancel the agreement. */
async function wipeAfterPromise({ world, operator }: Target, machine: Machine): Promise<void> {
  const { scheduler, random, counts } = world;
  while (!machine.disk.paths().includes(`${DATA_DIRECTORY}/founding.json`)) {
    if (scheduler.nowMs >= DURATION_MS) return;
    await scheduler.sleep(POLL_EVERY_MS);
  }
  await scheduler.sleep(random.nemesis.between(0, 200));
  if (machine.member !== undefined) return;
  counts.wipesInBootstrap += 1;
  operator.reinstall(machine, { keepsKey: random.nemesis.chance(0.5) });
  operator.install(machine);
}
