/** Starts, monitors and stops the child processes of `holdfast dev`: nodes n1…nN and their proxies. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClusterStatus, problemOf } from '@holdfast/protocol';
import { asTyped, shellWord } from './command-name.ts';
import { exitCodes } from './exit-codes.ts';
import { printable } from './format.ts';
import type { Io } from './io.ts';
import { ANY_PORT, type JsonLine, LocalProcess, NodeFailed } from './local-process.ts';
import { usageError } from './parse.ts';

export interface LocalClusterOptions {
  readonly nodes: number;
  /** Holds one folder for each node. */
  readonly directory: string;
  /** The first node's port. The other nodes use consecutive ports. */
  readonly port: number;
  readonly httpPort: number | undefined;
  readonly redisPort: number;
  /** One proxy runs for each port. */
  readonly proxyPorts: readonly number[];
}

interface LocalNode {
  readonly name: string;
  readonly address: string;
  readonly directory: string;
  readonly child: LocalProcess;
}

const POLL_MS = 50;
const VOTERS_TIMEOUT_MS = 60_000;

export class LocalCluster {
  readonly nodes: readonly LocalNode[];
  readonly proxies: readonly LocalProcess[];
  /** The dashboard URL of the first node that reported an HTTP port. */
  dashboard: string | undefined;
  /** The last node's dashboard URL. It stays reachable if the user kills n1, the initial leader. */
  lastDashboard: string | undefined;
  /** A file with the current leader's process ID, for the user to try a failover. Removed if the leader exits. */
  readonly leaderFile: string;
  /** The shell command with which the user triggers `revive`. Undefined on Windows, which has no SIGUSR2. */
  readonly reviveCommand = process.platform === 'win32' ? undefined : `kill -USR2 ${process.pid}`;
  readonly #io: Io;
  readonly #proxyPorts: readonly number[];
  #leader: { readonly name: unknown; readonly term: number } | undefined;
  #stopping = false;
  #onAllEnded = (): void => {};

