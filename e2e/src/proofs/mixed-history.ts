import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PodNetwork } from '../containers/pod-network.ts';
import { print } from './telling.ts';

const names = ['n1', 'n2', 'n3'];

export function proveMixedHistory(rounds: number): Promise<boolean> {
  return runInNamespaces(new URL('../mixed-history/main.ts', import.meta.url), rounds);
}

export function proveRedisOrder(rounds: number): Promise<boolean> {
  return runInNamespaces(new URL('../mixed-history/redis-order-main.ts', import.meta.url), rounds);
}

async function runInNamespaces(main: URL, rounds: number): Promise<boolean> {
  if (process.getuid?.() !== 0 || spawnSync('nft', ['--version']).status !== 0) {
    print('partitions need network namespaces: run this as root on Linux, with iproute2, nftables and openssl');
    return false;
  }
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-mixed-'));
  try {
    await using network = await PodNetwork.make(names, directory);
    // Other machines get sessions over HTTP only with TLS.
    const pem = { certificateFile: join(directory, 'certificate.pem'), keyFile: join(directory, 'key.pem') };
    const addresses = `subjectAltName=${names.map((name) => `IP:${network.addressOf(name)}`).join(',')}`;
    const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=nodes', '-addext', addresses];
    execFileSync('openssl', [...request, '-out', pem.certificateFile, '-keyout', pem.keyFile], { stdio: 'pipe' });
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: pem.certificateFile };
    const places = names.map((name) => ({
      namespace: network.namespaceOf(name),
      address: network.addressOf(name),
      ...pem,
    }));
    const clients = [
      process.execPath,
      ...process.execArgv,
      fileURLToPath(main),
      String(rounds),
      JSON.stringify(places),
    ];
    const child = spawn('ip', ['netns', 'exec', network.machine, ...clients], { stdio: 'inherit', env });
    const [code] = await once(child, 'exit');
    return code === 0;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
