/** Every bulk call of every store, with default options, while a visitor reads a session through the same client. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { GCProfiler, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Client } from '@holdfast/client';
import { HoldfastStore } from '../../../packages/adapters/express-session/src/index.ts';
import { Keyv5Holdfast, Keyv6Holdfast } from '../../../packages/adapters/keyv/src/index.ts';
import { holdfastDriver } from '../../../packages/adapters/unstorage/src/index.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { SecuredCluster } from '../access/secured-cluster.ts';
import { markdownTable } from '../markdown-table.ts';
import { assertSpeed, isSmoke, requires } from '../stress-tests/criteria.ts';
import { mebibytes, print, seconds } from '../stress-tests/output.ts';
import { expressSteps, fill, keyvSteps, type Measure, sessionOf, unstorageSteps } from './bulk-steps.ts';
import { valkeyTimes } from './valkey-times.ts';

const READ_MS_MAX = 200;
/** The heap may grow by this much in any call, and by the second amount for each entry of its arguments or result. */
const FIXED_BYTES_MAX = 64 * 1_048_576;
const ENTRY_BYTES_MAX = 1_024;

interface Costs {
  readonly tookMs: number;
  readonly slowestReadMs: number;
  readonly heapGrowthBytes: number;
}

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

export async function proveBulkCalls(size: number): Promise<void> {
  requires(isSmoke || spawnSync('micromamba', ['--version']).status === 0, 'micromamba');
  const keys = Array.from({ length: size }, (_, at) => `key-${at}`);
  await using cluster = await SecuredCluster.create();
  for (let count = isSmoke ? 1 : 3; count > 0; count -= 1) await cluster.add();
  const token = await cluster.createToken('web', '--prefix', 'app:');
  await using client = new Client({ nodes: cluster.processes.addresses, token });
  const optionsFor = (name: string) => ({ client, prefix: `app:${name}:`, ...(isSmoke && { timeoutMs: 60_000 }) });
  const outages: string[] = [];
  const sessionStore = (name: string, options = {}): HoldfastStore =>
    new HoldfastStore({ ...optionsFor(name), onUnavailable: 'no-session', ...options }).on('disconnect', () =>
      outages.push(name),
    );
  const visitors = sessionStore('visitors');
  await visitors.set('ada', sessionOf('ada'));

  const results: (Costs & { readonly name: string; readonly bytesMax: number })[] = [];
  const measure =
    (store: string): Measure =>
    async (call, memory, run) => {
      const [result, costs] = await withCosts(visitors, run);
      const name = `${store} ${call}`;
      results.push({ ...costs, name, bytesMax: FIXED_BYTES_MAX + (memory === 'linear' ? size * ENTRY_BYTES_MAX : 0) });
      print(`${name}: ${cellsOf(costs).join(', ')}`);
      return result;
    };
  await expressSteps(sessionStore('express'), keys, measure('express'));
  // The stores for Fastify, Koa, Hono and React Router share this call, and have no other bulk call.
  const ofOneUser = sessionStore('user', { user: () => 'bot' });
  await fill(ofOneUser, keys);
  assert.equal(await measure('express')('destroyByUser', 'constant', () => ofOneUser.destroyByUser('bot')), size);
  assert.equal(await ofOneUser.length(), 0);
  await keyvSteps(new Keyv5Holdfast(optionsFor('keyv5')), keys, measure('keyv 5'));
  await keyvSteps(new Keyv6Holdfast(optionsFor('keyv6')), keys, measure('keyv 6'));
  await unstorageSteps(holdfastDriver(optionsFor('unstorage')), keys, measure('unstorage'));

  await Promise.all(cluster.processes.nodes.map((node) => node.kill()));
  const onValkey = isSmoke ? undefined : await valkeyTimes(keys, cluster.directory);
  const rows = results.map((result) => [result.name, ...cellsOf(result), onValkey?.get(result.name) ?? '']);
  print(markdownTable([['call', 'time', 'slowest read', 'heap growth', 'time on Valkey'], ...rows], 1));
  assert.deepEqual(outages, [], 'a store has reported an outage');
  for (const { name, heapGrowthBytes, bytesMax } of results)
    assert.ok(heapGrowthBytes <= bytesMax, `${name} took too much memory`);
  for (const { name, slowestReadMs } of results)
    assertSpeed(slowestReadMs < READ_MS_MAX, `a read was slow during ${name}`);
}

function cellsOf({ tookMs, slowestReadMs, heapGrowthBytes }: Costs): string[] {
  return [seconds(tookMs), `${Math.round(slowestReadMs)} ms`, mebibytes(heapGrowthBytes)];
}

/** The heap is measured after each full garbage collection, the last of which still finds the result alive. */
async function withCosts<T>(visitors: HoldfastStore, run: () => T | Promise<T>): Promise<[T, Costs]> {
  collectGarbage();
  const beforeBytes = getHeapStatistics().used_heap_size;
  const profiler = new GCProfiler();
  profiler.start();
  const startMs = performance.now();
  let [tookMs, slowestReadMs] = [0, 0];
  const visit = async (): Promise<void> => {
    for (; tookMs === 0; await sleep(10)) {
      const sentAtMs = performance.now();
      assert.ok(await visitors.get('ada'), 'the visitor has lost the session');
      slowestReadMs = Math.max(slowestReadMs, performance.now() - sentAtMs);
    }
  };
  const [, result] = await Promise.all([
    visit(),
    Promise.resolve(run()).finally(() => {
      tookMs = performance.now() - startMs;
    }),
  ]);
  collectGarbage();
  const full = profiler.stop().statistics.filter(({ gcType }) => gcType === 'MarkSweepCompact');
  assert.ok(full.length > 0, 'no garbage collection was recorded');
  const peakBytes = Math.max(beforeBytes, ...full.map(({ afterGC }) => afterGC.heapStatistics.usedHeapSize));
  return [result, { tookMs, slowestReadMs, heapGrowthBytes: peakBytes - beforeBytes }];
}
