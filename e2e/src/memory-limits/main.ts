/** Runs misbehaving clients against nodes with real memory limits. Linux only. */
import { randomBytes } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { Client } from '@holdfast/client';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { AcknowledgedWriter, missingSessions } from '../acknowledged-writer.ts';
import { holdfast, type NodeProcess } from '../cluster-process.ts';
import { ForkedModule, runProgram } from '../program.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import { mebibytes, print, seconds } from '../stress-tests/output.ts';
import { favorEventLoop } from './event-loop-priority.ts';
import { GoodClient } from './good-client.ts';
import { LimitedCluster } from './limited-cluster.ts';
import { combinations, floodPrefix, largeKeys, loads } from './loads.ts';
import type { LoadRequest } from './loads-main.ts';

const capacities = [
  { name: 'capacity', flags: [], sizeBytes: 512, sessionsMin: 400_000 },
  { name: 'memory-backend', flags: ['--backend', 'memory'], sizeBytes: 20_000, sessionsMin: 2_000 },
];
type Capacity = (typeof capacities)[number];
const SESSIONS_MAX = 20_000_000;
const singleNodeScenarios = [...capacities.map(({ name }) => name), 'no-descriptors'];
const allScenarios = [...Object.keys(loads), ...Object.keys(combinations), ...singleNodeScenarios];
const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '300' },
    limits: { type: 'string', default: '256,512' },
    nodes: { type: 'string', default: '3' },
    only: { type: 'string', default: allScenarios.join() },
    'election-timeout': { type: 'string' },
    'load-nice': { type: 'string', default: '0' },
    verbose: { type: 'boolean', default: false },
  },
});
/** The nodes and the loads cannot each have a core. */
const isHostShared = availableParallelism() <= Number(values.nodes);
const scenarios = values.only.split(',');
if (!scenarios.every((name) => allScenarios.includes(name))) throw new Error(`--only takes ${allScenarios.join(', ')}`);

const trace = values.verbose ? print : () => {};
let hasFailed = false;
let running: LimitedCluster | undefined;
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => void Promise.resolve(running?.[Symbol.asyncDispose]()).then(() => process.exit(1)));
}

/** Prints the result of a scenario. @returns whether all nodes are still running */
async function report(nodes: LimitedCluster, limitBytes: number, text: string, problems: string[]): Promise<boolean> {
  const peakBytes = nodes.takePeakBytes();
  const dead = nodes.cluster.nodes.filter(({ hasEnded }) => hasEnded);
  for (const node of dead)
    problems.unshift(`${node.name} ended with ${await node.ended()}: ${node.stderr.slice(-2_000)}`);
  if (peakBytes > limitBytes) problems.push('a node exceeded the limit');
  print(`${problems.length === 0 ? 'ok    ' : 'FAILED'} ${text}; peak ${mebibytes(peakBytes)}`);
  for (const problem of problems) print(`       ${problem}`);
  hasFailed ||= problems.length > 0;
  return dead.length === 0;
}

async function runLoad(nodes: LimitedCluster, limitBytes: number, name: string): Promise<boolean> {
  const { addresses } = nodes.cluster;
  const durationSeconds =
    name in combinations ? Number(values.seconds) : Math.max(isSmoke ? 2 : 6, Number(values.seconds) / 10);
  const problems: string[] = [];
  const slowness: string[] = [];
  await using load = await ForkedModule.start<LoadRequest, string>(new URL('./loads-main.ts', import.meta.url), []);
  const good = await GoodClient.start(nodes.ports);
  const writer = new AcknowledgedWriter(addresses, name).start();
  await writer
    .acknowledge(addresses.length, isSmoke ? 120_000 : 10_000)
    .catch(() => problems.push('writes were refused before the load began'));
  const done = load.request({
    names: combinations[name] ?? [name],
    nodes: nodes.ports,
    seconds: durationSeconds,
    nice: Number(values['load-nice']),
  });
  await sleep(700 * durationSeconds);
  for (const address of addresses.slice(0, 2)) {
    const { code, stderr } = await holdfast(['status', '--node', address]);
    if (code !== 0) slowness.push(`holdfast status failed at ${address}: ${stderr.trim()}`);
  }
  await done;
  await Promise.all([good.stop(), writer.stop(), load.kill()]);
  if (good.failures.length > 0) slowness.push(`${good.failures.length} reads failed, first ${good.failures[0]}`);
  if (!isSmoke) problems.push(...slowness);
  for (const address of addresses) {
    const missing = await missingSessions(address, writer.ids).catch((error) => [String(error)]);
    if (missing.length > 0) problems.push(`${missing.length} acknowledged writes are missing, first ${missing[0]}`);
  }
  const text = `${name}: ${good.reads} reads, slowest ${seconds(good.slowestMs)}; ${writer.ids.length} writes`;
  return report(nodes, limitBytes, text, problems);
}

