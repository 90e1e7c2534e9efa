/** A node or the proxy of `holdfast dev`: a child process that reports in JSON lines, and can be started again. */
import { exitCodes } from './exit-codes.ts';
import { printable } from './format.ts';
import type { Io, NodeProcess } from './io.ts';
import { isAudited } from './node-log.ts';

/** Carries the error of a child process that exited before it was ready. */
export class NodeFailed extends Error {
  override readonly name = 'NodeFailed';
  readonly code: string;
  readonly hint: string;
  readonly exitCode: number;
  readonly reason: string | undefined;
  constructor(message: string, code: string, hint: string, exitCode: number, reason?: string) {
    super(message);
    this.code = code;
    this.hint = hint;
    this.exitCode = exitCode;
    this.reason = reason;
  }
}

export type JsonLine = Readonly<Record<string, unknown>>;

export interface LocalProcessOptions {
  readonly name: string;
  /** The command line arguments, except for `--redis`. */
  readonly args: readonly string[];
  readonly redis: string;
  /** The option of `dev` that chooses the Redis port. */
  readonly portOption: string;
  onReady?(ready: JsonLine): void;
  onLog?(entry: JsonLine): void;
  /** @param report describes the exit; undefined if the process never served, or was stopped on request */
  onExit(report: string | undefined): void;
}

export const ANY_PORT = '127.0.0.1:0';

export class LocalProcess {
  readonly name: string;
  /** The Redis listen address: as requested at first, and as actually bound once the process is ready. */
  redis: string;
  readonly #io: Io;
  readonly #options: LocalProcessOptions;
  #child: NodeProcess | undefined;
  #isStopped = false;

  constructor(io: Io, options: LocalProcessOptions) {
    this.name = options.name;
    this.redis = options.redis;
    this.#io = io;
    this.#options = options;
  }

  /** Undefined unless the process is running. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /**
   * Resolves when the process serves. If its Redis port is taken, often by a real Redis, it warns and uses a free one.
   * @throws {NodeFailed}
   */
  async start(): Promise<void> {
    try {
      await this.#spawn();
    } catch (error) {
      if (!(error instanceof NodeFailed && error.reason === 'redis-port-unavailable')) throw error;
      this.#io.stderr.write(
        `warning: ${this.redis} is not available, so ${this.name} uses another Redis port; see ${this.#options.portOption}\n`,
      );
      this.redis = ANY_PORT;
      await this.#spawn();
    }
  }

  /** Restarts the process if it has exited, or resumes it if it is frozen. @throws {NodeFailed} */
  async revive(): Promise<void> {
    if (this.#child === undefined) await this.start();
    else this.#child.resume();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#child?.resume();
    this.#child?.stop();
    await this.#child?.exited;
  }

  #spawn(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    const { name, args, onReady, onLog, onExit } = this.#options;
    const child = this.#io.spawnNode([...args, '--json', '--redis', this.redis]);
    this.#child = child;
    let hasServed = false;
    let failure: JsonLine | undefined;
    const failureField = (field: string): string => String(failure?.[field] ?? '');
    child.onErrorLine = (line) => {
      const entry = readObject(line);
      // While all nodes stop, changes of leader and lost peers are expected.
      if (this.#isStopped && entry?.level === 'warn' && entry.event !== undefined) return;
      if (typeof entry?.error === 'object' && entry.error !== null) failure = entry.error as JsonLine;
      else if (entry?.level !== 'info' || isAudited(entry))
        this.#io.stderr.write(`${name}: ${printable(entry === undefined ? line : logText(entry))}\n`);
      if (entry !== undefined) onLog?.(entry);
    };
    return new Promise((resolve, reject) => {
      child.onOutputLine = (line) => {
        const ready = readObject(line);
        if (ready?.event !== 'ready') return;
        hasServed = true;
        this.redis = `${ready.redis}`;
        onReady?.(ready);
        resolve();
      };
      void child.exited.then(({ code, signal }) => {
        this.#child = undefined;
        const how = signal === null ? `exit ${code}` : `killed by ${signal}`;
        const report = `${name} exited (${how})${failure === undefined ? '' : `: ${failureField('message')}`}`;
        onExit(hasServed && !this.#isStopped ? report : undefined);
        if (hasServed) return;
        const exitCode = code === null || code === 0 ? exitCodes.unexpected : code;
        // The child's hint may suggest options of `start`, which have other names in `dev`.
        const hint = failureField('hint')
          .replace('--listen HOST:PORT', '--port PORT')
          .replace('--http HOST:PORT, or --http none', '--http-port PORT');
        const reason = failureField('reason');
        reject(new NodeFailed(report, failureField('code') || 'INTERNAL', hint, exitCode, reason));
      });
    });
  }
}

function logText({ time: _, level, message, ...fields }: JsonLine): string {
  const details = Object.entries(fields).map(([name, value]) => ` ${name}=${value}`);
  return `${level} ${message}${details.join('')}`;
}

function readObject(line: string): JsonLine | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? (value as JsonLine) : undefined;
  } catch {
    return undefined;
  }
}
