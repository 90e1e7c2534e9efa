import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { Redis } from 'ioredis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { command } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { seconds } from '../stress-tests/output.ts';
import { HoldfastDeployment } from './holdfast-deployment.ts';
import type { Host, Hosts } from './hosts.ts';
import { PATH } from './install.ts';
import { WriteDropper } from './write-dropper.ts';

export interface Topology {
  /** The proxies run in cluster mode, for the route `cluster`. */
  readonly isCluster: boolean;
  readonly proxies: number;
}

/** The same nodes behind `holdfast proxy`, which has its default options. */
export class ProxyDeployment extends HoldfastDeployment {
  readonly #isCluster: boolean;
  #proxies: readonly Program[] = [];

  constructor(hosts: Hosts, { isCluster, proxies }: Topology) {
    super(hosts, proxies);
    this.#isCluster = isCluster;
  }

  async restartProxy(signal: NodeJS.Signals): Promise<void> {
    await this.#stopProxies(signal);
    await this.startFront();
  }

  /** The addresses of the proxies that serve no application. */
  async unusedProxies(): Promise<string[]> {
    const stats = await Promise.all(this.frontHosts.map((host) => this.call(`${host}:6379`, 'INFO', 'commandstats')));
    return this.frontHosts.filter((_, at) => !/^cmdstat_(get|hgetall):/m.test(stats[at] ?? ''));
  }

  /** Runs `use` with a `WriteDropper` between the applications and the proxies. */
  async withWriteDropper(use: (dropper: WriteDropper) => Promise<void>): Promise<void> {
    const port = await freePort();
    await this.#stopProxies('SIGTERM');
    await this.startFront(port);
    {
      await using dropper = await WriteDropper.start(this.frontHosts, port, this.#isCluster);
      await use(dropper);
    }
    await this.restartProxy('SIGTERM');
  }

  /**
   * Writes through the first proxy until the signal, and describes the longest wait. A library with a short timeout fails if that
   * wait is longer. The runner's own longest pause shows whether the machine was short of CPU time.
   */
  async measureWaits(signal: AbortSignal): Promise<string> {
    const [pauses, logged] = [monitorEventLoopDelay(), this.#proxies.map(({ stderr }) => stderr.length)];
    const redis = new Redis({ password: this.replacements.TOKEN ?? assert.fail() }).on('error', () => {});
    let longestMs = 0;
    pauses.enable();
    for (; !signal.aborted; await sleep(100)) {
      const startMs = performance.now();
      await redis.set('probe', '').catch(() => {});
      longestMs = Math.max(longestMs, performance.now() - startMs);
    }
    pauses.disable();
    redis.disconnect();
    const waits = `longest SET ${seconds(longestMs)}, longest pause of the runner ${seconds(pauses.max / 1e6)}`;
    const lines = this.#proxies.flatMap(({ stderr }, at) => stderr.slice(logged[at]).match(/.+/g) ?? []);
    return [waits, ...lines].join('\n  ');
  }

  /** A node to which a proxy is connected, and a follower if possible: the proxy also connects to the leader. */
  override async hostInUse(): Promise<Host> {
    const leader = await this.leader();
    const sockets = execFileSync('ss', ['--tcp', '--numeric', 'state', 'established'], { encoding: 'utf8' });
    const connected = this.hosts.filter(({ address }) => sockets.includes(`${address}:7400`));
    return connected.find(({ name }) => name !== leader) ?? connected[0] ?? assert.fail('the proxy has no connection');
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#stopProxies('SIGKILL'), super[Symbol.asyncDispose]()]);
  }

  /** @param port differs from the one that applications use if a relay is in between */
  protected override async startFront(port = 6379): Promise<void> {
    this.#proxies = this.frontHosts.map((host) => {
      const words = ['proxy', '--node', this.nodes.join(','), '--redis', `${host}:${port}`];
      if (this.#isCluster) words.push('--redis-cluster');
      if (this.#isCluster && port !== 6379) words.push('--redis-cluster-advertise', `${host}:6379`);
      return new Program([process.execPath, command, ...words], { env: { PATH } });
    });
    await Promise.all(this.#proxies.map((proxy) => proxy.printed(/^ready/m, 60_000)));
  }

  async #stopProxies(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy.stop(signal)));
  }
}
