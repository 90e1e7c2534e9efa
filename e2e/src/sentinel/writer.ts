import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { endProcess } from '../end-process.ts';
import { sleep, until } from '../waiting.ts';

const pauseMs = 100;
const recoveryMsMax = 60_000;

/** Writes new keys through one client program, which is never restarted. */
export class Writer {
  readonly name: string;
  readonly acknowledged: string[] = [];
  errors = 0;
  /** The Redis port of the last successful write. */
  port = 0;
  readonly #child: ChildProcessWithoutNullStreams;
  #diagnostics = '';

  constructor(name: string, [program = '', ...args]: readonly string[]) {
    this.name = name;
    this.#child = spawn(program, args);
    this.#child.on('error', (error) => this.#note(error.message));
    this.#child.stdin.on('error', () => {});
    this.#child.stderr.on('data', (chunk: Buffer) => this.#note(String(chunk)));
    void this.#run();
  }

  /** Resolves after two more writes, so that one began after this call, the last at another port than `avoided`. */
  async progress(avoided?: number): Promise<void> {
    const wanted = this.acknowledged.length + 2;
    const isDone = async (): Promise<boolean> => this.acknowledged.length >= wanted && this.port !== avoided;
    await until(`${this.name} writes`, isDone, recoveryMsMax).catch((error: Error) => {
      throw new Error(`${error.message}; last port ${this.port}\n${this.#diagnostics}`);
    });
  }

  stop(): Promise<void> {
    return endProcess(this.#child, 'SIGKILL');
  }

  async #run(): Promise<void> {
    const key = (): string => `${this.name}:${this.acknowledged.length + this.errors}`;
    this.#child.stdin.write(`${key()}\n`);
    for await (const line of createInterface({ input: this.#child.stdout })) {
      const [outcome, port] = line.split(' ');
      if (outcome === 'ok') {
        this.acknowledged.push(key());
        this.port = Number(port);
      } else {
        this.#note(line);
        if (outcome !== 'error') continue;
        this.errors += 1;
      }
      await sleep(pauseMs);
      this.#child.stdin.write(`${key()}\n`);
    }
  }

  #note(text: string): void {
    this.#diagnostics = `${this.#diagnostics}${text}\n`.slice(-2_000);
  }
}
