/** Strangers at the ports of a node: some are silent, others send what is no request. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { fileURLToPath } from 'node:url';
import { AcknowledgedWriter } from '../acknowledged-writer.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { freePorts } from '../free-port.ts';
import { memoryOf } from '../memory-of.ts';
import { sleep } from '../waiting.ts';
import type { badRequests } from './bad-requests.ts';

const stranger = fileURLToPath(new URL('./stranger-main.ts', import.meta.url));
const SILENT = 1_000;
/** Of the requests, before memory is looked at first: caches and compiled code take their room. */
const WARM_UP_SHARE = 0.2;
/** A node gives a silent connection ten seconds, and looks every two. */
const SILENCE_MS = 15_000;

export interface Siege {
  readonly port: keyof typeof badRequests;
  readonly perSecond: number;
  /** Of the node whose port it is: after the first share of the requests, and at the end. */
  readonly memoryBytes: readonly [before: number, after: number];
  /** Through the whole cluster meanwhile, one after the other. */
  readonly writes: number;
  readonly longestGapMs: number;
  /** Silent connections that the node has not ended. */
  readonly silentLeft: number;
}

/** Sends `count` requests that are none to each port of the first of three nodes. */
export async function besiege(count: number): Promise<{ readonly sieges: readonly Siege[]; readonly ended: number }> {
  await using cluster = await ClusterProcess.start(0);
  const [httpPort = 0, redisPort = 0, sentinelPort = 0] = await freePorts(3);
  const ports = { '--http': httpPort, '--redis': redisPort, '--redis-sentinel': sentinelPort };
  const node = await cluster.add(Object.entries(ports).flatMap(([flag, port]) => [flag, `127.0.0.1:${port}`]));
  for (let added = 0; added < 2; added += 1) await cluster.add(['--http', 'none']);
  const nodePort = Number(node.address.slice(node.address.lastIndexOf(':') + 1));
  const sieges = [
    await siege('HTTP', httpPort, count, cluster),
    await siege('members and clients', nodePort, count, cluster),
    await siege('Redis', redisPort, count, cluster),
    await siege('Sentinel', sentinelPort, count, cluster),
  ];
  return { sieges, ended: cluster.nodes.filter(({ hasEnded }) => hasEnded).length };
}

async function siege(port: Siege['port'], number: number, count: number, cluster: ClusterProcess): Promise<Siege> {
  const pid = cluster.nodes[0]?.pid ?? 0;
  const silent = Array.from({ length: SILENT }, () => createConnection({ port: number, host: '127.0.0.1' }));
  for (const socket of silent) socket.on('error', () => {}).resume();
  const silentSinceMs = performance.now();
  const send = async (howMany: number): Promise<void> => {
    const [code] = await once(fork(stranger, [port, `${number}`, `${howMany}`]), 'exit');
    if (code !== 0) throw new Error(`who sent bad requests ended with ${code}`);
  };
  await send(Math.ceil(count * WARM_UP_SHARE));
  const before = memoryOf(pid);
  const writer = new AcknowledgedWriter(cluster.addresses, port);
  writer.start();
  const beganMs = performance.now();
  const left = Math.floor(count * (1 - WARM_UP_SHARE));
  await send(left);
  const endedMs = performance.now();
  await writer.stop();
  const memoryBytes = [before, memoryOf(pid)] as const;
  await sleep(Math.max(0, SILENCE_MS - (performance.now() - silentSinceMs)));
  const silentLeft = silent.filter(({ closed }) => !closed).length;
  for (const socket of silent) socket.destroy();
  const perSecond = (1_000 * left) / (endedMs - beganMs);
  const longestGapMs = writer.longestGapMs(beganMs, endedMs);
  return { port, perSecond, memoryBytes, writes: writer.ids.length, longestGapMs, silentLeft };
}
