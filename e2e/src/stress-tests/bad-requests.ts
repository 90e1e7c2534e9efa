/** Unauthenticated callers connect to the first of three nodes: some are silent, others send garbage. */
import assert from 'node:assert/strict';
import { createConnection } from 'node:net';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { AcknowledgedWriter } from '../acknowledged-writer.ts';
import type { Burst } from '../bad-requests/sender-main.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { memoryOf } from '../memory-of.ts';
import { ForkedModule } from '../program.ts';
import { assertSpeed, isSmoke } from './criteria.ts';
import { mebibytes, print } from './output.ts';

const SILENT = isSmoke ? 20 : 1_000;
/** The share of requests sent before memory is first measured, to warm up caches and compiled code. */
const WARM_UP_SHARE = 0.2;
/** A node gives a silent connection ten seconds, and checks every two. */
const SILENCE_MS = isSmoke ? 0 : 15_000;

export async function proveBadRequests(count: number): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const [httpPort = 0, redisPort = 0, sentinelPort = 0] = await freePorts(3);
  const ports = { '--http': httpPort, '--redis': redisPort, '--redis-sentinel': sentinelPort };
  const node = await cluster.add(Object.entries(ports).flatMap(([flag, port]) => [flag, `127.0.0.1:${port}`]));
  for (let added = 0; added < 2; added += 1) await cluster.add(['--http', 'none']);
  await siege(cluster, { listener: 'HTTP', port: httpPort, count });
  await siege(cluster, { listener: 'members and clients', port: Number(node.address.split(':')[1]), count });
  await siege(cluster, { listener: 'Redis', port: redisPort, count });
  await siege(cluster, { listener: 'Sentinel', port: sentinelPort, count });
}

async function siege(cluster: ClusterProcess, { listener, port, count }: Burst): Promise<void> {
  const pid = cluster.nodes[0]?.pid ?? 0;
  const main = new URL('../bad-requests/sender-main.ts', import.meta.url);
  await using sender = await ForkedModule.start<Burst, 'sent'>(main, []);
  const silent = Array.from({ length: SILENT }, () => createConnection({ port, host: '127.0.0.1' }));
  for (const socket of silent) socket.on('error', () => {}).resume();
  const silence = sleep(SILENCE_MS);
  await sender.request({ listener, port, count: Math.ceil(count * WARM_UP_SHARE) });
  const before = memoryOf(pid);
  await using writer = new AcknowledgedWriter(cluster.addresses, listener).start();
  const beganMs = performance.now();
  const left = Math.floor(count * (1 - WARM_UP_SHARE));
  await sender.request({ listener, port, count: left });
  const perSecond = (1_000 * left) / (performance.now() - beganMs);
  await writer.acknowledge(1);
  await writer.stop();
  const after = memoryOf(pid);
  await silence;
  const silentLeft = silent.filter(({ closed }) => !closed).length;
  for (const socket of silent) socket.destroy();

  print(`${listener}: ${perSecond.toFixed(0)} bad requests a second; ${mebibytes(before)}, then ${mebibytes(after)}`);
  print(`  ${writer.ids.length} writes, longest gap ${writer.longestGapMs.toFixed(0)} ms; ${silentLeft} silent left`);
  for (const { hasEnded, stderr } of cluster.nodes) assert.ok(!hasEnded, stderr);
  assert.ok(after <= before + 64 * 1_048_576, 'the memory has grown');
  assertSpeed(writer.ids.length > 1 && writer.longestGapMs <= 2_000, 'writes have stalled');
  // Pools of Redis clients open connections long before they use them, and Redis lets them.
  assertSpeed(silentLeft === 0 || listener === 'Redis' || listener === 'Sentinel', 'silent connections stay open');
}
