/** Copies a running Redis into a cluster, and goes on with what changes there until it is told to stop. */
import { type Failure, invalid, isRequestError, isRetryable, problemOf } from '@holdfast/protocol';
import { databasesMax } from '@holdfast/redis/values';
import { ChangeNotices } from './change-notices.ts';
import type { ImportClient } from './import-client.ts';
import { patience } from './import-client.ts';
import { ImportedSessions, type Outcome } from './imported-sessions.ts';
import { KeyCopier } from './key-copier.ts';
import { OtherWriters } from './other-writers.ts';
import type { SourceAddress } from './source-address.ts';
import { SourceKeys } from './source-keys.ts';
import { SourceLink, SourceUnreachable } from './source-link.ts';
import { type Refusals, Tally } from './tally.ts';

export interface ImportOptions {
  readonly source: SourceAddress;
  /** Certificates to trust, as a PEM file. */
  readonly caFile?: string | undefined;
  /** Only keys that begin with this. Default: all. */
  readonly prefix?: string | undefined;
  /** Goes on until `signal` comes, and ends when all that the Redis had acknowledged by then is in the cluster. */
  readonly isFollowing: boolean;
  /** Imports although applications work with the sessions in the cluster already. */
  readonly isAsked: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: ImportProgress) => void;
  /** Something is out of reach, and it tries again. */
  readonly onInterruption: (problem: string) => void;
}

export interface ImportProgress {
  /** `copying` all keys, then `following` the changes. */
  readonly phase: 'copying' | 'following';
  /** Keys looked at in this copy, and how many there are, about; undefined: not known. */
  readonly done: number;
  readonly total: number | undefined;
  /** Keys that have changed in the Redis and were not brought over yet. */
  readonly behind: number;
  /** All that the Redis had acknowledged then is in the cluster; ms since 1970. */
  readonly upToDateAtMs: number | undefined;
}

export interface ImportReport {
  readonly outcomes: Readonly<Record<Outcome, number>>;
  readonly refused: readonly Refusals[];
  /** As of `ImportProgress`. */
  readonly upToDateAtMs: number;
  /** Whether changes were noticed while keys were copied. An old Redis does not tell them. */
  readonly isExact: boolean;
  /** What an application has changed in the cluster meanwhile. */
  readonly change: string | undefined;
}

const pollMs = 100;
const retryMs = 1_000;
/** A Redis that tells no changes is compared as a whole, again and again. */
const comparePauseMs = 5_000;

export class RedisImport {
  readonly #client: ImportClient;
  readonly #options: ImportOptions;
  readonly #tally = new Tally();
  readonly #databases = new Set<number>();
  /** Since the connections were opened. */
  #isCopied = false;
  #phase: ImportProgress['phase'] = 'copying';
  #notices: ChangeNotices | undefined;
  #link: SourceLink | undefined;
  #copier: KeyCopier | undefined;
  #others: OtherWriters | undefined;
  #clock: SourceKeys | undefined;
  #isFirst = false;
  #total: number | undefined;
  #doneBefore = 0;
  #upToDateAtMs: number | undefined;

