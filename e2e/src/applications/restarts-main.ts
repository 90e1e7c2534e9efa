// npm run prove -- proxy-restarts [--only Django,Spring] [--cases remote,busy,matrix,crowd,valkey] [--restarts 10]
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { Redis } from 'ioredis';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { runProgram } from '../program.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { Cell } from './cell.ts';
import { chosen } from './chosen.ts';
import type { Deployment } from './deployment.ts';
import { HeldProxyDeployment } from './held-proxy.ts';
import { type Hosts, onHosts } from './hosts.ts';
import { startIdentityProvider } from './identity-provider.ts';
import { PATH, recipeNeeds } from './install.ts';
import { installStacks, stacks } from './stacks.ts';
import { ValkeyDeployment } from './valkey-deployment.ts';
import { excessiveFaults, isDocumentedInRestart } from './verdict.ts';

/** The only criterion that depends on the speed of the machine. */
const pauseMsMax = isSmoke ? Number.POSITIVE_INFINITY : 1_500;
const calmMs = 2_500;
/** All cells share one rate of requests, so that they fit on two cores. */
const pauseMsPerCell = 120;
const cellsAtOnce = 8;
const crowdFactor = 8;
const crowdThinkMs = 240;

const option = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: option, cases: option, restarts: option } });
const restarts = Number(values.restarts ?? 10);
assert.ok(restarts >= 1, '--restarts must be at least 1');
const names = chosen(values.only, Object.keys(stacks) as (keyof typeof stacks)[]);

const tokenOf = ({ replacements }: HeldProxyDeployment): string => replacements.TOKEN ?? assert.fail();

/** Restarts the proxy beside a blocked pop, while new connections measure the pause. Resolves to the longest one. */
async function restartRepeatedly(deployment: HeldProxyDeployment): Promise<number> {
  const password = tokenOf(deployment);
  const worker = new Redis({ password });
  const popped = worker.brpop('jobs', 0);
  const probe = async (): Promise<number> => {
    const [socket, startMs] = [connect(6379, '127.0.0.1'), performance.now()];
    socket.write(`auth ${password}\r\nset probe 1\r\nquit\r\n`);
    assert.match(await text(socket), /^(\+OK\r\n)*$/);
    return performance.now() - startMs;
  };
  const stopsMs: number[] = [];
  const pausesMs: number[] = [];
  for (let count = 0; count < restarts; count += 1) {
    await sleep(calmMs);
    const probes: Promise<number>[] = [];
    const timer = setInterval(() => probes.push(probe()), 50);
    stopsMs.push(await deployment.proxy.restart());
    clearInterval(timer);
    pausesMs.push(Math.max(...(await Promise.all(probes))));
  }
  await sleep(calmMs);
  await deployment.call('127.0.0.1:6379', 'LPUSH', 'jobs', 'job');
  assert.deepEqual(await popped, ['jobs', 'job']);
  worker.disconnect();
  print(`  ${restarts} restarts, no connection refused; pause: ${summary(pausesMs)}; stop: ${summary(stopsMs)}`);
  return Math.max(...pausesMs);
}

function summary(timesMs: readonly number[]): string {
  const medianMs = timesMs.toSorted((a, b) => a - b)[timesMs.length >> 1] ?? 0;
  return `median ${seconds(medianMs)}, longest ${seconds(Math.max(...timesMs))}`;
}

/** Resolves to the longest pause. The cells then have their findings. */
async function browse<Store extends Deployment>(
  deployment: Store,
  disturb: (deployment: Store) => Promise<number>,
  cells: readonly Cell[],
  thinkMs: number,
  factor = 1,
): Promise<number> {
  await inParallel(cells.length, 3, (at) => cells[at]?.start(deployment));
  const end = new AbortController();
  const visits = await Promise.all(cells.map((cell) => cell.prepare(factor)));
  const browsing = Promise.all(visits.map((visit) => visit(end.signal, thinkMs)));
  // The first requests load and compile the applications' code.
  await sleep(400 * cells.length);
  const pauseMs = await disturb(deployment);
  end.abort();
  await browsing;
  for (const cell of cells) {
    const { findings, application } = cell;
    if (findings.failures.length > 0) findings.faults.push('requests fail');
    if (findings.logouts === 0) findings.faults.push('no logout');
    if (application.hasEnded) findings.faults.push('application exited');
    if (deployment instanceof HeldProxyDeployment) findings.faults.push(...excessiveFaults(cell, restarts));
    print(`  ${cell.summary}`);
    await application.kill();
  }
  return pauseMs;
}

