import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Client } from '@holdfast/client';
import { command, NodeProcess } from '../../../e2e/src/cluster-process.ts';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import type { SystemName } from '../model.ts';
import { type Scene, waitFor } from '../processes.ts';
import type { RunningSystem, System } from './system.ts';

/**
 * @param flagsOf further flags of every node, given a directory that goes with them
 * @param program the command to run. Default: that of this clone
 */
export function holdfast(
  name: SystemName,
  flagsOf: (directory: string) => Promise<readonly string[]>,
  program = command,
): System {
  return {
    name,
    program: undefined,
    start: async (scene) => start(name, scene, program, await flagsOf(scene.directory)),
  };
}

async function start(
  name: SystemName,
  scene: Scene,
  program: string,
  flags: readonly string[],
): Promise<RunningSystem> {
  const listeners = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
  const addresses = listeners.slice(0, 3);
  const redisAddresses = listeners.slice(3);
  const members: { readonly node: NodeProcess; start(): Promise<void> }[] = [];
  for (const [index, address] of addresses.entries()) {
    const node = new NodeProcess(`n${index + 1}`, join(scene.directory, `n${index + 1}`), [], scene.launcher);
    const all = [
      ...['--name', node.name, '--listen', address, '--advertise', await scene.peerAddress(address)],
      ...['--redis', redisAddresses[index] ?? ''],
      ...members.flatMap((member) => ['--join', member.node.address]),
      ...flags,
      // Only the measured clients use a token.
      ...(flags.includes('--token-file') ? ['--auth', 'remote'] : []),
    ];
    members.push({ node, start: () => node.start(all, program) });
    scene.servers.push(node);
    await node.start(all, program);
  }
  const client = new Client({ nodes: addresses });
  const status = () => client.execute({ type: 'status' }, { timeoutMs: 5_000 });
  let password: string | undefined;
  try {
    await waitFor('three voters', 30_000, async () => {
      const voters = (await status()).nodes.filter(({ role }) => role === 'leader' || role === 'follower');
      return voters.length === 3 ? true : undefined;
    });
    if (flags.includes('--token-file')) password = await createToken(program, addresses);
  } catch (error) {
    await client.close();
    throw error;
  }
  // Used only before and after measurements: the client process that is measured has its own connection.
  const leader = () =>
    waitFor('a leader', 30_000, async () => {
      const { leader } = await status();
      const index = members.findIndex(({ node }) => node.name === leader);
      return index < 0 ? undefined : index;
    });
  return {
    name,
    addresses,
    redisAddresses,
    password,
    leader,
    skipRefreshes(isOn) {
      const keys = { pattern: '*', db: 0 };
      const policy = { type: 'set-policy', ...keys, stayDeletedMs: 3_600_000, touchAfterPercent: 1 } as const;
      return client.execute(isOn ? policy : { type: 'remove-policy', ...keys });
    },
    async kill(index) {
      const member = members[index];
      if (member === undefined) throw new Error(`there is no node ${index}`);
      await member.node.kill();
      return member.start;
    },
    close: () => client.close(),
  };
}

async function createToken(program: string, addresses: readonly string[]): Promise<string> {
  const words = [program, 'token', 'create', 'bench', '--role', 'app', '--node', addresses.join()];
  return (await promisify(execFile)(process.execPath, words)).stdout.trim();
}
