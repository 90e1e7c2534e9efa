/** Child processes of tests and benchmarks. Every program is started, watched and ended through this module. */
import {
  type ChildProcessWithoutNullStreams,
  type Serializable,
  type SpawnOptionsWithoutStdio,
  spawn,
} from 'node:child_process';
import { once } from 'node:events';
import { buffer, text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { sleep } from '../../test-kit/src/waiting.ts';

const OUTPUT_LENGTH_MAX = 32_768;
const running = new Set<Program>();

export interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stdoutBytes: Uint8Array;
  readonly stderr: string;
}

/** Runs a program to its end and returns all of its output. */
export async function runProgram(
  [program = '', ...args]: readonly string[],
  { input = '', ...options }: SpawnOptionsWithoutStdio & { readonly input?: string | undefined } = {},
): Promise<CommandResult> {
  const child = spawn(program, args, options);
  child.stdin.on('error', () => {}).end(input);
  const [stdout, stderr] = await Promise.all([buffer(child.stdout), text(child.stderr), once(child, 'close')]);
  return { code: child.exitCode, stdout: stdout.toString(), stdoutBytes: stdout, stderr };
}

/** A program that runs in the background. Long output is cut in the middle. */
export class Program implements AsyncDisposable {
  readonly child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<void>;
  stdout = '';
  stderr = '';

  constructor([program = '', ...args]: readonly string[], options: SpawnOptionsWithoutStdio = {}) {
    const child = spawn(program, args, options);
    const recordError = (chunk: string): void => {
      this.stderr = shortened(this.stderr + chunk);
    };
    child.stdin.on('error', () => {});
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      this.stdout = shortened(this.stdout + chunk);
    });
    child.stderr.setEncoding('utf8').on('data', recordError);
    child.on('error', (error) => recordError(error.message)).on('exit', () => running.delete(this));
    if (child.pid !== undefined) running.add(this);
    this.#closed = new Promise((resolve) => child.on('close', () => resolve()));
    this.child = child;
  }

  static get running(): Program[] {
    return [...running];
  }

  get output(): string {
    return this.stdout + this.stderr;
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  get hasEnded(): boolean {
    return !running.has(this);
  }

  /** Polls until the condition holds. @throws {Error} if the program exits or the time runs out first */
  async until<T>(condition: () => T | Promise<T>, timeoutMs = Infinity, intervalMs = 10): Promise<NonNullable<T>> {
    const deadlineMs = performance.now() + timeoutMs;
    for (;;) {
      const result = await this.whileRunning(condition());
      if (result) return result;
      if (this.hasEnded) throw this.#failure(`ended with ${await this.ended()}`);
      if (performance.now() > deadlineMs) throw this.#failure(`was not ready within ${timeoutMs} ms`);
      await sleep(intervalMs);
    }
  }

  /** Waits until the output matches. */
  printed(pattern: RegExp, timeoutMs?: number): Promise<RegExpExecArray> {
    return this.until(() => pattern.exec(this.output), timeoutMs);
  }

  /** The result of `work`. @throws {Error} if the program exits first */
  whileRunning<T>(work: T | Promise<T>): Promise<T> {
    if (!(work instanceof Promise)) return Promise.resolve(work);
    return Promise.race([work, this.ended().then((how) => Promise.reject(this.#failure(`ended with ${how}`)))]);
  }

  /** Resolves to `exit 1` or the signal, once the output is complete. */
  async ended(): Promise<string> {
    await this.#closed;
    return this.child.signalCode ?? `exit ${this.child.exitCode}`;
  }

  /** @throws {Error} unless the program exits with 0 */
  async succeeded(): Promise<void> {
    const how = await this.ended();
    if (how !== 'exit 0') throw this.#failure(`ended with ${how}`);
  }

  /** Sends the signal and waits for the exit. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (this.hasEnded) return;
    const exited = once(this.child, 'exit');
    this.child.kill(signal);
    await exited;
  }

  kill(): Promise<void> {
    return this.stop('SIGKILL');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }

  #failure(what: string): Error {
    return new Error(`${this.child.spawnargs.join(' ')} ${what}:\n${this.output.trim()}`);
  }
}

/** A TypeScript module in its own process. It sends one message when it is ready, and one for each request. */
export class ForkedModule<Request extends Serializable, Response> extends Program {
  static async start<Request extends Serializable, Response>(
    module: URL,
    args: readonly string[],
  ): Promise<ForkedModule<Request, Response>> {
    const words = [process.execPath, ...process.execArgv, fileURLToPath(module), ...args];
    const forked = new ForkedModule<Request, Response>(words, { stdio: ['pipe', 'pipe', 'pipe', 'ipc' as 'pipe'] });
    await forked.whileRunning(once(forked.child, 'message'));
    return forked;
  }

  async request(request: Request): Promise<Response> {
    this.child.send(request);
    return (await this.whileRunning(once(this.child, 'message')))[0];
  }
}

function shortened(output: string): string {
  return output.length > OUTPUT_LENGTH_MAX ? `${output.slice(0, 16_384)}\n…\n${output.slice(-12_288)}` : output;
}
