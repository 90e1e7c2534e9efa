/** A dead member whose name gets no answer must delay neither the survivors, nor clients, nor commands. */
import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { runProgram } from '../program.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { integerOptions } from '../stress-tests/options.ts';
import { print, seconds } from '../stress-tests/output.ts';
import { isolated } from './isolation.ts';
import { from, Site } from './site.ts';

const LIMIT_MS = 3_000;
const FAULT_MS = 10_000;
const GIVE_UP_MS = 30_000;
const options = integerOptions({ seconds: 60, faults: 3 }, ['clone']);
const silentNames = ['n3', 'gone1', 'gone2'];

await isolated(options.clone, async (sandbox) => {
  await using site = await Site.create(sandbox, { size: 3 });
  await site.start();
  const survivors = [site.host('n1'), site.host('n2')];
  await site.host('n3').node.kill();
  for (const name of silentNames) site.names.silent.add(name);
  await sleep(options.seconds * 1_000);

  const timesMs = [...(await timeClient(site, sandbox.clone)), await timeCommand(site)];
  for (let fault = 1; fault <= options.faults; fault++) {
    // In the last of several faults, the survivors have only each other's last known addresses.
    const isDnsDown = fault > 1 && fault === options.faults;
    if (isDnsDown) for (const { name } of survivors) site.names.silent.add(name);
    await site.filter(survivors, `${from(survivors)} iifname eth0 drop`);
    // The offset moves the end of the fault through the nodes' cycle of connection attempts.
    await sleep(FAULT_MS + 1_100 * (fault - 1));
    await site.filter(survivors);
    const healedAtMs = performance.now();
    const write = async (): Promise<unknown> => {
      await using client = site.client(survivors, 500);
      return await client.store('probe', { fault }).catch(() => undefined);
    };
    await until('a write succeeds after the fault', write, GIVE_UP_MS, 20);
    timesMs.push(performance.now() - healedAtMs);
    print(`fault ${fault}${isDnsDown ? ', with no name answered' : ''}: served after ${seconds(timesMs.at(-1) ?? 0)}`);
  }
  assertSpeed(Math.max(...timesMs) <= LIMIT_MS, `each time must be at most ${seconds(LIMIT_MS)}`);
});

function silentFirst(): string[] {
  return [...silentNames, 'n1', 'n2'].map((name) => `${name}:7400`);
}

/** @returns how long a new client takes for its first write, and how long its process stays after `close` */
async function timeClient({ token }: Site, clone: string): Promise<number[]> {
  const program = `
    const { Client } = await import('${pathToFileURL(`${clone}/packages/client/dist/index.js`)}');
    const startedAtMs = Date.now();
    const client = new Client(${JSON.stringify({ nodes: silentFirst(), token, timeoutMs: GIVE_UP_MS })});
    await client.store('new-client', {});
    console.log(Date.now() - startedAtMs, Date.now());
    await client.close();`;
  const { code, stdout, stderr } = await runProgram([process.execPath, '--input-type=module'], { input: program });
  assert.equal(code, 0, stderr);
  const [writeMs = Number.NaN, closedAtMs = Number.NaN] = stdout.split(' ').map(Number);
  const exitMs = Date.now() - closedAtMs;
  print(`a new client with three silent names first: wrote after ${seconds(writeMs)}, exited ${seconds(exitMs)} later`);
  return [writeMs, exitMs];
}

/** @returns how much longer a command takes with the silent names than with an IP address */
async function timeCommand(site: Site): Promise<number> {
  const time = async (nodes: string): Promise<number> => {
    const startedAtMs = performance.now();
    const { stdout } = await site.holdfast('status', '--node', nodes);
    assert.match(stdout, /\bn1\b/);
    assert.doesNotMatch(stdout, /n[12] advertises/, 'status must not blame a healthy member');
    return performance.now() - startedAtMs;
  };
  const [plainMs, namedMs] = [await time(`${site.host('n1').ip[4]}:7400`), await time(silentFirst().join())];
  print(
    `holdfast status: exited after ${seconds(namedMs)} with those names, and ${seconds(plainMs)} with an IP address`,
  );
  return namedMs - plainMs;
}
