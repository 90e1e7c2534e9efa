import type { Answers } from '@holdfast/protocol';
import { restoreChunks } from '@holdfast/sessions';
import { checksum } from '@holdfast/storage';
import type { RunningNode } from '../cluster/node.ts';
import type { WorkloadClient } from '../workload/workload-client.ts';
import type { World } from '../world/world.ts';
import { Violation } from './violation.ts';

const RETRY_MS = 100;

/** Deletes every collection through `node`, and checks that no pages (the records that store collection members) remain. */
export async function checkForOrphanPages(
  { scheduler, counts }: World,
  client: WorkloadClient,
  node: RunningNode,
): Promise<void> {
  const pages = await countPages(node);
  if (pages === 0) return;
  const { replica } = node;
  const retry = () => scheduler.sleep(RETRY_MS);
  for (let cursor: string | null = null; ; await retry()) {
    const page = (await client.query({ type: 'list', filter: {}, limit: 1_000, cursor })) as
      | Answers['list']
      | undefined;
    if (page === undefined) continue;
    const ids = page.items.map(({ id }) => id).filter((id) => replica.machine.get(id)?.collectionBytes);
    if (ids.length > 0) await client.submit({ type: 'delete', ids });
    else if (page.cursor === null) break;
    else cursor = page.cursor;
  }
  // The listing omits expired collections, so remove those with a cleanup.
  while ((await client.query({ type: 'cleanup' })) === undefined) await retry();
  while (replica.machine.hasGarbage) await retry();
  const orphans = await countPages(node);
  if (orphans > 0) throw new Violation('no orphan pages', `${orphans} pages remain after all collections were deleted`);
  counts.pagesFreed += pages;
}

async function countPages({ replica }: RunningNode): Promise<number> {
  const { chunks, release } = await replica.machine.snapshotChunks();
  let pages = 0;
  // With this chunk size, each record is a chunk of its own.
  for await (const { sessions } of restoreChunks(chunks, checksum, 1)) pages += 1 - sessions;
  await release();
  return pages;
}
