/** Makes the disk, CPU or network of a real process slow. Each fault lasts until it is disposed of. */
import { spawnSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { commandIn } from '../cluster-process.ts';
import { OWN_ADDRESSES } from '../networks/isolation.ts';
import { from, run, type Site, type SiteHost } from '../networks/site.ts';
import { Program } from '../program.ts';
import { startRelay } from '../relay.ts';
import { addressOf } from './holdfast-site.ts';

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

/** Stops the process for a part of every period, as a CPU quota would. */
export function starve(pid: number, stoppedMs = 90, periodMs = 100): AsyncDisposable {
  let isOver = false;
  const cycles = (async (): Promise<void> => {
    for (; !isOver; await sleep(periodMs - stoppedMs)) {
      process.kill(pid, 'SIGSTOP');
      await sleep(stoppedMs);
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

interface DistantHost extends Disposable {
  /** Its advertised address. */
  readonly address: string;
  setRoundTrip(roundTripMs: number): void;
}

/** Starts the nodes of a built clone behind relays, which delay all connections to and from `far`. */
export async function startBehindRelays(
  clone: string,
  hosts: readonly SiteHost[],
  far: SiteHost,
  roundTripMs: number,
): Promise<DistantHost> {
  const relayTo = (host: SiteHost) =>
    startRelay(addressOf(host), roundTripMs, {
      host: OWN_ADDRESSES[4],
      delays: (ip) => host === far || ip === far.ip[4],
    });
  const relays = await Promise.all(hosts.map(relayTo));
  const addresses = relays.map(({ address }) => address);
  await Promise.all(
    hosts.map(({ node }, at) =>
      node.start(['--advertise', addresses[at] ?? '', '--join', addresses.join()], commandIn(clone)),
    ),
  );
  return {
    address: addresses[hosts.indexOf(far)] ?? '',
    setRoundTrip(changedMs) {
      for (const relay of relays) relay.roundTripMs = changedMs;
    },
    [Symbol.dispose]() {
      for (const relay of relays) relay[Symbol.dispose]();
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
