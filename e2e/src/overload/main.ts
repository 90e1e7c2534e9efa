// npm run prove -- overload [--seconds 30] [--only NAME,NAME] [--commands NAME,NAME] [--sizes 1,8]
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, type NodeProcess } from '../cluster-process.ts';
import { holdTheSame } from '../faults/members.ts';
import { addNode } from '../redis-node.ts';
import { assertSpeed, isSmoke } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { scenarios } from './scenarios.ts';
import type { Setup } from './setup.ts';

const { seconds, only, commands, sizes } = integerOptions({ seconds: 30 }, ['only', 'commands', 'sizes']);
const selected = chosen('only', only, scenarios);

/**
 * Gives the nodes one core and this process another, so that the capacity does not depend on the load that is generated.
 * Returns the program that starts a node on its core; none without `taskset`.
 */
function separateCores(): string[] {
  if (isSmoke || availableParallelism() < 2) return [];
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
const add = async () => {
  const httpPort = await freePort();
  return Object.assign(await addNode(cluster, ['--http', `127.0.0.1:${httpPort}`], through), { httpPort });
};
const members = [await add(), await add(), await add()] as const;

function setupFor(leader: NodeProcess): Setup {
  const nodes = members.toSorted((a, b) => Number(a === leader) - Number(b === leader));
  return {
    addresses: nodes.map(({ address }) => address),
    redisPorts: nodes.map(({ redisPort }) => redisPort),
    async leaderHttpPort() {
      const current = await cluster.leader();
      return (members.find((node) => node === current) ?? members[0]).httpPort;
    },
    processIds: nodes.flatMap(({ pid }) => pid ?? []),
    through,
    seconds,
    commands,
    sizes,
    doctor: () => findingsOf(nodes[0] ?? members[0]),
  };
}

const failed: string[] = [];
for (const [name, scenario] of selected) {
  print(name);
  // Scenarios aim at the leader or at a follower, and an earlier one may have changed those roles.
  const leader = await until('there is a leader', () => cluster.leader());
  if (!(await scenario(setupFor(leader)))) failed.push(name);
  for (const { hasEnded, stderr } of members) assert.ok(!hasEnded, stderr);
  if ((await cluster.leader()) !== leader) print('  the leader has changed');
}
await until('all nodes have the same hashes', () => holdTheSame(members[0], members.length));
assertSpeed(failed.length === 0, `DOES NOT HOLD: ${failed.join(', ')}`);
print('holds');
