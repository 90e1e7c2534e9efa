import { createInterface } from 'node:readline';
import { Program } from '../program.ts';
import { sleep, until } from '../waiting.ts';

const pauseMs = 100;
const recoveryMsMax = 60_000;

/** Writes new keys through one client program, which is never restarted. */
export class Writer extends Program {
  readonly name: string;
  readonly acknowledged: string[] = [];
  errors = 0;
  /** The Redis port of the last successful write. */
  port = 0;

  constructor(name: string, words: readonly string[]) {
    super(words);
    this.name = name;
    void this.#run();
  }

  /** Resolves after two more writes, so that one began after this call, the last at another port than `avoided`. */
  async progress(avoided?: number): Promise<void> {
    const wanted = this.acknowledged.length + 2;
    const isDone = async (): Promise<boolean> => this.acknowledged.length >= wanted && this.port !== avoided;
    await until(`${this.name} writes`, isDone, recoveryMsMax).catch((error: Error) => {
      throw new Error(
        `${error.message}; last port ${this.port}\n${this.stdout.slice(-2_000)}${this.stderr.slice(-2_000)}`,
      );
    });
  }

  override stop(): Promise<void> {
    return super.stop('SIGKILL');
  }

  async #run(): Promise<void> {
    const key = (): string => `${this.name}:${this.acknowledged.length + this.errors}`;
    this.child.stdin.write(`${key()}\n`);
    for await (const line of createInterface({ input: this.child.stdout })) {
      const [outcome, port] = line.split(' ');
      if (outcome === 'ok') {
        this.acknowledged.push(key());
        this.port = Number(port);
      } else {
        if (outcome !== 'error') continue;
        this.errors += 1;
      }
      await sleep(pauseMs);
      this.child.stdin.write(`${key()}\n`);
    }
  }
}
