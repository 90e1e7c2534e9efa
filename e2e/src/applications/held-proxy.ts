import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { command } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { HoldfastDeployment } from './holdfast-deployment.ts';

const startWithinMs = 60_000;
/** Keeps the listener open, and starts the next proxy as soon as one has exited with 0, as `systemctl restart` does. */
const supervisor = `while sh -c 'echo "pid $$"; LISTEN_PID=$$ exec "$@"' - "$@"; do :; done`;

/** `holdfast proxy` behind a listener from `systemd-socket-activate`. */
export class HeldProxy extends Program {
  static async start(host: string, port: number, flags: readonly string[]): Promise<HeldProxy> {
    const activate = ['systemd-socket-activate', `--listen=${host}:${port}`, 'sh', '-c', supervisor, '-'];
    const proxy = new HeldProxy([...activate, process.execPath, command, 'proxy', ...flags]);
    await proxy.printed(/^Listening on/m, startWithinMs);
    connect(port, '127.0.0.1').end();
    await proxy.printed(/^ready/m, startWithinMs);
    return proxy;
  }

  get warnings(): string[] {
    return this.stderr.match(/.*\bwarn.*/gi) ?? [];
  }

  /** Resolves when the next process listens, to how long the last one took to exit. */
  async restart(): Promise<number> {
    const [{ length }, startMs] = [this.stdout, performance.now()];
    this.#signal('SIGTERM');
    await this.until(() => this.stdout.includes('pid', length), startWithinMs);
    const stopMs = performance.now() - startMs;
    await this.until(() => this.stdout.includes('ready', length), startWithinMs);
    return stopMs;
  }

  override async kill(): Promise<void> {
    if (!this.hasEnded) this.#signal('SIGKILL');
    await this.ended();
  }

  #signal(signal: NodeJS.Signals): void {
    process.kill(Number(this.stdout.match(/(?<=^pid )\d+/gm)?.at(-1) ?? assert.fail()), signal);
  }
}

/** The nodes behind such a proxy. */
export class HeldProxyDeployment extends HoldfastDeployment {
  proxy!: HeldProxy;

  startProxy(host: string, port: number, ...flags: string[]): Promise<HeldProxy> {
    return HeldProxy.start(host, port, ['--node', this.nodes.join(), ...flags]);
  }

  protected override async startFront(): Promise<void> {
    this.proxy = await this.startProxy('127.0.0.1', 6379);
    this.front = this.proxy;
  }
}
