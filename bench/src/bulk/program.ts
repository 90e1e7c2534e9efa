/** Child processes without deadlines, and the resources that they use. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { descendantsCpuUs } from '../cpu.ts';

const outputLengthMax = 8_000;
const running = new Set<ChildProcess>();

export class Program {
  readonly #child: ChildProcess;
  readonly #closed: Promise<void>;
  /** The most recent output on both streams. */
  output = '';

  constructor(command: string, args: readonly string[]) {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const append = (text: string) => {
      this.output = this.output.slice(-outputLengthMax) + text;
    };
    child.stdout.setEncoding('utf8').on('data', append);
    child.stderr.setEncoding('utf8').on('data', append);
    child.on('error', (error) => append(error.message)).on('exit', () => running.delete(child));
    if (child.pid !== undefined) running.add(child);
    this.#closed = new Promise((resolve) => child.on('close', () => resolve()));
    this.#child = child;
  }

  /** Polls until the condition holds. @throws {Error} if the process exits first */
  async until(condition: () => boolean | Promise<boolean>, intervalMs = 10): Promise<void> {
    while (!(await this.whileRunning(condition()))) {
      if (!running.has(this.#child)) throw this.#failure();
      await sleep(intervalMs);
    }
  }

  /** The result of `work`. @throws {Error} if the process exits first */
  whileRunning<T>(work: T | Promise<T>): Promise<T> {
    return Promise.race([work, this.#closed.then(() => Promise.reject(this.#failure()))]);
  }

  /** @throws {Error} unless the process exits with 0 */
  async succeeded(): Promise<void> {
    await this.#closed;
    if (this.#child.exitCode !== 0) throw this.#failure();
  }

  stop(): Promise<void> {
    this.#child.kill('SIGTERM');
    return this.succeeded();
  }

  kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    return this.#closed;
  }

  #failure(): Error {
    const { signalCode, exitCode, spawnargs } = this.#child;
    return new Error(`${spawnargs.join(' ')} exited with ${signalCode ?? exitCode}:\n${this.output.trim()}`);
  }
}

export function killPrograms(): void {
  for (const child of running) child.kill('SIGKILL');
}

export interface Usage {
  readonly seconds: number;
  /** Of all servers and commands. */
  readonly cpuSeconds: number;
  /** Peak resident memory of the largest process, without mapped files. */
  readonly memoryBytes: number;
}

export async function usageDuring(work: () => Promise<unknown>): Promise<Usage> {
  const processIds = () => [...running].flatMap(({ pid }) => pid ?? []);
  let memoryBytes = 0;
  const sample = () => {
    memoryBytes = Math.max(memoryBytes, ...processIds().map(anonymousBytesOf));
  };
  sample();
  const timer = setInterval(sample, 100);
  const cpuBeforeUs = descendantsCpuUs(processIds());
  const startedMs = performance.now();
  await work().finally(() => clearInterval(timer));
  sample();
  return {
    seconds: (performance.now() - startedMs) / 1_000,
    cpuSeconds: (descendantsCpuUs(processIds()) - cpuBeforeUs) / 1e6,
    memoryBytes,
  };
}

function anonymousBytesOf(processId: number): number {
  return 1_024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${processId}/status`, 'utf8'))?.[1] ?? 0);
}

/** Allocated bytes under a path. Files may disappear meanwhile. */
export async function diskBytesOf(path: string): Promise<number> {
  const stats = await lstat(path).catch(() => undefined);
  if (stats?.isDirectory() !== true) return 512 * (stats?.blocks ?? 0);
  const names = await readdir(path).catch(() => []);
  const sizes = await Promise.all(names.map((name) => diskBytesOf(join(path, name))));
  return sizes.reduce((sum, size) => sum + size, 0);
}
