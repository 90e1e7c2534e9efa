// npm run prove -- applications [--only Django,Spring] [--routes sentinel] [--events kill,freeze] [--store valkey]
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { print, seconds } from '../proofs/telling.ts';
import { sleep, until } from '../waiting.ts';
import { Cell, heldMs } from './cell.ts';
import type { Deployment } from './deployment.ts';
import { type EventName, events } from './events.ts';
import { HoldfastDeployment } from './holdfast-deployment.ts';
import { type Hosts, onHosts } from './hosts.ts';
import { startIdentityProvider } from './identity-provider.ts';
import { lockOutlastsLeader, springGetsEvents } from './on-follower.ts';
import { recipe, routes } from './recipes.ts';
import { lifetimeS, type Stack, stacks } from './stacks.ts';
import { ValkeyDeployment } from './valkey-deployment.ts';
import { Findings } from './visitor.ts';

/** All cells share one rate of requests, so that they fit on two cores. */
const pauseMsPerCell = 80;
const startedAtOnce = 3;
const failoverMsMax = 40_000;
/** A lock that is lost in a failover shows only if its holder outlasts that. */
const longHoldMs = 2_000;

/** The members of `all` that begin with one of an option's comma-separated words. */
function chosen<T extends string>(option: string | undefined, all: readonly T[]): readonly T[] {
  const find = (word: string): T[] => all.filter((one) => one.startsWith(word));
  for (const word of option?.split(',') ?? []) assert.ok(find(word).length > 0, `"${word}" is not one of ${all}`);
  return option?.split(',').flatMap(find) ?? all;
}

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, routes: text, events: text, store: text } });
const isValkey = chosen(values.store, ['holdfast', 'valkey'])[0] === 'valkey';
// A partition is part of the comparison with Valkey.
const standard = 'expiry,drain,clocks,kill,quorum,freeze,planted,spring,lock';
const steps = chosen(values.events ?? standard, [...Object.keys(events), 'expiry', 'planted', 'spring', 'lock']);
const chosenRoutes = chosen(values.routes, routes);
const isTuned = ({ route, blocks }: Stack): boolean =>
  route !== 'sentinel' && recipe(blocks, 'defaults') !== recipe(blocks, 'haproxy');
const matrix = chosen(values.only, Object.keys(stacks) as (keyof typeof stacks)[]).flatMap((name) => {
  const stack: Stack = stacks[name];
  return chosenRoutes
    .filter((route) => (route === 'defaults' ? isTuned(stack) : (stack.route ?? route) === route))
    .map((route) => new Cell(name, stack, route));
});
/** The cells that run now, with what each has failed, as `EVENT: FAULT`. */
let cells: readonly Cell[] = [];
let failed = new Map<Cell, string[]>();

async function open(deployment: Deployment, some: readonly Cell[]): Promise<void> {
  [cells, failed] = [some, new Map(some.map((cell) => [cell, []]))];
  await deployment.open();
  for (let at = 0; at < cells.length; at += startedAtOnce) {
    await Promise.all(cells.slice(at, at + startedAtOnce).map((cell) => cell.start(deployment)));
  }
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
  const visits = await Promise.all(cells.map((cell) => cell.prepare()));
  const browsing = Promise.all(visits.map((visit) => visit(end.signal, pauseMsPerCell * cells.length)));
  await served();
  await events[name](deployment, served);
  await served();
  end.abort();
  await browsing;
  for (const { findings, stack, route } of cells) {
    const mayFail =
      name === 'quorum' || (!(stack.isSeamless && route !== 'defaults') && name !== 'drain' && name !== 'clocks');
    if (!mayFail && findings.failures.length > 0) findings.faults.push('requests fail');
    if (findings.logouts === 0) findings.faults.push('no logout');
  }
  report(name);
  for (const cell of cells.filter(({ findings }) => findings.faults.includes('never recovers')))
    await cell.start(deployment);
}

