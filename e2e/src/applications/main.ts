// npm run prove -- applications [--only Django,Spring] [--routes proxy,cluster] [--proxies 2] [--events kill,freeze] [--store valkey] [--size short]
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { print } from '../stress-tests/output.ts';
import { Cell, heldMs } from './cell.ts';
import { chosen } from './chosen.ts';
import type { Deployment } from './deployment.ts';
import { type EventName, events, sizes } from './events.ts';
import { HoldfastDeployment } from './holdfast-deployment.ts';
import { type Hosts, onHosts } from './hosts.ts';
import { startIdentityProvider } from './identity-provider.ts';
import { importCheckNamesRefusals } from './import-check.ts';
import { recipeNeeds } from './install.ts';
import { lockOutlastsLeader, springGetsEvents } from './on-follower.ts';
import { ProxyDeployment } from './proxy-deployment.ts';
import { type Route, routes } from './recipes.ts';
import { SessionEvents } from './session-events.ts';
import { installStacks, lifetimeS, routesOf, type Stack, stacks } from './stacks.ts';
import { ValkeyClusterDeployment } from './valkey-cluster-deployment.ts';
import { ValkeyDeployment } from './valkey-deployment.ts';
import { excessiveFaults, type Fault, isDocumented, isLimitation, mayFailRequests } from './verdict.ts';
import { Findings, type Visitor } from './visitor.ts';
import type { WriteDropper } from './write-dropper.ts';

/** All cells share one rate of requests, so that they fit on two cores. */
const pauseMsPerCell = 80;
const startedAtOnce = 3;
const failoverMsMax = 40_000;
/** A lock that is lost in a failover shows only if its holder outlasts that. */
const longHoldMs = 2_000;
/** No event interrupts the applications more often. */
const interruptionsMax = sizes.full.rounds;
const exited = 'application exited';

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { only: text, routes: text, proxies: text, events: text, store: text, size: text },
});
const isValkey = chosen(values.store, ['holdfast', 'valkey'])[0] === 'valkey';
const size = sizes[chosen(values.size, ['full', 'short'] as const)[0] ?? 'full'];
const proxies = values.proxies === undefined ? undefined : Number(chosen(values.proxies, ['1', '2'])[0]);
/** All fronts listen on the recipes' address, so each gets a cluster of its own, in turn. */
const fronts = {
  proxy: {
    deploy: (hosts: Hosts) => new ProxyDeployment(hosts, { isCluster: false, proxies: proxies ?? 1 }),
    standard: 'expiry,calm,drain,restart,clocks,kill,freeze,partition,quorum,proxy-restart,lost-writes,planted',
  },
  cluster: {
    deploy: (hosts: Hosts) =>
      isValkey
        ? new ValkeyClusterDeployment(hosts, proxies ?? 2)
        : new ProxyDeployment(hosts, { isCluster: true, proxies: proxies ?? 2 }),
    standard: isValkey ? 'calm,import-check' : 'calm,kill,quorum,proxy-restart,lost-writes,planted',
  },
  // A partition is part of the comparison with Valkey.
  haproxy: {
    deploy: (hosts: Hosts) => (isValkey ? new ValkeyDeployment(hosts) : new HoldfastDeployment(hosts)),
    standard: isValkey
      ? 'expiry,drain,kill,quorum,freeze'
      : 'expiry,drain,clocks,kill,quorum,freeze,planted,spring,lock',
  },
};
const allSteps = [...Object.keys(events), 'expiry', 'lost-writes', 'planted', 'spring', 'lock', 'import-check'];
const chosenSteps = values.events === undefined ? undefined : chosen(values.events, allSteps);
const chosenRoutes = chosen(values.routes, Object.keys(routes) as Route[]).filter(
  (route) => !isValkey || route !== 'proxy',
);
const matrix = chosen(values.only, Object.keys(stacks) as (keyof typeof stacks)[]).flatMap((name) => {
  const stack: Stack = stacks[name];
  return chosenRoutes.filter((route) => routesOf(stack).includes(route)).map((route) => new Cell(name, stack, route));
});
assert.ok(matrix.length > 0, 'none of these applications has one of these routes: choose other --only or --routes');
/** The cells that run now, with what each has failed. */
let cells: readonly Cell[] = [];
let failed = new Map<Cell, Fault[]>();

async function open(deployment: Deployment, some: readonly Cell[]): Promise<void> {
  failed = new Map(some.map((cell) => [cell, []]));
  await deployment.open();
  const start = (cell: Cell) =>
    cell.start(deployment).catch(({ message }: Error) => {
      print(`${cell.name}, ${cell.route} does not start: ${message.slice(-2_500)}`);
      failed.get(cell)?.push({ step: 'start', fault: exited });
    });
  const step = Math.ceil(startedAtOnce / deployment.frontHosts.length);
  for (let at = 0; at < some.length; at += step) await Promise.all(some.slice(at, at + step).map(start));
  cells = some.filter((cell) => failed.get(cell)?.length === 0);
}

