/** Counts hand-overs where they cannot help: no node is slower than its peers, or the slowness follows the leadership. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { markdownTable } from '../markdown-table.ts';
import { type Isolated, isolated } from '../networks/isolation.ts';
import { Site, type SiteHost } from '../networks/site.ts';
import { assertSpeed, requires } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { hasCompiler, preloadedDisks, type SlowDisks, startBehindRelays } from './faults.ts';
import { addressOf, leaderOf, overviewOf } from './holdfast-site.ts';

interface Scene {
  readonly site: Site;
  readonly voters: readonly SiteHost[];
  readonly disks: SlowDisks;
  readonly directory: string;
}

interface Control {
  /** For a client of each node. */
  readonly inFlight: number;
  readonly valueBytes?: number;
  /** The role of n1, which is then 50 ms away from the others. */
  readonly distant?: 'leader' | 'follower';
  readonly handOversMax?: number;
  /** The load lasts as long as this. */
  readonly run: (scene: Scene) => Promise<void>;
}

const DATA_BYTES = 50_000_000;
const options = integerOptions({ seconds: 300 }, ['only']);
const longMs = 1_000 * options.seconds;
const shortMs = Math.min(longMs, 20_000);

const controls: Readonly<Record<string, Control>> = {
  'full-load': { inFlight: 512, run: () => sleep(longMs) },
  'large-values': { inFlight: 8, valueBytes: 500_000, run: () => sleep(shortMs) },
  'join-and-backup': { inFlight: 64, run: joinAndBackUp },
  'equal-disks': { inFlight: 1, run: slowAllDisks },
  'distant-leader': { inFlight: 4, distant: 'leader', run: () => sleep(shortMs) },
  'distant-follower': { inFlight: 4, distant: 'follower', run: () => sleep(shortMs) },
  'follows-leader': { inFlight: 1, handOversMax: 3, run: slowEachLeader },
};

async function succeed(site: Site, host: SiteHost, ...args: readonly string[]): Promise<void> {
  const { code, stderr } = await site.holdfast(...args, '--node', addressOf(host), '--timeout', '2m');
  assert.equal(code, 0, stderr);
}

async function joinAndBackUp({ site, directory }: Scene): Promise<void> {
  await sleep(shortMs);
  await site.host('n4').node.restart();
  await succeed(site, await leaderOf(site), 'backup', 'create', join(directory, 'under-load.backup'));
  await sleep(shortMs / 4);
}

async function slowAllDisks({ voters, disks }: Scene): Promise<void> {
  for (const fsyncMs of [300, 50]) {
    const faults = await Promise.all(voters.map(({ node }) => disks.slow(node.pid ?? assert.fail(), fsyncMs)));
    await sleep(shortMs / 2);
    await Promise.all(faults.map((fault) => fault[Symbol.asyncDispose]()));
    await sleep(shortMs / 4);
  }
}

async function slowEachLeader({ site, disks }: Scene): Promise<void> {
  for (const untilMs = performance.now() + longMs; performance.now() < untilMs;) {
    const leader = await leaderOf(site);
    await using _ = await disks.slow(leader.node.pid ?? assert.fail(), 300);
    while (performance.now() < untilMs && (await leaderOf(site)) === leader) await sleep(500);
  }
}

/** @returns the requests that were served until `work` ended */
async function underLoad({ site, voters }: Scene, control: Control, work: Promise<void>): Promise<number> {
  const data = randomBytes(control.valueBytes ?? 512);
  let [served, isOver] = [0, false];
  const loads = voters.map(async (host) => {
    await using client = site.client([host], 5_000);
    const repeat = async (): Promise<void> => {
      while (!isOver) {
        const id = `s${Math.floor((DATA_BYTES / data.length) * Math.random())}`;
        await (Math.random() < 0.5 ? client.store(id, data) : client.get(id)).then(
          () => served++,
          () => sleep(10),
        );
      }
    };
    await Promise.all(Array.from({ length: control.inFlight }, repeat));
  });
  await work;
  isOver = true;
  await Promise.all(loads);
  return served;
}

/** @returns the hand-overs, the terms spent, how often a node found itself slow, and the requests served */
async function count(sandbox: Isolated, disks: SlowDisks, control: Control): Promise<number[]> {
  const through = [...disks.through, 'env', 'HOLDFAST_EXPECT=3', 'HOLDFAST_JOIN=n1:7400,n2:7400,n3:7400'];
  await using site = await Site.create(sandbox, { size: 4, through });
  const voters = site.hosts.slice(0, 3);
  using relays = control.distant && (await startBehindRelays(sandbox.clone, voters, site.host('n1'), 50));
  if (relays === undefined) await Promise.all(voters.map(({ node }) => node.restart()));
  else await succeed(site, site.host('n1'), 'step-down', '--to', control.distant === 'leader' ? 'n1' : 'n2');
  const before = await overviewOf(site);
  const scene = { site, voters, disks, directory: sandbox.directory };
  const served = await underLoad(scene, control, control.run(scene));
  assert.ok(served > 0);
  const { term, nodes } = await overviewOf(site);
  if (relays !== undefined)
    assert.ok(
      nodes.some(({ roundTripMs }) => (roundTripMs ?? 0) > 45),
      'n1 is not distant',
    );
  const logged = (text: string) => site.hosts.reduce((sum, { node }) => sum + node.stderr.split(text).length - 1, 0);
  return [logged('because this node is slow'), term - before.term, logged('is much slower than'), served];
}

const selected = chosen('only', options.only, controls);
requires(hasCompiler(), 'a C compiler');
await isolated(undefined, async (sandbox) => {
  const disks = await preloadedDisks(sandbox.directory);
  const rows = [['control', 'hand-overs', 'terms', 'found slow', 'requests']];
  const missed: string[] = [];
  for (const [name, control] of selected) {
    const counts = await count(sandbox, disks, control);
    rows.push([name, ...counts.map(String)]);
    print(`${name}: ${counts.join(' ')}`);
    assertSpeed(control.handOversMax === undefined || counts[0] !== 0, `${name}: no leader has handed over`);
    if (Math.max(...counts.slice(0, 2)) > (control.handOversMax ?? 0)) missed.push(name);
  }
  print(markdownTable(rows, 1));
  assertSpeed(missed.length === 0, `too many changes of the leader: ${missed.join(', ')}`);
});
