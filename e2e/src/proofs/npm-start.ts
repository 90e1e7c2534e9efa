import { fileURLToPath } from 'node:url';
import { plainEnvironment } from '../adoption/run.ts';
import { freePorts } from '../free-port.ts';
import { Program } from '../program.ts';
import { until } from '../waiting.ts';
import { print, seconds } from './telling.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const EXIT_TIMEOUT_MS = 30_000;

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

async function leavesNothing(name: string, stop: (pid: number) => void): Promise<boolean> {
  const [port, , , redisPort] = await freePorts(6);
  const words = ['npm', 'start', '--', '--port', `${port}`, '--redis-port', `${redisPort}`];
  const npm = new Program(words, { cwd: root, env: plainEnvironment(), detached: true });
  const { pid } = npm;
  if (pid === undefined) throw new Error('npm is not on the PATH');
  try {
    await npm.printed(/cluster ready/);
    const startMs = performance.now();
    stop(pid);
    const isGone = await until('all exit', async () => !signalGroup(pid, 0), EXIT_TIMEOUT_MS).catch(() => false);
    print(
      `${name}: ${isGone ? 'no process is left' : 'PROCESSES ARE LEFT'} after ${seconds(performance.now() - startMs)}`,
    );
    return isGone;
  } finally {
    signalGroup(pid, 'SIGKILL');
  }
}

export async function proveNpmStart(rounds: number): Promise<boolean> {
  const results: boolean[] = [];
  for (let round = 0; round < rounds; round += 1) {
    for (const [name, stop] of Object.entries(stops)) results.push(await leavesNothing(name, stop));
  }
  return results.every(Boolean);
}