/** Waits until every cell has served more requests than can have been in progress. */
async function served(): Promise<void> {
  const progress = async ({ findings, concurrency }: Cell): Promise<void> => {
    const wanted = findings.served + concurrency + 1;
    await until('requests are served', async () => findings.served >= wanted, failoverMsMax);
  };
  const waited = cells.filter(({ findings }) => !findings.faults.includes('does not fail over'));
  await Promise.all(waited.map((cell) => progress(cell).catch(() => cell.findings.faults.push('does not fail over'))));
}

async function undergo(name: EventName, deployment: Deployment): Promise<void> {
  const end = new AbortController();
  for (const cell of cells) cell.longHoldMs = /kill|freeze|partition/.test(name) ? longHoldMs : heldMs;
  const prepare = (cell: Cell) =>
    cell.prepare().catch(
      ({ message }: Error) =>
        async () =>
          void cell.findings.faults.push(message),
    );
  const visits = await Promise.all(cells.map(prepare));
  const browsing = Promise.all(visits.map((visit) => visit(end.signal, pauseMsPerCell * cells.length)));
  await served();
  const waits = deployment instanceof ProxyDeployment ? deployment.measureWaits(end.signal) : undefined;
  await events[name](deployment, served, size);
  await served();
  end.abort();
  await browsing;
  for (const cell of cells) {
    const { findings } = cell;
    if (!mayFailRequests(cell, name) && findings.failures.length > 0) findings.faults.push('requests fail');
    if (cell.applications.some(({ hasEnded }) => hasEnded)) findings.faults.push(exited);
    if (findings.logouts === 0) findings.faults.push('no logout');
    findings.faults.push(...excessiveFaults(cell, interruptionsMax));
  }
  report(name);
  if (name === 'calm' && deployment instanceof ProxyDeployment && cells.some((cell) => !cell.stack.isSingleInstance))
    assert.deepEqual(await deployment.unusedProxies(), [], 'no application uses these proxies');
  if (waits !== undefined) print(`  ${await waits}`);
  // An application that has served nobody would only delay the others' events.
  cells = cells.filter(({ findings }) => findings.logouts > 0 || name !== 'calm');
  for (const cell of cells.filter(({ findings }) => findings.faults.includes('never recovers')))
    await cell.start(deployment);
}

function report(title: string): void {
  print(title);
  for (const cell of cells) {
    const { faults } = cell.findings;
    print(`  ${cell.summary}`);
    for (const fault of new Set(faults)) failed.get(cell)?.push({ step: title, fault });
    for (const { hasEnded, output } of cell.applications)
      if (hasEnded || faults.includes('never recovers')) print(output.slice(-2_000));
  }
}

/** Logs in users who then stay idle. The function that it returns checks that their sessions have expired. */
async function idleUsers(): Promise<() => Promise<void>> {
  const idle = await Promise.all(
    cells.map(async (cell) => ({ cell, findings: cell.findings, user: await cell.logIn() })),
  );
  // Stores count in whole seconds.
  const expired = sleep(lifetimeS * 1_000 + 2_000);
  return async () => {
    await expired;
    for (const { cell, findings } of idle) cell.findings = findings;
    await Promise.all(idle.map(({ user }) => user.checkExpiry()));
    report('expiry');
  };
}

/**
 * A login, a change or a logout whose write is lost must not look successful to its user. A login that fails to delete
 * the earlier session must not be saved in it.
 */
async function loseWrites(dropper: WriteDropper): Promise<void> {
  /** Resolves to the number of dropped commands. */
  const drop = async (what: WriteDropper['dropping'], act: (visitor: Visitor) => Promise<void>): Promise<number> => {
    const visitors = await Promise.all(cells.map((cell) => cell.logIn()));
    dropper.dropping = what;
    dropper.droppedWrites = 0;
    const acting = Promise.all(visitors.map(act));
    await sleep(size.silentMs);
    dropper.dropping = undefined;
    await acting;
    await Promise.all(visitors.map((visitor) => visitor.checkLogin()));
    return dropper.droppedWrites;
  };
  for (const cell of cells) cell.findings = new Findings();
  const logins = await drop('writes', (visitor) => visitor.logIn('stranger'));
  const logouts = await drop('writes', (visitor) => visitor.logOut().then(() => visitor.logIn()));
  assert.ok(Math.min(logins, logouts) >= cells.length, 'the relay dropped too few writes');
  // Some applications write nothing at a change, or delete nothing at a login.
  await drop('writes', (visitor) => visitor.change('repeat'));
  await drop('deletions', (visitor) => visitor.checkFixation().then(() => visitor.logIn()));
  report('lost-writes');
}

/**
 * A restore loses a login, a change, an increment and a lock, and undoes a logout. An increment is repeated, and keyspace
 * events are turned off. The users of every cell must notice each of these faults.
 */
