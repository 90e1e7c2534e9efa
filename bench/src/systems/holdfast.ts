import { Client } from '@holdfast/client';
import { ClusterProcess, command } from '../../../e2e/src/cluster-process.ts';
import type { SystemName } from '../model.ts';
import { type Scene, waitFor } from '../processes.ts';
import type { RunningSystem, System } from './system.ts';

/**
 * @param flagsOf further flags of every node, given a directory that goes with them
 * @param program the command to run. Default: that of this clone
 * @param flagsOfNode further flags of one node, by its place
 */
export function holdfast(
  name: SystemName,
  flagsOf: (directory: string) => Promise<readonly string[]> = async () => [],
  program = command,
  flagsOfNode: (index: number) => readonly string[] = () => [],
): System {
  return {
    name,
    program: undefined,
    start: async (scene) => start(name, scene, program, await flagsOf(scene.directory), flagsOfNode),
  };
}

async function start(
  name: SystemName,
  scene: Scene,
  program: string,
  flags: readonly string[],
  flagsOfNode: (index: number) => readonly string[],
): Promise<RunningSystem> {
  const cluster = await ClusterProcess.start(0, [], scene.directory);
  try {
    for (const index of [0, 1, 2]) await cluster.add([...flags, ...flagsOfNode(index)], [], program);
  } finally {
    scene.servers.push(...cluster.nodes);
  }
  const { addresses } = cluster;
  const client = new Client({ nodes: addresses });
  const status = () => client.execute({ type: 'status' }, { timeoutMs: 5_000 });
  try {
    await waitFor('three voters', 30_000, async () => {
      const voters = (await status()).nodes.filter(({ role }) => role === 'leader' || role === 'follower');
      return voters.length === 3 ? true : undefined;
    });
  } catch (error) {
    await client.close();
    throw error;
  }
  // Only questions before and after measurements: the client process that is measured has its own connection.
  const leader = () =>
    waitFor('a leader', 30_000, async () => {
      const { leader, nodes } = await status();
      const address = nodes.find(({ name }) => name === leader)?.address;
      const index = addresses.indexOf(address ?? '');
      return index < 0 ? undefined : index;
    });
  return {
    name,
    addresses,
    leader,
    durability: 'fsync on a majority',
    close: () => client.close(),
  };
}
