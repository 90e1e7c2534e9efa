import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { PodNetwork } from '../containers/pod-network.ts';
import { requires } from '../stress-tests/criteria.ts';

const names = ['n1', 'n2', 'n3'];
const main = fileURLToPath(new URL('recovery-times-main.ts', import.meta.url));

/** Gives each node a network namespace, and runs the clients in one that reaches all of them. */
export async function proveRecoveryTimes(rounds: number): Promise<void> {
  const canPartition = process.getuid?.() === 0 && spawnSync('nft', ['--version']).status === 0;
  requires(canPartition, 'root on Linux, iproute2 and nftables, for network namespaces');
  await using scratch = await temporaryDirectory();
  await using network = await PodNetwork.make(names, scratch.path);
  const hosts = names.map((name) => ({ namespace: network.namespaceOf(name), address: network.addressOf(name) }));
  const clients = [process.execPath, ...process.execArgv, main, String(rounds), JSON.stringify(hosts)];
  const child = spawn('ip', ['netns', 'exec', network.machine, ...clients], { stdio: 'inherit' });
  assert.deepEqual(await once(child, 'exit'), [0, null]);
}