function report(title: string): void {
  print(title);
  for (const cell of cells) {
    const { faults, failures, served, logouts, slowestMs } = cell.findings;
    const counted = [...new Set(faults)].map((fault) => `${fault} ×${faults.filter((one) => one === fault).length}`);
    const requests = `${served} served, ${logouts} logouts, ${failures.length} failed, slowest ${seconds(slowestMs)}`;
    print(
      `  ${cell.name}, ${cell.route}: ${counted.join(', ').toUpperCase() || 'ok'}; ${requests} ${failures[0]?.split('\n')[0] ?? ''}`,
    );
    for (const fault of new Set(faults)) failed.get(cell)?.push(`${title}: ${fault}`);
    if (cell.application.hasEnded || faults.includes('never recovers')) print(cell.application.output.slice(-2_000));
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

/** A restore loses a login, a change and a lock, and undoes a logout in every cell, which its users must notice. */
async function detectsPlantedFaults(deployment: HoldfastDeployment): Promise<boolean> {
  for (const cell of cells) cell.findings = new Findings();
  const logIn = () => Promise.all(cells.map((cell) => cell.logIn()));
  const [changing, leaving, backup] = [await logIn(), await logIn(), join(deployment.directory, 'backup')];
  await deployment.run('backup', 'create', backup);
  const arriving = await logIn();
  await Promise.all([...changing.map((one) => one.change('repeat')), ...leaving.map((one) => one.logOut())]);
  const contenders = await Promise.all(cells.filter(({ stack }) => stack.hasLock).map((cell) => cell.holdLock()));
  await deployment.run('restore', backup, '--replace', '--yes', '--include-deleted');
  await Promise.all([
    ...[...changing, ...arriving].map((one) => one.look()),
    ...leaving.map((one) => one.checkLogouts()),
    ...contenders.map((contend) => contend()),
  ]);
  const blind = cells.filter(({ application, stack, findings }) =>
    ['logged out', 'logout undone', application.site.change && 'change lost', stack.hasLock && 'lock held twice'].some(
      (fault) => fault && !findings.faults.includes(fault),
    ),
  );
  print(`planted faults are detected in ${cells.length - blind.length} of ${cells.length} cells`);
  for (const { name, route, findings } of blind) print(`  ${name}, ${route}: only ${findings.faults}`);
  return blind.length === 0;
}

/** Resolves to whether the steps hold that are not cells of the matrix. */
async function runMatrix(hosts: Hosts): Promise<boolean> {
  await using deployment = isValkey ? new ValkeyDeployment(hosts) : new HoldfastDeployment(hosts);
  await open(deployment, matrix);
  const checkExpiry = steps.includes('expiry') ? await idleUsers() : undefined;
  for (const name of steps) if (name in events) await undergo(name as EventName, deployment);
  await checkExpiry?.();
  let holds = true;
  if (deployment instanceof HoldfastDeployment) {
    if (steps.includes('planted')) holds = await detectsPlantedFaults(deployment);
    if (steps.includes('spring')) holds = (await springGetsEvents(deployment)) && holds;
    if (steps.includes('lock')) holds = (await lockOutlastsLeader(deployment)) && holds;
  }
  await Promise.all(matrix.map(({ application }) => application.kill()));
  return holds;
}

function limitationOf({ route, stack: { limitation } }: Cell): string {
  return limitation?.route === route ? `${limitation.event}: ${limitation.fault}` : '';
}

/** Runs the cells that have met their limitation on Valkey, and returns those that meet it there too. */
async function confirmLimitations(hosts: Hosts): Promise<Cell[]> {
  const isLimited = (cell: Cell) => failed.get(cell)?.includes(limitationOf(cell));
  const limited = matrix.filter(isLimited);
  if (isValkey || limited.length === 0) return limited;
  print('the same on Valkey');
  await using deployment = new ValkeyDeployment(hosts);
  await open(deployment, limited);
  for (const name of new Set(limited.flatMap(({ stack }) => stack.limitation?.event ?? [])))
    await undergo(name, deployment);
  return limited.filter(isLimited);
}

await onHosts(async (hosts) => {
  using _ = await startIdentityProvider();
  let holds = await runMatrix(hosts);
  const results = failed;
  const excused = await confirmLimitations(hosts);
  for (const [cell, faults] of results) {
    const { name, route } = cell;
    const isExcused = (fault: string) =>
      route === 'defaults' || (excused.includes(cell) && fault === limitationOf(cell));
    const isFailure = !faults.every(isExcused);
    print(
      `${name}, ${route}: ${faults.length === 0 ? 'passes' : `${isFailure ? 'FAILS' : 'fails'} ${faults.join(', ')}`}`,
    );
    holds &&= !isFailure;
  }
  const byDefault = matrix.filter(({ route, stack }) => route === (isTuned(stack) ? 'defaults' : 'haproxy'));
  const passing = byDefault.filter((cell) => results.get(cell)?.length === 0);
  print(`pass through HAProxy with their default settings: ${passing.map(({ name }) => name).join(', ')}`);
  return holds;
});