  private constructor(client: ImportClient, options: ImportOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** @throws {RequestError | SourceUnreachable} what was copied until then stays, and a later import goes on from it */
  static async run(client: ImportClient, options: ImportOptions): Promise<ImportReport> {
    const { database } = options.source;
    if (database !== undefined && database >= databasesMax) {
      throw invalid(`there is no database ${database} in Holdfast`, `it has 0 to ${databasesMax - 1}`);
    }
    const run = new RedisImport(client, options);
    try {
      await run.#open();
      await run.#copyAll();
      if (options.isFollowing) await run.#follow();
      await run.#others?.end();
      return run.#report();
    } finally {
      run.#close();
    }
  }

  get #aheadMs(): number {
    return (this.#clock?.nowMs ?? Date.now()) - (this.#client.clusterNowMs() ?? Date.now());
  }

  async #open(): Promise<void> {
    const { source, caFile, isAsked } = this.#options;
    const scope = { database: source.database, prefix: Buffer.from(this.#options.prefix ?? '') };
    // First of all, so that no change is missed from here on.
    this.#notices = await ChangeNotices.open(source, scope.prefix, { caFile });
    const link = await SourceLink.open(source, { caFile });
    this.#link = link;
    if (/^cluster_enabled:1/m.test(String(await link.ask(['INFO', 'cluster'])))) {
      throw invalid(
        `${link.address} is a part of a Redis Cluster`,
        'only a Redis that holds all of its keys is imported',
      );
    }
    const keys = await SourceKeys.over(link);
    this.#clock = keys;
    // It tells the time of the cluster.
    await this.#client.execute<'stats'>({ type: 'stats' }, patience);
    if (this.#others === undefined) {
      const { others, isFirst } = await OtherWriters.begin(this.#client, scope, () => this.#aheadMs, isAsked);
      this.#others = others;
      this.#isFirst = isFirst;
    }
    this.#copier = new KeyCopier({
      client: this.#client,
      link,
      keys,
      sessions: new ImportedSessions(this.#client, keys, this.#isFirst),
      others: this.#others,
      tally: this.#tally,
      scope,
      onProgress: () => this.#tell(),
    });
  }

  #close(): void {
    this.#notices?.close();
    this.#link?.close();
  }

  async #copyAll(): Promise<void> {
    const { prefix = '' } = this.#options;
    const copier = this.#copierNow;
    this.#doneBefore = this.#tally.total;
    this.#phase = 'copying';
    this.#notices?.beginAnew();
    const atMs = Date.now();
    const databases = await copier.databases();
    for (const database of databases.keys()) this.#databases.add(database);
    this.#total = prefix === '' ? [...databases.values()].reduce((sum, count) => sum + count, 0) : undefined;
    await copier.copyAll();
    this.#isFirst = false;
    this.#isCopied = true;
    this.#upToDateAtMs = atMs;
    this.#phase = 'following';
    await this.#catchUp();
  }

  /** Brings over what has changed until now. */
  async #catchUp(): Promise<void> {
    const [notices, copier] = [this.#notices, this.#copierNow];
    if (notices === undefined) return;
    const atMs = Date.now();
    await notices.settle();
    await this.#others?.look();
    if (notices.size > 0) for (const database of (await copier.databases()).keys()) this.#databases.add(database);
    for (let left = notices.size; left > 0; ) {
      const keys = notices.take(Math.min(left, 1_000));
      left -= Math.max(1, keys.length);
      try {
        await copier.copySome(keys, this.#databases);
      } catch (error) {
        notices.giveBack(keys);
        throw error;
      }
    }
    if (!notices.isAllToBeCompared) this.#upToDateAtMs = atMs;
  }

  async #follow(): Promise<void> {
    const { signal, onInterruption } = this.#options;
    let isLast = false;
    while (!isLast) {
      // What was acknowledged before the wish to stop is still brought over.
      isLast = signal.aborted;
      try {
        if (this.#link === undefined) await this.#open();
        if (this.#isCopied && this.#notices?.isAllToBeCompared === false) await this.#catchUp();
        else await this.#copyAll();
        this.#tell();
        if (!isLast) await this.#pause(this.#notices === undefined ? comparePauseMs : pollMs);
      } catch (error) {
        if (isLast || !isPassing(error)) throw error;
        onInterruption(problemOf(error));
        if (error instanceof SourceUnreachable) this.#forget();
        await this.#pause(retryMs);
      }
    }
  }

  /** Changes may be missed from now on: when the Redis is there again, all keys are compared. */
  #forget(): void {
    this.#close();
    this.#link = undefined;
    this.#isCopied = false;
  }

  #pause(durationMs: number): Promise<void> {
    const { signal } = this.#options;
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer);
        signal.removeEventListener('abort', done);
        resolve();
      };
      const timer = setTimeout(done, signal.aborted ? 0 : durationMs);
      signal.addEventListener('abort', done);
    });
  }

  get #copierNow(): KeyCopier {
    if (this.#copier === undefined) throw new Error('the import has not begun');
    return this.#copier;
  }

  #tell(): void {
    this.#options.onProgress({
      phase: this.#phase,
      done: this.#tally.total - this.#doneBefore,
      total: this.#total,
      behind: this.#notices?.size ?? 0,
      upToDateAtMs: this.#upToDateAtMs,
    });
  }

  #report(): ImportReport {
    return {
      outcomes: this.#tally.outcomes,
      refused: this.#tally.refused,
      upToDateAtMs: this.#upToDateAtMs ?? 0,
      isExact: this.#notices !== undefined,
      change: this.#others?.change,
    };
  }
}

/** It helps to wait. */
function isPassing(error: unknown): boolean {
  return error instanceof SourceUnreachable || (isRequestError(error) && isRetryable(error.failure as Failure));
}
