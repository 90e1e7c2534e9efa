// npm run prove -- overload [--seconds 30] [--only NAME,NAME]
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { ClusterProcess, holdfast, type NodeProcess } from '../cluster-process.ts';
import { freePort } from '../free-port.ts';
import { print } from '../proofs/telling.ts';
import { type Setup, scenarios } from './scenarios.ts';

const { values } = parseArgs({ options: { seconds: { type: 'string', default: '30' }, only: { type: 'string' } } });
const seconds = Number(values.seconds);
const names = values.only?.split(',') ?? Object.keys(scenarios);
if (!(seconds > 0) || names.some((name) => !Object.hasOwn(scenarios, name))) {
  console.error(
    `usage: overload [--seconds N] [--only NAME,NAME]\n  NAME  one of ${Object.keys(scenarios).join(', ')}`,
  );
  process.exit(2);
}

/**
 * Gives the nodes one core and this process another, so that the capacity does not depend on the load that is generated.
 * Returns the program that starts a node on its core; none without `taskset`.
 */
function separateCores(): string[] {
  if (availableParallelism() < 2) return [];
  const { status } = spawnSync('taskset', ['--all-tasks', '--cpu-list', '--pid', '1', `${process.pid}`]);
  return status === 0 ? ['taskset', '--cpu-list', '0'] : [];
}

async function findingsOf({ address }: NodeProcess): Promise<string[]> {
  const { stdout } = await holdfast(['doctor', '--json', '--node', address]);
  return [...stdout.matchAll(/"code": ?"([a-z-]+)"/g)].map(([, code = '']) => code);
}

const through = separateCores();
if (through.length === 0) print('The nodes share their cores with the load generator, so the figures may be too low.');
await using cluster = await ClusterProcess.start(0);
const ports = new Map<NodeProcess, number>();
for (let i = 0; i < 3; i += 1) {
  const port = await freePort();
  ports.set(await cluster.add(['--redis', `127.0.0.1:${port}`], through), port);
}
const leader = await cluster.leader();
const nodes = cluster.nodes.toSorted((a, b) => Number(a === leader) - Number(b === leader));
const setup: Setup = {
  addresses: nodes.map(({ address }) => address),
  redisPorts: nodes.map((node) => ports.get(node) ?? 0),
  seconds,
  doctor: () => findingsOf(nodes[0] as NodeProcess),
};
const failed: string[] = [];
for (const name of names) {
  print(name);
  if (!(await scenarios[name]?.(setup))) failed.push(name);
}
if (cluster.nodes.some((node) => node.hasEnded)) failed.push('a node has exited');
if ((await cluster.leader()) !== leader) print('the leader has changed');
print(failed.length === 0 ? 'holds' : `DOES NOT HOLD: ${failed.join(', ')}`);
process.exitCode = failed.length === 0 ? 0 : 1;