async function detectsPlantedFaults(deployment: HoldfastDeployment): Promise<boolean> {
  for (const cell of cells) cell.findings = new Findings();
  const logIn = () => Promise.all(cells.map((cell) => cell.logIn()));
  const [changing, leaving, backup] = [await logIn(), await logIn(), join(deployment.directory, 'backup')];
  await deployment.run('backup', 'create', backup);
  const arriving = await logIn();
  await Promise.all([...changing.map((one) => one.change('repeat')), ...leaving.map((one) => one.logOut())]);
  const counters = cells.filter((cell) => cell.hasCounter).map((cell) => cell.newCounter());
  await Promise.all(counters.map((counter) => counter.double().then(() => counter.count('repeat'))));
  const contenders = await Promise.all(cells.filter(({ stack }) => stack.hasLock).map((cell) => cell.holdLock()));
  await deployment.run('restore', backup, '--replace', '--yes', '--include-deleted');
  await Promise.all([
    ...[...changing, ...arriving].map((one) => one.checkLogin()),
    ...leaving.map((one) => one.checkLogouts()),
    ...counters.map((counter) => counter.count('repeat')),
    ...contenders.map((contend) => contend()),
  ]);
  for (const { application, findings } of cells.filter((cell) => cell.hasEvents)) {
    await deployment.call('127.0.0.1:6379', 'CONFIG', 'SET', 'notify-keyspace-events', '');
    const sessionEvents = new SessionEvents(application, findings);
    await sessionEvents.cause().then(() => sessionEvents.check());
  }
  const blind = cells.filter(({ application, stack, findings, hasCounter, hasEvents }) =>
    [
      ...['logged out', 'logout undone', application.site.change && 'change lost', stack.hasLock && 'lock held twice'],
      ...[hasCounter && 'increment lost', hasCounter && 'increment doubled', hasEvents && 'event missed'],
    ].some((fault) => fault && !findings.faults.includes(fault)),
  );
  print(`planted faults are detected in ${cells.length - blind.length} of ${cells.length} cells`);
  for (const { name, route, findings } of blind) print(`  ${name}, ${route}: only ${findings.faults}`);
  return blind.length === 0;
}

/** Resolves to whether the steps hold that are not cells of the matrix. */
async function runMatrix(deployment: Deployment, some: readonly Cell[], steps: readonly string[]): Promise<boolean> {
  await open(deployment, some);
  const checkExpiry = steps.includes('expiry') ? await idleUsers() : undefined;
  for (const name of steps) if (name in events) await undergo(name as EventName, deployment);
  await checkExpiry?.();
  if (deployment instanceof ProxyDeployment && steps.includes('lost-writes'))
    await deployment.withWriteDropper(loseWrites);
  let holds = true;
  if (deployment instanceof ValkeyClusterDeployment && steps.includes('import-check'))
    holds = await importCheckNamesRefusals(deployment);
  if (deployment instanceof HoldfastDeployment) {
    if (steps.includes('planted')) holds = await detectsPlantedFaults(deployment);
    if (steps.includes('spring')) holds = (await springGetsEvents(deployment)) && holds;
    if (steps.includes('lock')) holds = (await lockOutlastsLeader(deployment)) && holds;
  }
  await Promise.all(some.map((cell) => cell.stop()));
  return holds;
}

/** Runs the cells that have met their limitation on Valkey, and returns those that meet it there too. */
async function confirmLimitations(hosts: Hosts): Promise<Cell[]> {
  const isLimited = (cell: Cell) => failed.get(cell)?.some((fault) => isLimitation(cell, fault));
  const limited = cells.filter(isLimited);
  if (isValkey || limited.length === 0) return limited;
  print('the same on Valkey');
  await using deployment = new ValkeyDeployment(hosts);
  await runMatrix(deployment, limited, [...new Set(limited.flatMap(({ stack }) => stack.limitation?.event ?? []))]);
  return limited.filter((cell) => isLimited(cell) && !failed.get(cell)?.some(({ fault }) => fault === exited));
}

/** Prints a line for each cell that has just run, and resolves to whether all of their faults are excused. */
async function judge(hosts: Hosts): Promise<boolean> {
  const results = failed;
  const confirmed = await confirmLimitations(hosts);
  let holds = true;
  for (const [cell, faults] of results) {
    const isExcused = (fault: Fault) =>
      isDocumented(cell, fault) || (confirmed.includes(cell) && isLimitation(cell, fault));
    const listed = faults.map(({ step, fault }) => `${step}: ${fault}`).join(', ');
    const isFailure = !faults.every(isExcused);
    print(`${cell.name}, ${cell.route}: ${listed === '' ? 'passes' : `${isFailure ? 'FAILS' : 'fails'} ${listed}`}`);
    holds &&= !isFailure;
  }
  return holds;
}

await installStacks();
await onHosts(recipeNeeds, async (hosts) => {
  using _ = await startIdentityProvider();
  const results: boolean[] = [];
  for (const [front, { deploy, standard }] of Object.entries(fronts)) {
    const some = matrix.filter(({ route }) => routes[route].front === front);
    if (some.length === 0) continue;
    {
      await using deployment = deploy(hosts);
      results.push(await runMatrix(deployment, some, chosenSteps ?? chosen(standard, allSteps)));
    }
    results.push(await judge(hosts));
  }
  return results.every(Boolean);
});
