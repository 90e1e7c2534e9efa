import { type ChildProcess, spawn } from 'node:child_process';
import { freePort } from '../../../bench/src/free-port.ts';
import { endProcess, hasEnded } from '../end-process.ts';
import { until } from '../waiting.ts';
import type { Application } from './applications.ts';

/** An application in a process of its own, as it would run. */
export class RunningApplication {
  readonly name: string;
  readonly origin: string;
  readonly #child: ChildProcess;
  #said = '';

  static async start(application: Application, redisPort: number, lifetimeS: number): Promise<RunningApplication> {
    const port = await freePort();
    const [name = '', ...args] = application.command(port, redisPort, lifetimeS);
    const env = {
      ...process.env,
      PORT: `${port}`,
      REDIS_URL: `redis://127.0.0.1:${redisPort}`,
      LIFETIME_S: `${lifetimeS}`,
    };
    const child = spawn(name, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    const running = new RunningApplication(application.name, `http://127.0.0.1:${port}`, child);
    try {
      await until(`${application.name} answers`, () => running.#answers(), 60_000);
    } catch (error) {
      await running.stop();
      throw new Error(`${application.name} does not start: ${running.said}`, { cause: error });
    }
    return running;
  }

  private constructor(name: string, origin: string, child: ChildProcess) {
    this.name = name;
    this.origin = origin;
    this.#child = child;
    child.on('error', () => {});
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.#said = (this.#said + chunk.toString()).slice(-4_096);
      });
    }
  }

  /** The last of what it printed. */
  get said(): string {
    return this.#said;
  }

  get hasEnded(): boolean {
    return hasEnded(this.#child);
  }

  async #answers(): Promise<boolean> {
    if (this.hasEnded) throw new Error('it has ended');
    const response = await fetch(this.origin).catch(() => undefined);
    return response?.status === 200;
  }

  stop(): Promise<void> {
    return endProcess(this.#child, 'SIGKILL');
  }
}
