import { freePort } from '../../../bench/src/free-port.ts';
import { Program } from '../program.ts';
import type { Application } from './applications.ts';

/** An application in a process of its own, as it would run. */
export class RunningApplication extends Program {
  readonly name: string;
  readonly origin: string;

  static async start(application: Application, redisPort: number, lifetimeS: number): Promise<RunningApplication> {
    const running = new RunningApplication(application, await freePort(), redisPort, lifetimeS);
    try {
      await running.until(
        async () => (await fetch(running.origin).catch(() => undefined))?.status === 200,
        60_000,
        100,
      );
    } catch (error) {
      await running.kill();
      throw error;
    }
    return running;
  }

  private constructor(application: Application, port: number, redisPort: number, lifetimeS: number) {
    const settings = { PORT: `${port}`, REDIS_URL: `redis://127.0.0.1:${redisPort}`, LIFETIME_S: `${lifetimeS}` };
    super(application.command(port, redisPort, lifetimeS), { env: { ...process.env, ...settings } });
    this.name = application.name;
    this.origin = `http://127.0.0.1:${port}`;
  }

  override stop(): Promise<void> {
    return super.stop('SIGKILL');
  }
}
