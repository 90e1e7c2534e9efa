import { crc32 } from 'node:zlib';
import type { FinalState } from '@holdfast/linearizability';
import { problemOf } from '@holdfast/protocol';
import { checkRestorable, SessionMachine } from '@holdfast/sessions';
import { checksum, openEngine } from '@holdfast/storage';
import { Violation } from './violation.ts';

export interface Snapshot extends FinalState {
  readonly chunks: readonly Uint8Array[];
}

/** Taking a snapshot also audits the node's records, counters and collections. */
export async function readSnapshot(node: string, machine: SessionMachine): Promise<Snapshot> {
  const snapshot = await machine.snapshotChunks();
  const chunks: Uint8Array[] = [];
  let sum = 0;
  for await (const chunk of snapshot.chunks) {
    sum = crc32(chunk, sum);
    chunks.push(Uint8Array.from(chunk));
  }
  await snapshot.release();
  return { node, applied: snapshot.meta.index, hash: String(sum), chunks };
}

/** Checks that these snapshots of one log index are equal, can be installed, and can be restored as a backup. */
export async function checkSnapshots([first, ...others]: readonly Snapshot[]): Promise<void> {
  if (first === undefined) return;
  const other = others.find(({ hash }) => hash !== first.hash);
  if (other !== undefined) {
    throw new Violation(
      'equal snapshots',
      `at ${first.applied} ${first.node} has ${first.hash}, and ${other.node} has ${other.hash}`,
    );
  }
  const read = async function* (): AsyncGenerator<Uint8Array> {
    for (const chunk of first.chunks) yield chunk.slice();
  };
  try {
    const engine = await openEngine({ backend: 'memory', directory: '' });
    await (await SessionMachine.install(engine, read(), { hashBytes: checksum })).close();
    await engine.close();
    await checkRestorable(read, checksum);
  } catch (error) {
    throw new Violation('the state can be restored', problemOf(error).slice(0, 1_000));
  }
}