async function runLoads(limitBytes: number, names: readonly string[]): Promise<void> {
  // A longer timeout would also let each endless script block the leader for longer.
  const flags = ['--election-timeout', values['election-timeout'] ?? (isHostShared ? '1s' : '500ms')];
  await using nodes = await LimitedCluster.start(Number(values.nodes), limitBytes, flags);
  running = nodes;
  print(`${mebibytes(limitBytes)} per node, ${nodes.hasCgroups ? 'in cgroups' : 'by --max-memory'}`);
  await using client = new Client({ nodes: nodes.cluster.addresses, timeoutMs: 120_000 });
  await client.store('good', 'value');
  for (const key of largeKeys) await client.store(key, randomBytes(500_000).toString('hex'));
  if (isHostShared && !isSmoke) for (const { pid } of nodes.cluster.nodes) if (pid !== undefined) favorEventLoop(pid);
  for (const name of names) {
    if (!(await runLoad(nodes, limitBytes, name))) break;
    if ((combinations[name] ?? [name]).includes('session-flood') && name !== names.at(-1))
      await client.deleteMatching({ prefix: floodPrefix });
  }
  for (const { stderr } of nodes.cluster.nodes) trace(stderr);
}

/** Fills one node until it refuses, reads the sessions back, and deletes them. It must then accept writes again. */
async function runCapacity(limitBytes: number, { name, flags, sizeBytes, sessionsMin }: Capacity): Promise<void> {
  await using nodes = await LimitedCluster.start(1, limitBytes, flags);
  running = nodes;
  await using client = new Client({ nodes: nodes.cluster.addresses, timeoutMs: 60_000 });
  const idOf = (index: number): string => `${floodPrefix}${index.toString(16).padStart(26, '0')}`;
  const data = randomBytes(sizeBytes);
  const store = (index: number) => client.store(idOf(index), data, { ttlMs: 86_400_000, user: `user-${index >> 1}` });
  const inParallel = (work: () => Promise<void>) => Promise.all(Array.from({ length: 256 }, work));
  const problems: string[] = [];
  const refused = new Set<number>();
  let count = 0;
  let text = name;
  try {
    await inParallel(async () => {
      while (refused.size === 0 && count < SESSIONS_MAX) {
        const index = count++;
        if (index % 100_000 === 0) trace(`${index} sessions; peak ${mebibytes(nodes.peakBytes)}`);
        await store(index).catch((error) => (error.code === 'NO_SPACE' ? refused.add(index) : Promise.reject(error)));
      }
    });
    text += `: refused after ${count - refused.size} sessions of ${sizeBytes} bytes`;
    if (count - refused.size < sessionsMin) problems.push(`expected at least ${sessionsMin}`);
    trace(text);
    let next = 0;
    await inParallel(async () => {
      for (let index = next++; index < count; index = next++) {
        if (!refused.has(index) && (await client.get(idOf(index))) === undefined)
          throw new Error(`lost ${idOf(index)}`);
      }
    });
    trace('deleting');
    await client.deleteMatching({ prefix: floodPrefix });
    const beganMs = performance.now();
    while (!(await store(0).catch((error) => (performance.now() - beganMs < 60_000 ? false : Promise.reject(error))))) {
      await sleep(100);
    }
    text += `, accepted again ${seconds(performance.now() - beganMs)} after their deletion`;
  } catch (error) {
    problems.push(`after ${count} sessions: ${String(error)}`);
  }
  await report(nodes, limitBytes, text, problems);
  for (const { stderr } of nodes.cluster.nodes) trace(stderr);
}

/** Takes all free descriptors from a node that writes enough for new log segments and checkpoints, and returns them. */
async function runWithoutDescriptors(limitBytes: number): Promise<void> {
  await using nodes = await LimitedCluster.start(1, limitBytes, ['--log-keep-size', '1M', '--session-memory', '1M']);
  running = nodes;
  const [{ pid, address }] = nodes.cluster.nodes as [NodeProcess];
  const limitTo = (count: number) => runProgram(['prlimit', `--pid=${pid}`, `--nofile=${count}:`]);
  await using client = new Client({ nodes: [address], timeoutMs: 2_000 });
  const ids: string[] = [];
  const write = async (count: number): Promise<void> => {
    for (const untilMs = performance.now() + 15_000; ids.length < count && performance.now() < untilMs;) {
      const id = `descriptors:${ids.length}`;
      await client.store(id, randomBytes(500_000)).then(
        () => ids.push(id),
        () => sleep(100),
      );
    }
  };
  await write(60);
  const problems = (await limitTo(3)).code === 0 ? [] : ['prlimit failed'];
  await write(160);
  const without = ids.length - 60;
  await limitTo(1_024);
  const wanted = ids.length + 40;
  await write(wanted);
  if (ids.length < wanted) problems.push('writes did not resume');
  const missing = await missingSessions(address, ids).catch((error) => [String(error)]);
  if (missing.length > 0) problems.push(`${missing.length} acknowledged writes are missing, first ${missing[0]}`);
  await report(nodes, limitBytes, `no-descriptors: ${without} writes without a free descriptor`, problems);
  for (const { stderr } of nodes.cluster.nodes) trace(stderr);
}

const limitsBytes = values.limits.split(',').map((limit) => Number(limit) * 1_048_576);
const loadNames = scenarios.filter((name) => !singleNodeScenarios.includes(name));
if (loadNames.length > 0) for (const limitBytes of limitsBytes) await runLoads(limitBytes, loadNames);
for (const capacity of capacities) {
  if (scenarios.includes(capacity.name)) await runCapacity(Math.min(...limitsBytes), capacity);
}
if (scenarios.includes('no-descriptors')) await runWithoutDescriptors(Math.max(...limitsBytes));
process.exitCode = hasFailed ? 1 : 0;
