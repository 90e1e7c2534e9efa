/** The initial state of a cluster that several nodes bootstrap together. */
import type { SnapshotMeta } from '@holdfast/raft';
import { SessionMachine } from '@holdfast/sessions';
import { type InitialMember, type NodeRecord, noCompression, openEngine, SnapshotFiles } from '@holdfast/storage';
import type { StorageBootPorts } from './storage-boot-ports.ts';

/**
 * Saves the initial state as an ordinary snapshot, so that later starts need no special case. Each initial member
 * computes the same snapshot. It lists them all as voters, so even the first write needs a majority of them.
 */
export async function saveBootstrapState(
  { disk, directory, compression, keyring, randomBytes, hashBytes, yieldTurn }: StorageBootPorts,
  { clusterId, shards }: NodeRecord,
  initialMembers: readonly InitialMember[],
): Promise<SnapshotMeta> {
  const voters = initialMembers.map(({ nodeId }) => nodeId);
  const conf = { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const bootstrap = { index: 1, term: 1, conf, members: initialMembers };
  const envelope = { compression: compression ?? noCompression, keyring, randomBytes };
  const files = await SnapshotFiles.open(disk, directory.snapshotDirectory, clusterId, envelope);
  const engine = await openEngine({ backend: 'memory', directory: directory.engineDirectory });
  try {
    const machine = await SessionMachine.open(engine, { shards, hashBytes, yieldTurn, bootstrap });
    const { meta, chunks, release } = await machine.snapshotChunks();
    // An interrupted start may already have saved the snapshot.
    if (files.newest() === undefined) await files.keep(meta, chunks);
    await release();
    return meta;
  } finally {
    await engine.close();
  }
}
