import { ClusterProcess } from '../cluster-process.ts';
import { type TouchCost, touches } from '../touches.ts';
import { print } from './telling.ts';

const NODES = 3;

export async function proveTouches(durationS: number): Promise<boolean> {
  const show = (what: string, { requests, entries, diskBytes }: TouchCost) => {
    const written = diskBytes === null ? 'not counted here' : `${(diskBytes / 1_048_576).toFixed(1)} MiB`;
    print(`${what}: ${requests} requests, ${entries} log entries, written to the disk of the three nodes: ${written}`);
  };
  await using cluster = await ClusterProcess.start(NODES);
  const { everyTouch, skipBelow } = await touches(cluster, Math.min(100_000, durationS * 2_000), durationS);
  show('every touch written', everyTouch);
  show('skipBelow 0.01', skipBelow);
  return skipBelow.entries > 0 && 2 * skipBelow.entries <= everyTouch.entries;
}
