/** Shared by `import` and `export`: the Redis URL, TLS options, progress, signals and the key lists in a report. */
import type { MigrationOptions, NotedKeys } from '@holdfast/redis-import';
import type { Command } from 'commander';
import type { ClusterOptions } from '../command.ts';
import { ExitWith, exitAfter, exitCodes } from '../exit-codes.ts';
import { printable } from '../format.ts';
import type { Io, StopReason } from '../io.ts';
import type { Output } from '../output.ts';
import { pathOption } from '../parse.ts';
import { ProgressLine } from './progress-line.ts';

export interface MigrationFlags extends ClusterOptions {
  readonly prefix?: string;
  readonly follow?: true;
  readonly strict?: true;
  readonly redisCa?: string;
  readonly redisCert?: string;
  readonly redisKey?: string;
}

export const URL_HELP =
  'redis://HOST:PORT, redis://:PASSWORD@HOST:PORT/DATABASE, rediss://…, valkey[s]://… or unix:///PATH (or - for HOLDFAST_REDIS_URL)';
export const FOLLOW_HELP = 'keep copying changes; Ctrl-C copies the remaining ones and exits';

/** The report groups skipped or altered keys by reason, and prints at most this many names for each group. */
const NAMES_MAX = 5;

export function withTlsOptions(command: Command): Command {
  return command
    .option('--redis-ca <file>', 'CA certificates for rediss:// (PEM)', pathOption('--redis-ca'))
    .option('--redis-cert <file>', 'client certificate for rediss:// (PEM)', pathOption('--redis-cert'))
    .option('--redis-key <file>', 'private key of the client certificate (PEM)', pathOption('--redis-key'));
}

/** `-` takes the URL from the environment, because a password on the command line is visible to all local users. */
export function urlOf(io: Io, argument: string): string {
  return argument === '-' ? (io.env.HOLDFAST_REDIS_URL ?? '') : argument;
}

export function isFileName(argument: string): boolean {
  return !argument.includes('://') && /\.(rdb|aof|(nd)?jsonl?)$/i.test(argument);
}

/** Handles the progress output, signals and exit code of one import or export. */
export class Migration {
  readonly #io: Io;
  readonly #flags: MigrationFlags;
  readonly #progress: ProgressLine;
  readonly #stop = new AbortController();
  #stopped: StopReason | undefined;

  constructor(io: Io, flags: MigrationFlags) {
    this.#io = io;
    this.#flags = flags;
    this.#progress = new ProgressLine(io, flags.json !== true);
  }

  /** Makes the first stop signal end the migration gracefully through `#stop`, instead of ending the process. */
  handleSignals(): void {
    this.#io.onStop((reason) => {
      this.#stopped = reason;
      const code = { SIGINT: exitCodes.interrupted, SIGHUP: exitCodes.hungUp }[reason as string];
      this.#stop.abort(new ExitWith(code ?? exitCodes.terminated));
      this.#notify(
        this.#flags.follow === true
          ? 'copying the remaining changes; press Ctrl-C again to abort'
          : 'stopping; the copy is incomplete until you run the command again',
      );
    });
  }

  async run<Report>(migrate: (options: MigrationOptions) => Promise<Report>): Promise<Report> {
    const flags = this.#flags;
    try {
      return await migrate({
        caFile: flags.redisCa,
        certFile: flags.redisCert,
        keyFile: flags.redisKey,
        prefix: flags.prefix,
        follow: flags.follow,
        signal: this.#stop.signal,
        onProgress: this.#progress.show,
        onWait: (problem) => this.#notify(`waiting: ${problem}`),
        onWarning: (message) => this.#notify(`warning: ${message}`),
      });
    } finally {
      this.#progress.end();
    }
  }

  /**
   * Sets the exit code, after the report is printed.
   * @param counts of the keys, by what happened to them
   */
  exit(
    { skipped, obstacles = [] }: { readonly skipped: readonly NotedKeys[]; readonly obstacles?: readonly string[] },
    database: number | undefined,
    counts: readonly number[],
  ): void {
    // A cutover after such a mistake would log everybody out.
    const isUnmatched = (database ?? this.#flags.prefix) !== undefined && counts.every((count) => count === 0);
    if (skipped.length > 0 || isUnmatched || (this.#flags.strict === true && obstacles.length > 0))
      throw new ExitWith(exitCodes.needsAttention);
    if (this.#stopped !== undefined) exitAfter(this.#stopped);
  }

  #notify(message: string): void {
    this.#progress.end();
    if (this.#flags.json !== true) this.#io.stderr.write(`${printable(message)}\n`);
  }
}

export function countOf(notes: readonly NotedKeys[]): number {
  return notes.reduce((sum, { count }) => sum + count, 0);
}

export function printNotes(output: Output, title: string, notes: readonly NotedKeys[]): void {
  for (const { reason, count, keys } of notes) {
    const names = keys.slice(0, NAMES_MAX).map((key) => printable(key.length > 200 ? `${key.slice(0, 200)}…` : key));
    output.hint(`${title}, ${printable(reason)}: ${count} (${names.join(', ')}${count > NAMES_MAX ? ', …' : ''})`);
  }
}
