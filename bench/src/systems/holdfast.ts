import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { freePorts } from '../free-port.ts';
import type { SystemName } from '../model.ts';
import { type Scene, waitFor } from '../processes.ts';
import type { RunningSystem, System } from './system.ts';

export function commandIn(clone: string): string {
  return join(clone, 'packages', 'cli', 'bin', 'holdfast.js');
}

export const command = commandIn(join(dirname(fileURLToPath(import.meta.url)), '..', '..', '..'));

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
  const ports = await freePorts(3);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const [first = ''] = addresses;
  for (const [index, address] of addresses.entries()) {
    const join = index === 0 ? [] : ['--join', first];
    await startNode(scene, program, `n${index + 1}`, ['--listen', address, ...join, ...flags, ...flagsOfNode(index)]);
  }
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

/** Starts one node with the published command and waits for its `ready` line. */
async function startNode(scene: Scene, program: string, name: string, args: readonly string[]): Promise<void> {
  let ready = false;
  const all = ['start', '--name', name, '--data', join(scene.directory, name), '--backend', 'disk', ...args];
  const child = scene.start(`holdfast-${name}`, process.execPath, [program, ...all], (line) => {
    ready ||= line.startsWith('ready ');
  });
  await waitFor(`${name} ready`, 30_000, async () => {
    if (child.exitCode !== null) throw new Error(`it ended with exit code ${child.exitCode}`);
    return ready ? true : undefined;
  });
}
