/** Makes the disk, CPU or network of a real process slow. Each fault lasts until it is disposed of. */
import { spawnSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { from, run, type Site, type SiteHost } from '../networks/site.ts';
import { Program } from '../program.ts';
import { sleep } from '../waiting.ts';

export interface SlowDisks {
  /** Put before the command of each process whose disk may become slow. */
  readonly through: readonly string[];
  slow(pid: number, fsyncMs: number): Promise<AsyncDisposable>;
}

export function hasCompiler(): boolean {
  return spawnSync('cc', ['--version']).status === 0;
}

/** Compiles a library into `directory` that delays fsyncs, and costs next to nothing otherwise. */
export async function preloadedDisks(directory: string): Promise<SlowDisks> {
  const library = join(directory, 'slow-fsync.so');
  await run(['cc', '-shared', '-fPIC', '-o', library, fileURLToPath(new URL('slow-fsync.c', import.meta.url))]);
  return {
    through: ['env', `LD_PRELOAD=${library}`, `SLOW_FSYNC_DIRECTORY=${directory}`],
    async slow(pid, fsyncMs) {
      const path = join(directory, String(pid));
      await writeFile(path, new Uint8Array(fsyncMs));
      return { [Symbol.asyncDispose]: () => rm(path) };
    },
  };
}

/** For Go programs, which a preloaded library does not reach. Tracing also adds a few milliseconds to each request. */
export const tracedDisks: SlowDisks = {
  through: [],
  async slow(pid, fsyncMs) {
    const inject = ['-e', 'trace=fsync,fdatasync', '-e', `inject=fsync,fdatasync:delay_enter=${1_000 * fsyncMs}`];
    const tracer = new Program(['strace', '-f', '-o', '/dev/null', ...inject, '-p', String(pid)]);
    await tracer.printed(/attached/);
    return tracer;
  },
};

/** Stops the process for 90 ms of every 100, as a CPU quota would. */
export function starve(pid: number): AsyncDisposable {
  let isOver = false;
  const cycles = (async (): Promise<void> => {
    for (; !isOver; await sleep(10)) {
      process.kill(pid, 'SIGSTOP');
      await sleep(90);
      process.kill(pid, 'SIGCONT');
    }
  })();
  return {
    [Symbol.asyncDispose]() {
      isOver = true;
      return cycles;
    },
  };
}

/** Drops this share of the packets to and from a host. Receivers drop them, since a sender's kernel would notice. */
export async function losePackets(site: Site, victim: SiteHost, percent: number): Promise<AsyncDisposable> {
  const drop = `numgen random mod 100 < ${percent} drop`;
  const others = [{ inside: [] }, ...site.hosts.filter((host) => host !== victim)];
  await Promise.all([site.filter([victim], `iifname eth0 ${drop}`), site.filter(others, `${from([victim])} ${drop}`)]);
  return { [Symbol.asyncDispose]: () => site.filter([victim, ...others]) };
}
