import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { PodNetwork } from '../containers/pod-network.ts';
import { requires } from './criteria.ts';

const names = ['n1', 'n2', 'n3'];
const main = fileURLToPath(new URL('../mixed-history/main.ts', import.meta.url));

export async function proveInNamespaces(
  test: 'mixed-history' | 'redis-order' | 'lease-history',
  size: number,
): Promise<void> {
  const canPartition = process.getuid?.() === 0 && spawnSync('nft', ['--version']).status === 0;
  requires(canPartition, 'root on Linux, iproute2, nftables and openssl, for network namespaces');
  await using scratch = await temporaryDirectory();
  const directory = scratch.path;
  await using network = await PodNetwork.make(names, directory);
  // Other machines get sessions over HTTP only with TLS.
  const pem = { certificateFile: join(directory, 'certificate.pem'), keyFile: join(directory, 'key.pem') };
  const addresses = `subjectAltName=${names.map((name) => `IP:${network.addressOf(name)}`).join(',')}`;
  const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=nodes', '-addext', addresses];
  execFileSync('openssl', [...request, '-out', pem.certificateFile, '-keyout', pem.keyFile], { stdio: 'pipe' });
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: pem.certificateFile };
  const hosts = names.map((name) => ({
    namespace: network.namespaceOf(name),
    address: network.addressOf(name),
    ...pem,
  }));
  const clients = [process.execPath, ...process.execArgv, main, test, String(size), JSON.stringify(hosts)];
  const child = spawn('ip', ['netns', 'exec', network.machine, ...clients], { stdio: 'inherit', env });
  assert.deepEqual(await once(child, 'exit'), [0, null]);
}
