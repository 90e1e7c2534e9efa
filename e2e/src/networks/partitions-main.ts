/** No partition and no reset may end a node, however little CPU time the node gets. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { integerOptions } from '../stress-tests/options.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { isolated } from './isolation.ts';
import { from, Site } from './site.ts';

/** On both sides of the timeouts for opening a stream, 3 s, and for a silent connection, 4 s. */
const PARTITIONS_MS = [8_000, 1_000, 3_100, 4_200, 2_900];
const WRITERS_PER_NODE = 4;
const options = integerOptions({ partitions: 100 }, ['clone']);

await isolated(options.clone, async (sandbox) => {
  const core = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  await using site = await Site.create(sandbox, { size: 5, through: ['taskset', '-c', core] });
  await site.start();
  const { hosts } = site;
  const peers = `${from(hosts)} iifname eth0`;
  const acknowledged: string[] = [];
  let isLoading = true;
  let serial = 0;
  const load = hosts.map(async (host) => {
    await using client = site.client([host], 2_000);
    await inParallel(WRITERS_PER_NODE, WRITERS_PER_NODE, async () => {
      while (isLoading) {
        const id = `session-${serial++}`;
        const stored = await client.store(id, { padding: 'x'.repeat((serial % 8) * 1_000) }).catch(() => undefined);
        if (stored === undefined) await sleep(50);
        else acknowledged.push(id);
      }
    });
  });
  const assertRunning = (): void => {
    for (const { name, node } of hosts) assert.ok(!node.hasEnded, `${name} exited:\n${node.stderr.slice(-2_000)}`);
  };
  const untilServing = async (): Promise<void> => {
    const before = acknowledged.length;
    await until('the cluster acknowledges writes', async () => {
      assertRunning();
      return acknowledged.length > before + WRITERS_PER_NODE * hosts.length;
    });
  };

  await untilServing();
  print(`five nodes serve on core ${core}`);
  const startedAtMs = performance.now();
  for (let round = 1; round <= options.partitions; round++) {
    await site.filter(hosts, `${peers} drop`);
    await sleep(PARTITIONS_MS[(round - 1) % PARTITIONS_MS.length] ?? 0);
    await site.filter(hosts);
    await sleep(Math.random() * 1_000);
    // Some resets hit the connections of the nodes while those reconnect, and some hit them under load.
    if (round % 4 === 0) await untilServing();
    await site.filter(hosts, `${peers} meta l4proto tcp numgen random mod 5 0 reject with tcp reset`);
    await sleep(500);
    await site.filter(hosts);
    await sleep(500);
    assertRunning();
    if (round % 5 === 0) print(`${round} partitions in ${seconds(performance.now() - startedAtMs)}`);
  }
  await untilServing();
  isLoading = false;
  await Promise.all(load);

  await using reader = site.client(hosts, 60_000);
  await inParallel(acknowledged.length, 64, async (index) => {
    const id = acknowledged[index] ?? '';
    assert.ok(await reader.get(id), `the acknowledged write of ${id} was lost`);
  });
  assertRunning();
  print(
    `${options.partitions} partitions, each with resets: no node exited, and all ${acknowledged.length} acknowledged writes are stored`,
  );
});
