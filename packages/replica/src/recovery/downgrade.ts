import { invalid } from '@holdfast/protocol';
import { PREVIOUS_VERSION } from '@holdfast/sessions';
import type { NodeRecord } from '@holdfast/storage';
import type { StorageBootPorts } from '../state/storage-boot-ports.ts';
import { openSurvivor } from './survivor.ts';

export interface DowngradeOutcome {
  /**
   * Whether files were rewritten. Always false, because the previous release can read every file until the cluster
   * switches to the new state machine version.
   */
  readonly changed: boolean;
  readonly machineVersion: number;
  readonly sessions: number;
}

/** Checks that the previous release can run a data directory. @throws {RequestError} VALIDATION if it cannot */
export async function downgrade(ports: StorageBootPorts, record: NodeRecord): Promise<DowngradeOutcome> {
  // Replay the log, because the version switch may have come after the last checkpoint.
  const survivor = await openSurvivor(ports, record, { allowsEmpty: true });
  const { version: machineVersion, sessions } = survivor.machine.info;
  await survivor.close();
  if (machineVersion <= PREVIOUS_VERSION) return { changed: false, machineVersion, sessions };
  throw invalid(
    `the cluster has switched to state machine version ${machineVersion}, which the previous release cannot run`,
    'nothing was changed. To go back, restore a backup from before the upgrade into a new cluster',
  );
}