  constructor(io: Io, { nodes, directory, port, httpPort, redisPort, proxyPorts }: LocalClusterOptions) {
    const overlaps = Math.abs(port - redisPort) < nodes;
    this.#io = io;
    this.#proxyPorts = proxyPorts;
    this.leaderFile = join(directory, 'leader.pid');
    this.nodes = Array.from({ length: nodes }, (_, index) => {
      const [name, address] = [`n${index + 1}`, `127.0.0.1:${port + index}`];
      const data = join(directory, name);
      // A node that has already joined does not join again, so --join is safe on every start.
      const joining = index === 0 ? [] : ['--join', `127.0.0.1:${port}`];
      const http = httpPort === undefined ? [] : ['--http', `127.0.0.1:${httpPort + index}`];
      const child: LocalProcess = new LocalProcess(io, {
        name,
        // The level must be `info`, or `#noteLeader` would not see the first election in the log.
        args: [
          'start',
          '--name',
          name,
          '--data',
          data,
          '--listen',
          address,
          '--log-level',
          'info',
          ...joining,
          ...http,
        ],
        redis: overlaps ? ANY_PORT : `127.0.0.1:${redisPort + index}`,
        portOption: '--redis-port',
        onReady: (ready) => {
          const dashboard = ready.http === undefined ? undefined : `http://${ready.http}`;
          this.dashboard ??= dashboard;
          if (index === nodes - 1) this.lastDashboard = dashboard;
          io.stdout.write(`ready ${ready.name} ${ready.address} cluster ${ready.clusterId}\n`);
        },
        onLog: (entry) => this.#noteLeader(entry),
        onExit: (report) => {
          if (this.#leader?.name === name) this.#writeLeaderFile();
          const running = this.#runningNodes();
          const count = `${running} of ${nodes} nodes running`;
          // When the last node exits, `dev` exits too and can restart nothing. Suggest `holdfast start` in that case.
          const alone = ['holdfast start --data', shellWord(data), '--redis', child.redis, ...http].join(' ');
          const again = (running > 0 && this.reviveCommand) || alone;
          if (report !== undefined) this.#reportExit(`${report}; ${count}`, again);
          if (running === 0) this.#onAllEnded();
        },
      });
      return { name, address, directory: data, child };
    });
    const proxyArgs = ['proxy', '--node', this.nodes.map(({ address }) => address).join()];
    this.proxies = proxyPorts.map((proxyPort, index) => {
      const proxy: LocalProcess = new LocalProcess(io, {
        name: index === 0 ? 'proxy' : `proxy${index + 1}`,
        args: proxyArgs,
        redis: `127.0.0.1:${proxyPort}`,
        portOption: '--proxy-port',
        onExit: (report) => {
          const again = this.reviveCommand ?? `holdfast ${proxyArgs.join(' ')} --redis ${proxy.redis}`;
          if (report !== undefined) this.#reportExit(report, again);
        },
      });
      return proxy;
    });
  }

  /** Of the first proxy that got its port, which stays the same at the next start. */
  get proxyUrl(): string {
    const proxy = this.proxies.find(({ redis }, index) => redis === `127.0.0.1:${this.#proxyPorts[index]}`);
    return `redis://${(proxy ?? this.proxies[0])?.redis}`;
  }

  get redisUrls(): readonly string[] {
    return this.nodes.map(({ child }) => `redis://${child.redis}`);
  }

  /**
   * Starts all nodes and proxies, and resolves when all serve. Nodes with data from an earlier run start together,
   * because they need a quorum to serve. New nodes join afterwards.
   * @throws {NodeFailed} with the error of the first process that fails
   * @throws {RequestError} VALIDATION if the first node has no data, but others do
   */
  async start(): Promise<void> {
    const isKnown = ({ directory }: LocalNode): boolean => existsSync(join(directory, 'node.json'));
    const known = this.nodes.filter(isKnown);
    const [first, ...others] = this.nodes;
    if (first === undefined) return;
    if (known.length > 0 && !known.includes(first)) {
      throw usageError(
        `${known[0]?.directory} belongs to a cluster, but ${first.directory} is missing`,
        'restore it, or specify another --data directory',
      );
    }
    await Promise.all((known.length > 0 ? known : [first]).map(({ child }) => child.start()));
    await Promise.all(others.filter((node) => !known.includes(node)).map(({ child }) => child.start()));
    // The proxies start last, so that they never take a port from a node.
    await Promise.all(this.proxies.map((proxy) => proxy.start()));
  }

  /** Waits until every node is a voter. From then on, the cluster survives the failure of any minority. */
  async allVote(): Promise<void> {
    const nodes = this.nodes.map(({ address }) => address);
    const client = await this.#io.connect({ nodes, timeoutMs: 5_000, token: undefined });
    const voters = ({ nodes }: ClusterStatus): number =>
      nodes.filter(({ role }) => role === 'leader' || role === 'follower').length;
    try {
      const deadlineMs = this.#io.nowMs() + VOTERS_TIMEOUT_MS;
      while (voters(await client.execute<'status'>({ type: 'status' })) < nodes.length) {
        if (this.#stopping) return;
        if (this.#io.nowMs() > deadlineMs) {
          const problem = `not all ${nodes.length} nodes became voters within ${VOTERS_TIMEOUT_MS / 1000} s`;
          throw new NodeFailed(problem, 'NOT_READY', 'see holdfast status', exitCodes.notReady);
        }
        await sleep(POLL_MS);
      }
    } finally {
      await client.close();
    }
  }

  allEnded(): Promise<void> {
    return new Promise((resolve) => {
      this.#onAllEnded = resolve;
      if (this.#runningNodes() === 0) resolve();
    });
  }

  /** Restarts the child processes that have exited, and resumes those frozen by SIGSTOP. */
  revive(): void {
    for (const child of this.#children()) {
      child.revive().catch((error: unknown) => {
        if (!this.#stopping) this.#io.stderr.write(`warning: ${printable(problemOf(error))}\n`);
      });
    }
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.all(this.#children().map((child) => child.stop()));
  }

  #children(): LocalProcess[] {
    return [...this.proxies, ...this.nodes.map(({ child }) => child)];
  }

  #runningNodes(): number {
    return this.nodes.filter(({ child }) => child.pid !== undefined).length;
  }

  #reportExit(report: string, again: string): void {
    this.#io.stderr.write(`${printable(report)}\n  start it again:  ${asTyped(again, this.#io.env)}\n`);
  }

  /** Tracks the leader from the nodes' log lines. Some nodes log an election late, so only a higher term counts. */
  #noteLeader({ event, leader, term }: JsonLine): void {
    if (event !== 'leader' || typeof term !== 'number' || term <= (this.#leader?.term ?? 0)) return;
    this.#leader = { name: leader, term };
    this.#writeLeaderFile();
  }

  #writeLeaderFile(): void {
    const pid = this.nodes.find(({ name }) => name === this.#leader?.name)?.child.pid;
    try {
      if (pid === undefined) rmSync(this.leaderFile, { force: true });
      else writeFileSync(this.leaderFile, `${pid}\n`);
    } catch (error) {
      this.#io.stderr.write(`warning: cannot record the leader's process ID: ${printable(problemOf(error))}\n`);
    }
  }
}
