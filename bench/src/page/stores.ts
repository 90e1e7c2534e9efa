/** The stores that serve the pages. Each has a server in every zone. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { install, valkeyBin } from '../../../e2e/src/applications/install.ts';
import { Program, runProgram } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import type { Scene } from '../processes.ts';
import { etcd } from '../systems/etcd.ts';
import { holdfast } from '../systems/holdfast.ts';
import { redis } from '../systems/redis.ts';
import { type ZoneNetwork, zones } from './zones.ts';

const READY_TIMEOUT_MS = 60_000;

export interface Store {
  readonly kind: 'holdfast' | 'valkey' | 'etcd';
  readonly title: string;
  /** Holds the processes whose CPU time counts. */
  readonly scene: Scene;
  /** Where the application of each zone connects. */
  readonly addresses: readonly string[];
  readonly password?: string | undefined;
}

export function urlOf({ addresses, password }: Store, zone: number): string {
  return `redis://${password === undefined ? '' : `:${password}@`}${addresses[zone]}`;
}

async function versionOf(...command: string[]): Promise<string> {
  return /\d+\.\d+\.\d+/.exec((await runProgram([...command, '--version'])).stdout)?.[0] ?? '';
}

/**
 * A proxy in each zone knows all nodes. Proxies draw their first node at random, which would make a run a matter of luck.
 * So the draw is fixed at its average: the proxy in the leader's zone starts on its own node, and the other two on each
 * other's. A proxy starts on an address that it recognizes as loopback, so the other nodes are given as 0.0.0.0, which
 * Linux also routes there.
 */
export async function startHoldfast(
  scene: Scene,
  network: ZoneNetwork,
  program: string,
  hasLeases = false,
): Promise<Store> {
  const secretFile = join(scene.directory, 'root-secret');
  await writeFile(secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  const flags = ['--token-file', secretFile, ...(hasLeases ? ['--lease-reads'] : [])];
  const nodes = await holdfast('proxy', async () => flags, program).start(scene, process.execPath);
  const leader = await nodes.leader();
  await nodes.close?.();
  const addresses: string[] = [];
  for (const zone of zones) {
    const first = zone === leader ? zone : zones.find((other) => other !== zone && other !== leader);
    const known: string[] = [];
    for (const [at, address] of nodes.addresses.entries()) {
      const reached = at === zone ? address : await network.remote(address);
      known.push(at === first ? reached : reached.replace('127.0.0.1', '0.0.0.0'));
    }
    const listen = `127.0.0.1:${await freePort()}`;
    const proxy = new Program([process.execPath, program, 'proxy', '--node', known.join(), '--redis', listen]);
    scene.servers.push(proxy);
    await proxy.printed(/^ready /m, READY_TIMEOUT_MS);
    addresses.push(listen);
  }
  const title = `Holdfast ${await versionOf(process.execPath, program)}${hasLeases ? ', leases' : ''}`;
  return { kind: 'holdfast', title, scene, addresses, password: nodes.password };
}

/** All zones use the primary, because a replica can miss a logout. It waits for neither its disk nor a replica. */
export async function startValkey(scene: Scene, network: ZoneNetwork): Promise<Store> {
  await install(['valkey']);
  const program = join(valkeyBin, 'valkey-server');
  const [primary = ''] = (await redis.start(scene, program)).addresses;
  const client = new Redis(`redis://${primary}`);
  const replicaPorts = [...(await client.info('replication')).matchAll(/,port=(\d+)/g)].map(([, port]) => Number(port));
  for (const server of [client, ...replicaPorts.map((port) => new Redis(port, '127.0.0.1'))]) {
    await server.config('SET', 'appendfsync', 'everysec');
    server.disconnect();
  }
  const remote = await network.remote(primary);
  return { kind: 'valkey', title: `Valkey ${await versionOf(program)}`, scene, addresses: [primary, remote, remote] };
}

/** Each zone uses its own member. */
export async function startEtcd(scene: Scene, program: string): Promise<Store> {
  const { addresses } = await etcd.start(scene, program);
  return { kind: 'etcd', title: `etcd ${await versionOf(program)}`, scene, addresses };
}
