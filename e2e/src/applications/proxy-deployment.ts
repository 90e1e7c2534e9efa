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
import type { Host } from './hosts.ts';
import { PATH } from './install.ts';
import { WriteDropper } from './write-dropper.ts';

/** The same nodes behind one `holdfast proxy`, which has no option but their addresses. */
export class ProxyDeployment extends HoldfastDeployment {
  async restartProxy(signal: NodeJS.Signals): Promise<void> {
    await this.front?.stop(signal);
    await this.startFront();
  }

  /** Runs `use` with a `WriteDropper` between the applications and the proxy. */
  async withWriteDropper(use: (dropper: WriteDropper) => Promise<void>): Promise<void> {
    const port = await freePort();
    await this.front?.stop('SIGTERM');
    await this.startFront('--redis', `127.0.0.1:${port}`);
    {
      await using dropper = await WriteDropper.start(6379, port);
      await use(dropper);
    }
    await this.restartProxy('SIGTERM');
  }

  /**
   * Writes through the proxy until the signal, and describes the longest wait. A library with a short timeout fails if that
   * wait is longer. The runner's own longest pause shows whether the machine was short of CPU time.
   */
  async measureWaits(signal: AbortSignal): Promise<string> {
    const [pauses, logged] = [monitorEventLoopDelay(), this.front?.stderr.length];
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
    return [waits, ...(this.front?.stderr.slice(logged).match(/.+/g) ?? [])].join('\n  ');
  }

  /** A node to which the proxy is connected, and a follower if possible: the proxy also connects to the leader. */
  override async hostInUse(): Promise<Host> {
    const leader = await this.leader();
    const sockets = execFileSync('ss', ['--tcp', '--numeric', 'state', 'established'], { encoding: 'utf8' });
    const connected = this.hosts.filter(({ address }) => sockets.includes(`${address}:7400`));
    return connected.find(({ name }) => name !== leader) ?? connected[0] ?? assert.fail('the proxy has no connection');
  }

  protected override async startFront(...flags: string[]): Promise<void> {
    const words = ['proxy', '--node', this.nodes.join(','), ...flags];
    this.front = new Program([process.execPath, command, ...words], { env: { PATH } });
    await this.front.printed(/^ready/m, 60_000);
  }
}
