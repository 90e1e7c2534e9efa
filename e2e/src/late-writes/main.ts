/** Clients with short timeouts give up their saves and log out, while nodes pause or are slow. Each case has a fresh cluster. */
import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { hasCompiler, preloadedDisks } from '../slow-nodes/faults.ts';
import { isSmoke, requires } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { type Pause, randomPauses, runPauses } from './pauses.ts';
import { Servers } from './servers.ts';
import { type UserPlan, Users } from './users.ts';

const plan: UserPlan = {
  routes: ['redis', 'http', 'proxy'],
  timeoutsMs: [1_000, 2_000, 3_000],
  users: isSmoke ? 1 : 4,
};
const SETTLE_MS = 1_500;
/**
 * The users send their saves in the first 0.4 s of these, so each ends just after the time for which the manual lets an
 * abandoned save race with a logout. A proxy hides the pause of any one node, but not that of a majority.
 */
const exactPauses: readonly Pause[] = [
  ['a majority', 3_600],
  ['the leader', 1_600],
  ['the leader', 2_600],
  ['the leader', 3_600],
];
/** A write waits for up to two of these, which outlasts every timeout. From 2 s, a disk would count as hung. */
const STALLING_FSYNC_MS = 1_800;

const options = integerOptions({ pauses: 6 }, ['only']);

async function pauseNodes(servers: Servers, flags: readonly string[]): Promise<void> {
  await servers.addNodes(flags);
  await servers.addProxies();
  await using users = new Users(servers, plan);
  await users.warmUp();
  users.savesAgain = false;
  await runPauses(servers, users, isSmoke ? exactPauses.slice(0, 1) : exactPauses, SETTLE_MS);
  users.savesAgain = true;
  if (!isSmoke) await runPauses(servers, users, randomPauses(options.pauses, 500, 5_000), SETTLE_MS);
  users.assertNoLogoutUndone();
}

/**
 * At first every disk is slow, so that proxies have nowhere to go, and their clients give up too. Then all but one recover, and
 * the proxies leave a node that still works on abandoned saves.
 */
async function slowNode(servers: Servers, flags: readonly string[], role: 'leader' | 'follower'): Promise<void> {
  const disks = await preloadedDisks(servers.cluster.directory);
  await servers.addNodes(flags, disks.through);
  await servers.addProxies();
  await using users = new Users(servers, plan);
  await users.warmUp();
  users.savesAgain = false;
  const victim = (await servers.byRole())[role === 'leader' ? 0 : 1] ?? assert.fail();
  const others = servers.nodes.filter((node) => node !== victim);
  await using observer = new Client({ nodes: others.map(({ address }) => address), timeoutMs: 30_000 });
  const stateOfVictim = async () => {
    const { overview } = await observer.execute<'overview'>({ type: 'overview' });
    return overview.nodes.find(({ name }) => name === victim.name) ?? assert.fail();
  };
  const proxies = await until(`${victim.name} serves a proxy`, async () => (await stateOfVictim()).proxies || false);
  const [fault, ...shared] = await users.betweenVisits(() =>
    Promise.all([victim, ...others].map(({ pid }) => disks.slow(pid ?? assert.fail(), STALLING_FSYNC_MS))),
  );
  await sleep(Math.max(...plan.timeoutsMs));
  await Promise.all(shared.map((other) => other[Symbol.asyncDispose]()));
  await until(
    `${victim.name} counts as slow, and serves no proxy`,
    async () => {
      const state = await stateOfVictim();
      return state.slow === 'disk' && state.proxies === 0;
    },
    60_000,
  );
  await fault?.[Symbol.asyncDispose]();
  await users.check(`${proxies} of 3 proxies used the slow ${role} (${victim.name}), and have left it`, 2 * SETTLE_MS);
  users.assertNoLogoutUndone();
}

const cases: Record<string, (servers: Servers) => Promise<void>> = {};
for (const [suffix, flags] of Object.entries({ '': [], '-4s': ['--election-timeout', '4s'] })) {
  cases[`pauses${suffix}`] = (servers) => pauseNodes(servers, flags);
  for (const role of ['leader', 'follower'] as const)
    cases[`slow-${role}${suffix}`] = (servers) => slowNode(servers, flags, role);
}

const selected = chosen('only', options.only, cases);
requires(selected.every(([name]) => name.startsWith('pauses')) || hasCompiler(), 'a C compiler');
for (const [name, run] of selected) {
  print(`${name}:`);
  await using servers = new Servers(await ClusterProcess.start(0));
  await run(servers);
}
