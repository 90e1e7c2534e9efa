import { accessSync, constants } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import type { NodeProcess } from '../../e2e/src/cluster-process.ts';
import { Program } from '../../e2e/src/program.ts';
import { type Relay, startRelay } from '../../e2e/src/relay.ts';
import { until } from '../../test-kit/src/waiting.ts';

/** Where the program is on PATH (or in a system directory); undefined when it is not installed. */
export function findProgram(name: string): string | undefined {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/usr/local/sbin', '/sbin'];
  return folders
    .filter((folder) => folder !== '')
    .map((folder) => resolve(folder, name))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

/** Whole milliseconds that are added to each round trip between two servers, and to each fsync. */
export interface Delays {
  readonly roundTripMs: number;
  readonly fsyncMs: number;
}

/** Everything one system's run leaves behind: processes, relays and a temporary directory. */
export class Scene {
  /** Those not yet disposed of, so that Ctrl-C leaves nothing behind. */
  static readonly open = new Set<Scene>();
  readonly directory: string;
  readonly servers: (Program | NodeProcess)[] = [];
  /** Its costs are reported apart from those of the servers. */
  proxy: Program | undefined;
  /** If set, it provides the relays between the servers, in place of the scene's own. */
  relayTo: ((address: string) => Promise<string>) | undefined;
  readonly #delays: Delays;
  readonly #relays: Relay[] = [];

  private constructor(directory: string, delays: Delays) {
    this.directory = directory;
    this.#delays = delays;
    Scene.open.add(this);
  }

  static async create(
    name: string,
    parentDirectory: string | undefined,
    delays: Delays = { roundTripMs: 0, fsyncMs: 0 },
  ): Promise<Scene> {
    return new Scene(await mkdtemp(join(parentDirectory ?? tmpdir(), `holdfast-bench-${name}-`)), delays);
  }

  /** The address at which other servers reach the one that listens on `address`. */
  async peerAddress(address: string): Promise<string> {
    if (this.relayTo !== undefined) return this.relayTo(address);
    if (this.#delays.roundTripMs === 0) return address;
    const relay = await startRelay(address, this.#delays.roundTripMs);
    this.#relays.push(relay);
    return relay.address;
  }

  /** Runs `work` without the delay between the servers. */
  async undelayed(work: () => Promise<unknown>): Promise<void> {
    for (const relay of this.#relays) relay.roundTripMs = 0;
    try {
      await work();
    } finally {
      for (const relay of this.#relays) relay.roundTripMs = this.#delays.roundTripMs;
    }
  }

  /** The words before a server's command. Unlike a preloaded library, strace also delays Go programs. */
  get launcher(): string[] {
    const { fsyncMs } = this.#delays;
    if (fsyncMs === 0) return [];
    // -D keeps the process ID of the server, and --seccomp-bpf leaves its other system calls at full speed.
    const quiet = ['-D', '-f', '-qq', '--seccomp-bpf', '-o', '/dev/null', '-e', 'trace=fsync,fdatasync'];
    return ['strace', ...quiet, '-e', `inject=fsync,fdatasync:delay_exit=${1_000 * fsyncMs}`];
  }

  start(command: string, args: readonly string[]): void {
    this.servers.push(new Program([...this.launcher, command, ...args], { cwd: this.directory }));
  }

  /** Ids of the processes that run. */
  get processIds(): number[] {
    return this.servers.flatMap(({ hasEnded, pid }) => (hasEnded ? [] : (pid ?? [])));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { hasEnded, stderr } of this.servers) if (hasEnded) console.error(`a server exited early:\n${stderr}`);
    await this.proxy?.kill();
    await Promise.all(this.servers.splice(0).map((server) => server.kill()));
    for (const relay of this.#relays.splice(0)) relay[Symbol.dispose]();
    await rm(this.directory, { recursive: true, force: true, maxRetries: 3 });
    Scene.open.delete(this);
  }
}

/** Like `until`, for a server that fails requests while it starts. The last failure is the timeout's cause. */
export function waitFor<T>(what: string, timeoutMs: number, poll: () => Promise<T | undefined>): Promise<T> {
  let cause: unknown;
  const note = (error: unknown): undefined => {
    cause = error;
  };
  return until(what, () => poll().catch(note), timeoutMs).catch((error: Error) => {
    throw new Error(cause === undefined ? error.message : `${error.message}: ${cause}`, { cause });
  });
}
