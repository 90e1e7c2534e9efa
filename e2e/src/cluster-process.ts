import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { freePort } from '../../test-kit/src/free-port.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { type CommandResult, Program, runProgram } from './program.ts';

const READY_TIMEOUT_MS = 180_000;

/** The `holdfast` command of a built clone. */
export function commandIn(clone: string): string {
  return resolve(clone, 'packages/cli/bin/holdfast.js');
}

export const command = commandIn(fileURLToPath(new URL('../..', import.meta.url)));

/** Runs the built `holdfast` command to its end; `through` is a program, with arguments, that runs it. */
export function holdfast(
  args: readonly string[],
  { input, through = [] }: { readonly input?: string; readonly through?: readonly string[] } = {},
): Promise<CommandResult> {
  return runProgram([...through, process.execPath, command, ...args], { input });
}

/** Runs a command that must succeed, however busy the machine is. @returns its output */
export async function succeed(...args: readonly string[]): Promise<string> {
  const patience = args.includes('--node') && !args.includes('--timeout') ? ['--timeout', '2m'] : [];
  const { code, stdout, stderr } = await holdfast([...args, ...patience]);
  assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

/** For each address, the list that begins with it. Clients that get one each prefer different nodes. */
export function rotations(addresses: readonly string[]): string[][] {
  return addresses.map((_, first) => [...addresses.slice(first), ...addresses.slice(0, first)]);
}

/** One `holdfast start` process that can be killed and started again on its data directory. */
export class NodeProcess {
  readonly name: string;
  readonly dataDirectory: string;
  readonly #flags: readonly string[];
  readonly #through: readonly string[];
  #address = '';
  #program: Program | undefined;
  #isStopped = false;

  /** @param through a program, with arguments, that becomes the node */
  constructor(name: string, dataDirectory: string, flags: readonly string[], through: readonly string[] = []) {
    this.name = name;
    this.dataDirectory = dataDirectory;
    this.#flags = flags;
    this.#through = through;
  }

  /** Where it listens. The port is chosen at the first start; it stays. */
  get address(): string {
    return this.#address;
  }

  get pid(): number | undefined {
    return this.#isStopped ? undefined : this.#program?.pid;
  }

  /** What the process wrote to stderr since it was started last. */
  get stderr(): string {
    return this.#program?.stderr ?? '';
  }

  /** The URL of its HTTP port, as it was printed at the start; empty: none was. */
  get dashboard(): string {
    return /see it: +(\S+)/.exec(this.stderr)?.[1] ?? '';
  }

  /** Waits for `dashboard`, which is printed just after the node is ready. */
  httpOrigin(): Promise<string> {
    return until('the HTTP address is printed', async () => this.dashboard || undefined);
  }

  /** Resolves when the node is ready. Without flags it has those of the first start. `executable` selects a release. */
  async start(given?: readonly string[], executable: string = command): Promise<void> {
    const flags = given ?? ['--listen', this.#address || `127.0.0.1:${await freePort()}`, ...this.#flags];
    const start = [process.execPath, executable, 'start', '--data', this.dataDirectory];
    this.#program = new Program([...this.#through, ...start, ...flags]);
    this.#isStopped = false;
    this.#address = (await this.#program.printed(/^ready \S+ (\S+) /m, READY_TIMEOUT_MS))[1] ?? '';
  }

  /** It exited by itself. */
  get hasEnded(): boolean {
    return !this.#isStopped && this.#program?.hasEnded === true;
  }

  /** Resolves when the process has ended, with how: `exit 1`, or the signal. */
  async ended(): Promise<string> {
    return this.#isStopped || this.#program === undefined ? 'not running' : this.#program.ended();
  }

  /** Restarts with nothing but its data directory. */
  restart(): Promise<void> {
    return this.start([]);
  }

  kill(): Promise<void> {
    return this.#end('SIGKILL');
  }

  stop(): Promise<void> {
    return this.#end('SIGTERM');
  }

  /** It hears and says nothing until `thaw`, as if it were cut off; its connections stay. */
  freeze(): void {
    this.#program?.child.kill('SIGSTOP');
  }

  thaw(): void {
    this.#program?.child.kill('SIGCONT');
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    this.#isStopped = true;
    await this.#program?.stop(signal);
  }
}

/** A cluster of real processes on loopback, in a directory that goes with it. */
export class ClusterProcess implements AsyncDisposable {
  readonly nodes: NodeProcess[] = [];
  readonly directory: string;
  readonly #ownDirectory: string | undefined;

  private constructor(directory: string, ownDirectory: string | undefined) {
    this.directory = directory;
    this.#ownDirectory = ownDirectory;
  }

  /** @param directory the caller's, for a folder of each node; default: one that goes with the cluster */
  static async start(size: number, flags: readonly string[] = [], directory?: string): Promise<ClusterProcess> {
    const own = directory === undefined ? await mkdtemp(join(tmpdir(), 'holdfast-e2e-')) : undefined;
    const cluster = new ClusterProcess(directory ?? own ?? '', own);
    try {
      for (let count = 0; count < size; count += 1) await cluster.add(flags);
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get addresses(): string[] {
    return this.nodes.map((node) => node.address);
  }

  /** Starts one more node, which joins those that are there. */
  async add(
    flags: readonly string[] = [],
    through: readonly string[] = [],
    executable = command,
  ): Promise<NodeProcess> {
    const name = `n${this.nodes.length + 1}`;
    const join_ = this.nodes.flatMap((node) => ['--join', node.address]);
    const node = new NodeProcess(name, join(this.directory, name), ['--name', name, ...join_, ...flags], through);
    this.nodes.push(node);
    await node.start(undefined, executable);
    return node;
  }

  /** Runs a command through any node. It must succeed. @returns its output */
  run(...args: readonly string[]): Promise<string> {
    return succeed(...args, '--node', this.addresses.join());
  }

  /** The node that leads now, as a running one tells it; undefined while there is none. */
  async leader(): Promise<NodeProcess | undefined> {
    const running = this.nodes.find((node) => node.pid !== undefined);
    if (running === undefined) return undefined;
    await using client = new Client({ nodes: [running.address] });
    const status = await client.status().catch(() => undefined);
    return this.nodes.find((node) => node.name === status?.leader);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    if (this.#ownDirectory !== undefined) await rm(this.#ownDirectory, { recursive: true, force: true });
  }
}
