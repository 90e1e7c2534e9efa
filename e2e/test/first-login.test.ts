/** Follows docs/start.md and the README in a real browser, and compares each command's output. Only the ports are changed. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';
import { freePort } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { readFromClone, replaced } from '../src/applications/recipes.ts';
import { describeInBrowser } from '../src/browser.ts';
import { Program, runProgram } from '../src/program.ts';
import { freeRange } from './example-project.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const [guide, readme] = [readFromClone('docs/start.md'), readFromClone('README.md')];
const LOGGED_IN = 'You are logged in as ann';
const LOGGED_OUT = 'You are logged out';

function blockOf(page: string, marker: string): string {
  const blocks = Array.from(page.matchAll(/^```\w+\n(.*?)^```/gms), ([, code = '']) => code);
  return blocks.find((code) => code.includes(marker)) ?? assert.fail(`no block has ${marker}`);
}

describeInBrowser('a first login', (browser) => {
  const programs: Program[] = [];
  let ports: Record<string, string>;
  let devFlags: string;
  let env: NodeJS.ProcessEnv;
  let origin: string;

  before(async function () {
    if (!existsSync('/usr/bin/script')) skip(this, 'requires script, which gives a command a terminal');
    const [port, httpPort, redisPort] = [await freeRange(), await freeRange(), await freeRange()];
    const [proxyPort, applicationPort] = [await freePort(), await freePort()];
    ports = {
      // This comes first, because it would also match a free port that begins with 3000.
      ':3000': `:${applicationPort}`,
      ':7400': `:${port}`,
      ':7401': `:${port + 1}`,
      ':7402': `:${port + 2}`,
      ':6379': `:${proxyPort}`,
    };
    devFlags = `--port ${port} --http-port ${httpPort} --redis-port ${redisPort} --proxy-port ${proxyPort}`;
    env = {
      PATH: process.env.PATH,
      TMPDIR: process.env.TMPDIR,
      PORT: `${applicationPort}`,
      REDIS_URL: `redis://127.0.0.1:${proxyPort}`,
    };
    origin = `http://127.0.0.1:${applicationPort}`;
  });
  afterEach(async () => {
    for (const program of programs.splice(0).reverse()) await program.stop();
  });

  /** A command of the guide, and its output as a pattern, in which `…` stands for anything. */
  function step(start: string): [command: string, output: RegExp] {
    const [command = '', ...lines] = replaced(blockOf(guide, `$ ${start}`), ports)
      .slice(2)
      .split('\n');
    const escaped = lines
      .join(' ')
      .trim()
      .replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');
    return [command, new RegExp(escaped.replace(/\s*…\s*/g, '.*').replace(/\s+/g, '\\s+'), 's')];
  }

  async function start(words: readonly string[], ready: RegExp, cwd = root): Promise<Program> {
    const program = new Program(words, { cwd, env });
    programs.push(program);
    await program.printed(ready);
    return program;
  }

  /** The clone is built already, so `npm start` runs without its build, which would change the files of other tests. */
  function startStep(beginning: string): Promise<Program> {
    const [command, output] = step(beginning);
    const script = (JSON.parse(readFromClone('package.json')).scripts.start as string).replace('scripts/run.mjs ', '');
    return start(['sh', '-c', `exec ${command.replace(/^npm start( --)?/, `${script} ${devFlags}`)}`], output);
  }

  /** Runs a command in the guide's third terminal. */
  async function inTerminal(command: string): Promise<string> {
    const script = `${replaced(blockOf(guide, 'alias holdfast'), ports)}${command}`;
    const { stdout } = await runProgram(['script', '-qec', 'stty cols 200; sh -ec "$STEP"', '/dev/null'], {
      cwd: root,
      env: { ...env, STEP: script, NO_COLOR: '1' },
    });
    return stdout;
  }

  async function runStep(beginning: string): Promise<void> {
    const [command, output] = step(beginning);
    assert.match(await inTerminal(command), output);
  }

  async function headingOf(page: Page): Promise<string> {
    await page.goto(origin);
    return page.locator('h1').innerText();
  }

  async function logIn(): Promise<Page> {
    const page = await browser().newPage();
    // The application may still be reconnecting.
    await until(
      'Ann is logged in',
      async () => {
        if ((await headingOf(page)) === LOGGED_OUT) await page.getByRole('button', { name: 'Log in as Ann' }).click();
        return (await page.locator('h1').innerText()) === LOGGED_IN;
      },
      60_000,
    );
    return page;
  }

  it('ends both logins with one command, and keeps a login through a killed leader and an outage', async () => {
    const single = await startStep('npm start -- --nodes 1');
    await startStep('node examples/');
    const [laptop, phone] = [await logIn(), await logIn()];
    assert.equal(await phone.locator('li').count(), 2);
    await runStep('holdfast list');
    await runStep('holdfast delete');
    assert.deepEqual([await headingOf(laptop), await headingOf(phone)], [LOGGED_OUT, LOGGED_OUT]);
    await runStep('holdfast history');

    await single.stop('SIGINT');
    const cluster = await startStep('npm start\n');
    const printed = (label: string): string =>
      new RegExp(`${label}: +(.*)`).exec(cluster.output)?.[1] ?? assert.fail(label);
    const page = await logIn();
    await inTerminal(printed('kill the leader'));
    assert.equal(await headingOf(page), LOGGED_IN);
    const [status, twoVoters] = step('holdfast status');
    await until('the status shows the failure', async () => twoVoters.test(await inTerminal(status)), 60_000);

    await until('the new leader is killed', async () => (await inTerminal(printed('kill the leader'))) === '', 60_000);
    assert.equal(await headingOf(page), 'Holdfast is unavailable');
    await inTerminal(printed('bring it back'));
    await until('Ann is still logged in', async () => (await headingOf(page)) === LOGGED_IN, 120_000);
  });

  it("logs out with the README's lines and commands", async () => {
    await startStep('npm start -- --nodes 1');
    const lines = replaced(blockOf(readme, 'expressLogins'), { ...ports, "'holdfast/": "'@holdfast/" });
    const application = readFromClone('examples/first-login/src/main.js')
      .replace(/^import \{ expressLogins .*/m, '')
      .replace(/^app\.use\(expressLogins.*/m, lines);
    await start(
      [process.execPath, '--input-type=module', '-e', application],
      /Open/,
      `${root}examples/first-login/src`,
    );
    const page = await logIn();
    assert.match(await inTerminal(blockOf(readme, 'holdfast delete')), /deleted 1/);
    assert.equal(await headingOf(page), LOGGED_OUT);
  });
});
