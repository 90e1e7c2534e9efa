import type { RunningNode } from '../cluster/node.ts';
import type { WorkloadClient } from '../workload/workload-client.ts';
import type { World } from '../world/world.ts';
import { Violation } from './violation.ts';

/** After a cleanup, no expired session is stored. @param client connected to `node` */
export async function checkSweep(
  { scheduler, model, counts }: World,
  client: WorkloadClient,
  node: RunningNode,
): Promise<void> {
  const { logTimeMs } = node.replica.machine;
  while ((await client.query({ type: 'cleanup' })) === undefined) await scheduler.sleep(100);
  for (const id of model.history.at().ids()) {
    const record = node.replica.machine.get(id);
    if (record === undefined) counts.swept += 1;
    else if ((record.expiresAt ?? Number.POSITIVE_INFINITY) <= logTimeMs)
      throw new Violation('expired sessions are swept', `${id} is still stored after a cleanup`);
  }
}
