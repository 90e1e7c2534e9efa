import type { Command } from '@holdfast/protocol';
import { restoreChunks } from '../src/index.ts';
import { type Driven, each, options, takeSnapshot } from './harness.ts';

export async function backUp({ machine }: Driven, chunkBytes = 2_000): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  const snapshot = each((await takeSnapshot(machine)).chunks);
  for await (const { chunk } of restoreChunks(snapshot, options.hashBytes, chunkBytes)) chunks.push(chunk);
  return chunks;
}

/** Makes the same checks as a node that receives the commands. */
export async function restore(
  node: Driven,
  timeMs: number,
  chunks: readonly Uint8Array[],
  mode: 'replace' | 'merge',
  deletedAfter: number | null = null,
) {
  const { restores } = node.machine;
  const run = (command: Command): void => {
    const reply = node.apply(timeMs, command);
    if (!reply.ok) throw Object.assign(new Error(JSON.stringify(reply.failure)), reply.failure);
  };
  run({ type: 'restore-begin', restoreId: 'r', mode, deletedAfter });
  try {
    for (const [number, chunk] of chunks.entries()) run({ type: 'restore-chunk', restoreId: 'r', number, chunk });
    const commit = { type: 'restore-commit', restoreId: 'r', chunks: chunks.length } as const;
    run(await restores.proposalCheck.checkCommit(commit));
  } catch (error) {
    run({ type: 'restore-drop', restoreId: 'r' });
    throw error;
  }
  await restores.finish(() => false);
  return restores.outcome('r');
}
