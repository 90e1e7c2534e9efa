import { freePort } from '../../test-kit/src/free-port.ts';
import { command } from './cluster-process.ts';
import { Program } from './program.ts';

const READY_TIMEOUT_MS = 60_000;

/** One `holdfast proxy` process that can be killed and started again at the same address. */
export class ProxyProcess implements AsyncDisposable {
  /** `host:port` for Redis clients, or the path of a Unix socket. */
  address = '';
  /** `host:port` of its probes and metrics; empty without `--http`. */
  http = '';
  readonly #command: readonly string[];
  #program: Program | undefined;

  private constructor(words: readonly string[]) {
    this.#command = words;
  }

  /**
   * Resolves when the proxy listens: on a free port of loopback, unless `flags` has `--redis`.
   * @param through a program, with arguments, that becomes the proxy
   */
  static async start(
    nodes: readonly string[],
    flags: readonly string[] = [],
    through: readonly string[] = [],
    executable = command,
  ): Promise<ProxyProcess> {
    const listen = flags.includes('--redis') ? [] : ['--redis', `127.0.0.1:${await freePort()}`];
    const words = [process.execPath, executable, 'proxy', '--node', nodes.join(), ...listen, ...flags];
    const proxy = new ProxyProcess([...through, ...words]);
    await proxy.restart();
    return proxy;
  }

  get port(): number {
    return Number(this.address.split(':').at(-1));
  }

  get pid(): number | undefined {
    return this.#program?.pid;
  }

  /** What the process has logged since it was started last. */
  get stderr(): string {
    return this.#program?.stderr ?? '';
  }

  /** Call after `kill` or `stop`. */
  async restart(): Promise<void> {
    this.#program = new Program(this.#command);
    const ready = await this.#program.printed(/^ready proxy (\S+) nodes \S+(?: http (\S+))?\n/m, READY_TIMEOUT_MS);
    this.address = ready[1] ?? '';
    this.http = ready[2] ?? '';
  }

  /** The value of a metric without labels; NaN if there is none. It needs `--http`. */
  async metric(name: string): Promise<number> {
    const text = await (await fetch(`http://${this.http}/metrics`)).text();
    return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
  }

  freeze(): void {
    this.#program?.child.kill('SIGSTOP');
  }

  thaw(): void {
    this.#program?.child.kill('SIGCONT');
  }

  async kill(): Promise<void> {
    await this.#program?.stop('SIGKILL');
  }

  async stop(): Promise<void> {
    await this.#program?.stop('SIGTERM');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }
}
