/** Joins a fourth node to three that hold many sessions, which takes a snapshot, while stores and reads go on. */
import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { quantile, timed } from '../costs/timing.ts';
import { holdTheSame } from '../faults/members.ts';
import { writeUntilTrimmed } from '../log-trimming.ts';
import { sampleValue } from '../workload.ts';
import { assertSpeed, isSmoke } from './criteria.ts';
import { print, seconds } from './output.ts';

const BASELINE_MS = isSmoke ? 200 : 10_000;
/** A follower that hears nothing for so long asks for votes. */
const ELECTION_TIMEOUT_MS = 500;
const FLAGS = ['--log-keep-size', '4M'];

export async function proveSnapshot(sessions: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3, FLAGS);
  await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  await inParallel(sessions, 512, (number) => client.store(`s-${number}`, sampleValue(number)));
  const leader = await until('a leader', () => cluster.leader());
  await writeUntilTrimmed(leader.dataDirectory, () => client.store('filler', sampleValue(0, 2_000_000)));
  const three = [...cluster.nodes];
  await longestDelay('before', three, () => sleep(BASELINE_MS));
  const worstMs = await longestDelay('meanwhile', three, async () => {
    const beganMs = performance.now();
    await cluster.add(FLAGS);
    print(
      `a fourth node was filled with ${sessions} sessions, and voted after ${seconds(performance.now() - beganMs)}`,
    );
  });
  const fourth = cluster.nodes[3] ?? assert.fail();
  assertSpeed((await cluster.leader()) === leader, 'the leader has changed');
  await until('all four nodes have the same hashes', () => holdTheSame(fourth, 4));
  await using atFourth = new Client({ nodes: [fourth.address], timeoutMs: 60_000 });
  assert.equal(await atFourth.count({ prefix: 's-' }), sessions);
  assertSpeed(worstMs < ELECTION_TIMEOUT_MS, 'a request took as long as an election timeout');
}

/**
 * The longest of many stores, and of stale reads of each node: no heartbeat of that node can have waited longer for its
 * event loop.
 */
async function longestDelay(when: string, nodes: readonly NodeProcess[], work: () => Promise<void>): Promise<number> {
  let isOver = false;
  const probe = async (name: string, addresses: string[], send: (client: Client, n: number) => Promise<unknown>) => {
    await using client = new Client({ nodes: addresses, timeoutMs: 60_000 });
    const tookMs: number[] = [];
    await send(client, 0);
    for (; !isOver; await sleep(2)) await timed(tookMs, () => send(client, tookMs.length));
    print(`longest ${name} ${when}: ${quantile(tookMs, 1).toFixed(0)} ms`);
    return quantile(tookMs, 1);
  };
  const all = nodes.map(({ address }) => address);
  const probes = [
    probe('store', all, (client, number) => client.store(`probe-${number % 100}`, number)),
    ...nodes.map(({ name, address }) => probe(`read of ${name}`, [address], (at) => at.get('s-0', { stale: true }))),
  ];
  await work().finally(() => (isOver = true));
  return Math.max(...(await Promise.all(probes)));
}