/** Each resolves to whether it holds. */
const cases = {
  async remote(deployment) {
    const file = join(deployment.directory, 'local-token');
    await writeFile(file, tokenOf(deployment), { mode: 0o600 });
    await using _proxy = await deployment.startProxy('0.0.0.0', 6380, '--redis-plaintext', '--local-token-file', file);
    const addresses = Object.values(networkInterfaces()).flat();
    const own = addresses.find((one) => one?.family === 'IPv4' && !one.internal)?.address ?? assert.fail();
    const set = async (host: string, ...through: string[]): Promise<string> => {
      const words = [...through, 'valkey-cli', '-h', host, '-p', '6380', 'set', 'probe', '1'];
      return (await runProgram(words, { env: { PATH } })).stdout.trim();
    };
    const local = await set('127.0.0.1');
    const remote = await set(own, 'ip', 'netns', 'exec', deployment.hosts[0]?.namespace ?? assert.fail());
    print(`  without a password, a local caller gets ${local}, and a remote one ${remote}`);
    return local === 'OK' && remote.startsWith('NOAUTH');
  },

  /** One connection that never pauses, and whose library sends unanswered commands again. */
  async busy(deployment) {
    const redis = new Redis({ password: tokenOf(deployment) }).on('error', () => {});
    const replies: Promise<number>[] = [];
    const timer = setInterval(() => replies.push(redis.incr('busy')), 2);
    const pauseMs = await restartRepeatedly(deployment);
    clearInterval(timer);
    const count = (await Promise.all(replies)).at(-1);
    redis.disconnect();
    print(`  ${replies.length} increments have made ${count}`);
    return count === replies.length && pauseMs < pauseMsMax;
  },

  async matrix(deployment) {
    const groups = Math.ceil(names.length / cellsAtOnce);
    let holds = true;
    for (let group = 0; group < groups; group += 1) {
      const cells = names.filter((_, at) => at % groups === group).map((name) => new Cell(name, stacks[name], 'proxy'));
      const pauseMs = await browse(deployment, restartRepeatedly, cells, pauseMsPerCell * cells.length);
      const failed = cells.filter(
        (cell) => !cell.findings.faults.every((one) => isDocumentedInRestart(cell, one, cell.findings.slowestMs)),
      );
      for (const { name, application } of failed) print(`${name} FAILS\n${application.output.slice(-1_000)}`);
      holds &&= failed.length === 0 && pauseMs < pauseMsMax;
    }
    return holds;
  },

  /** Django's pool does not repeat a command that crosses the close. A few may fail, but nothing may be lost or doubled. */
  async crowd(deployment) {
    const cell = new Cell(`Django with ${crowdFactor} times the users`, stacks.Django, 'proxy');
    const pauseMs = await browse(deployment, restartRepeatedly, [cell], crowdThinkMs, crowdFactor);
    return pauseMs < pauseMsMax && cell.findings.faults.every((one) => one === 'requests fail');
  },
} satisfies Record<string, (deployment: HeldProxyDeployment) => Promise<boolean>>;

const chosenCases = chosen(values.cases, [...(Object.keys(cases) as (keyof typeof cases)[]), 'valkey' as const]);

async function onHoldfast(hosts: Hosts): Promise<boolean> {
  await using deployment = new HeldProxyDeployment(hosts);
  await deployment.open();
  let holds = true;
  for (const name of chosenCases.filter((name) => name !== 'valkey')) {
    print(name);
    const passes = await cases[name](deployment);
    print(`${name} ${passes ? 'passes' : 'FAILS'}`);
    holds &&= passes;
  }
  for (const warning of deployment.proxy.warnings) print(warning);
  return holds;
}

async function closeConnections(deployment: Deployment): Promise<number> {
  const { address } = await deployment.master();
  for (let count = 0; count < 5 * restarts; count += 1) {
    await sleep(calmMs / 5);
    await deployment.call(`${address}:6379`, 'CLIENT', 'KILL', 'TYPE', 'normal');
  }
  return 0;
}

/** Shows that the excused faults are those of the libraries: they also occur when Valkey only closes connections. */
async function onValkey(hosts: Hosts): Promise<boolean> {
  print('valkey');
  await using deployment = new ValkeyDeployment(hosts);
  await deployment.open();
  const libraries = ['Redisson', 'Express on node-redis 4'] as const;
  const cells = libraries.map((name) => new Cell(name, stacks[name], 'defaults'));
  await browse(deployment, closeConnections, cells, pauseMsPerCell / 2);
  return cells.every(({ stack, findings }) => findings.faults.some((fault) => stack.onClose?.includes(fault)));
}

await installStacks();
await onHosts(recipeNeeds, async (hosts) => {
  using _ = await startIdentityProvider();
  const holds = await onHoldfast(hosts);
  return (!chosenCases.includes('valkey') || (await onValkey(hosts))) && holds;
});
