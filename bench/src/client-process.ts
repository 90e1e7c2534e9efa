/** The process that sends a measurement's requests. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import type { ClientResponse, Order, RunReport } from './model.ts';

const here = dirname(fileURLToPath(import.meta.url));

/** @param clone whose client of Holdfast it has. Default: this one */
export function buildClient(clone?: string): Promise<string> {
  return buildProgram('client-main.ts', clone === undefined ? 'client' : 'other-client', clone);
}

/**
 * Makes plain JavaScript of a program, as an application would run it: what a loader adds to functions at run time
 * would count as its CPU time.
 * @returns the file to run
 */
export async function buildProgram(source: string, folder: string, clone?: string): Promise<string> {
  const outdir = join(here, '..', 'dist', folder);
  await rm(outdir, { recursive: true, force: true });
  await build({
    entryPoints: { main: join(here, source) },
    outdir,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    conditions: ['@holdfast/source'],
    alias: clone === undefined ? {} : { '@holdfast/client': join(clone, 'packages', 'client', 'src', 'index.ts') },
    external: ['ioredis', 'classic-level', 'msgpackr-extract'],
    banner: {
      js: "import { createRequire as __createRequire } from 'node:module';const require = __createRequire(import.meta.url);",
    },
    logLevel: 'warning',
  });
  return join(outdir, 'main.js');
}

/** What sends the requests of one system. */
export interface LoadGenerator extends AsyncDisposable {
  order(order: Order): Promise<RunReport[]>;
}

/** One client process; obeys one order at a time. */
export class ClientProcess implements LoadGenerator {
  readonly #child: ChildProcess;
  constructor(file: string) {
    this.#child = fork(file, { execArgv: [], stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  }

  async order(order: Order): Promise<RunReport[]> {
    if (this.#child.exitCode !== null) throw new Error(`client process ended (exit ${this.#child.exitCode})`);
    const responded = new AbortController();
    const exited = once(this.#child, 'exit', { signal: responded.signal }).then(([code]) => {
      throw new Error(`client process ended (exit ${String(code)})`);
    });
    exited.catch(() => undefined);
    try {
      this.#child.send(order);
      const [response] = (await Promise.race([once(this.#child, 'message'), exited])) as [ClientResponse];
      if (response.type === 'failed') throw new Error(response.message);
      return response.report === undefined ? [] : [response.report];
    } finally {
      responded.abort();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = once(this.#child, 'exit');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), 5_000);
    if (this.#child.connected) this.#child.send({ type: 'close' } satisfies Order);
    await exited;
    clearTimeout(timer);
  }
}
