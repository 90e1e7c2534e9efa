import { Log, MemoryDisk, StorageError } from '@holdfast/storage';
import type { Machine } from '../cluster/machine.ts';
import { DATA_DIRECTORY } from '../cluster/platform.ts';
import type { World } from '../world/world.ts';
import { Violation } from './violation.ts';

/** An idle log records its durable length within a second. The extra 100 ms allow for a slow sync. */
const IDLE_MS = 1_100;
const IDLE_WAITS_MAX = 4;
const RECORD_MAGIC = 'HFRC';

/** Zeroes the last records in a copy of an idle log. Opening the copy must report damage, or still yield every entry. */
export async function checkDurableEnd({ scheduler, random }: World, machine: Machine): Promise<void> {
  const { node, member } = machine;
  let lastIndex: number | undefined;
  // Wait until the log stops growing: access statistics and expiry add entries after the last request.
  for (let left = IDLE_WAITS_MAX; left > 0 && lastIndex !== node?.stored.log.lastIndex(); left -= 1) {
    lastIndex = node?.stored.log.lastIndex();
    await scheduler.sleep(IDLE_MS);
  }
  if (node === undefined || member === undefined || machine.node !== node) return;
  if (node.stored.log.lastIndex() !== lastIndex) return;
  const disk = new MemoryDisk();
  disk.restore(machine.disk.copy());
  const directory = `${DATA_DIRECTORY}/log`;
  const path = `${directory}/${(await disk.list(directory))
    .filter((name) => name.endsWith('.log'))
    .sort()
    .at(-1)}`;
  const bytes = Buffer.from(disk.contents(path));
  // Search by the current segment ID, because a recycled file may end in stale records.
  const segmentId = bytes.subarray(8, 16);
  const from = bytes.lastIndexOf(RECORD_MAGIC, bytes.lastIndexOf(segmentId, bytes.lastIndexOf(segmentId) - 1));
  if (from < 0) return;
  for (let at = from; at < bytes.length; at += 1) if (bytes[at]) disk.corrupt(path, at, bytes[at]);
  const options = { directory, clusterId: member.clusterId, nodeId: member.nodeId, randomBytes: random.disk.bytes };
  const log = await Log.open(disk, { ...options, segmentSizeBytes: 4_096 }).catch((error: unknown) => {
    if (!(error instanceof StorageError) || error.code !== 'LOG_DAMAGED') throw error;
  });
  await log?.close();
  if (log === undefined || log.lastIndex() === lastIndex) return;
  const problem = `${machine.who} takes the loss of entries ${log.lastIndex() + 1} to ${lastIndex} for a torn write`;
  throw new Violation('damage to an idle log is reported', problem);
}
