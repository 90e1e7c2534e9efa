import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { plainEnvironment } from '../adoption/run.ts';
import { freePorts } from '../free-port.ts';
import { Program } from '../program.ts';
import { until } from '../waiting.ts';
import { print, seconds } from './telling.ts';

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

async function leavesNothing(name: string, stop: (pid: number) => void): Promise<void> {
  const [port, , , redisPort] = await freePorts(6);
  const words = ['npm', 'start', '--', '--port', `${port}`, '--redis-port', `${redisPort}`];
  const npm = new Program(words, { cwd: root, env: plainEnvironment(), detached: true });
  const { pid } = npm;
  assert.ok(pid !== undefined, 'npm is not on the PATH');
  try {
    await npm.printed(/cluster ready/);
    const startMs = performance.now();
    stop(pid);
    await until(`all processes exit after ${name}`, async () => !signalGroup(pid, 0), 60_000);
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
