import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { plainEnvironment } from '../adoption/run.ts';
import { Program, runProgram } from '../program.ts';
import { print, seconds } from './output.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** Each gets the process ID of npm, which leads a process group, as in a terminal. */
const stops: Readonly<Record<string, (pid: number) => void>> = {
  'Ctrl-C': (pid) => process.kill(-pid, 'SIGINT'),
  'SIGTERM to npm': (pid) => process.kill(pid, 'SIGTERM'),
  'SIGKILL to npm': (pid) => process.kill(pid, 'SIGKILL'),
};

/** @returns whether any process of the group was left to receive the signal */
function signalGroup(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-pid, signal);
  } catch {
    return false;
  }
}

/** Pastes the printed commands while a counter goes on through the proxy. Leaves one node frozen and at least one restarted. */
async function failLeaders(npm: Program): Promise<void> {
  const printed = async (label: string): Promise<string> =>
    (await npm.printed(new RegExp(`${label} +(.+)\\n`)))[1] ?? '';
  /** @returns the process ID that the command signaled, from the shell's trace */
  const paste = async (command: string): Promise<number> => {
    const { code, stderr } = await runProgram(['sh', '-xc', command], { cwd: root, env: plainEnvironment() });
    assert.equal(code, 0, `${command}: ${stderr}`);
    return Number(/kill -\w+ (\d+)/.exec(stderr)?.[1] ?? assert.fail(stderr));
  };
  const [kill, freeze] = [await printed('kill the leader:'), await printed('or freeze it:')];
  const revive = await printed('bring it back:');
  const [, first = ''] = await npm.printed(/in another terminal:\n( {2}alias .*\n {2}holdfast status .*\n)/);
  const status = await runProgram(['sh'], { input: first, cwd: tmpdir(), env: plainEnvironment() });
  assert.match(status.stdout, /leader/, status.stderr);
  const dashboard = await printed('watch from the last one:');
  assert.notEqual(dashboard, await printed('See it in a browser:'));
  assert.equal((await fetch(dashboard, { method: 'HEAD' })).status, 200);
  const leaderFile = /\$\(cat (.+)\)/.exec(kill)?.[1];
  const leader = async (): Promise<string> => (await runProgram(['sh', '-c', `cat ${leaderFile}`])).stdout;
  // Without reconnecting, so that a closed connection fails the next command.
  const redis = new Redis(await printed('hides node failures:'), { retryStrategy: () => null });
  try {
    let [count, starts] = [0, 3];
    for (const [index, failure] of [kill, kill, freeze, freeze].entries()) {
      if (index > 0) await paste(revive);
      await npm.until(() => npm.stdout.match(/^ready /gm)?.length === starts, 60_000);
      await until('a leader is recorded', async () => (await leader()) !== '', 60_000);
      const failed = await paste(failure);
      if (failure === kill) {
        starts += 1;
        // `revive` restarts only a node whose exit `dev` has seen.
        await npm.until(() => npm.stderr.match(/exited \(killed by SIGKILL\)/g)?.length === starts - 3, 60_000);
      }
      const isReplaced = async (): Promise<boolean> => {
        // `dev` may handle the preceding `revive` late, and then resumes this node too.
        if (failure === freeze) process.kill(failed, 'SIGSTOP');
        return ![`${failed}\n`, ''].includes(await leader());
      };
      await until(`another node leads after failure ${index + 1}`, isReplaced, 60_000).catch((error) =>
        assert.fail(`${error}\n${npm.stderr}`),
      );
      count += 1;
      assert.equal(await redis.incr('counter'), count);
    }
    print(`the counter went on through ${count} failures of the leader`);
  } finally {
    redis.disconnect();
  }
}

async function leavesNothing(name: string, stop: (pid: number) => void): Promise<void> {
  const [port, , , redisPort, , , proxyPort] = await freePorts(7);
  const words = [
    'npm',
    'start',
    '--',
    '--port',
    `${port}`,
    '--redis-port',
    `${redisPort}`,
    '--proxy-port',
    `${proxyPort}`,
  ];
  const npm = new Program(words, { cwd: root, env: plainEnvironment(), detached: true });
  const { pid } = npm;
  assert.ok(pid !== undefined, 'npm is not on the PATH');
  try {
    await npm.printed(/cluster ready/);
    if (name === 'Ctrl-C') await failLeaders(npm);
    const startMs = performance.now();
    stop(pid);
    // Less than the minute after which `dev` kills a node that has not stopped.
    await until(`all processes exit after ${name}`, async () => !signalGroup(pid, 0), 50_000);
    print(`${name}: no process is left after ${seconds(performance.now() - startMs)}`);
  } finally {
    signalGroup(pid, 'SIGKILL');
  }
}

export async function proveNpmStart(rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round += 1) {
    for (const [name, stop] of Object.entries(stops)) await leavesNothing(name, stop);
  }
}
