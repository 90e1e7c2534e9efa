/** Keeps one connected target in sync with the cluster: a full sync first, then the changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { invalid } from '@holdfast/protocol';
import { follow, PAGE_SIZE, PASSES_MAX, startOf } from '../migration.ts';
import type { RedisConnection } from '../redis/connection.ts';
import { scanKeys } from '../redis/scan.ts';
import { countKeys } from '../redis/server.ts';
import { databasesIn, isEverything } from '../scope.ts';
import { ChangeCollector } from './change-collector.ts';
import type { ExportContext } from './context.ts';
import { SessionCopier } from './session-copier.ts';

export interface SyncResult {
  readonly upToDateAtMs: number;
  /** Whether no exported session changed during the final wait of `quietMs`, and all earlier writes are copied. */
  readonly isQuiet: boolean;
}

const DEFAULT_QUIET_MS = 1_000;

export class Exporter {
  readonly #context: ExportContext;
  readonly #connection: RedisConnection;
  readonly #copier: SessionCopier;
  readonly #feed: ChangeCollector;
  #progress = startOf('copying');
  #upToDateAtMs: number | undefined;

  constructor(context: ExportContext, connection: RedisConnection) {
    const { client, reader, scope } = context;
    this.#context = context;
    this.#connection = connection;
    this.#copier = new SessionCopier(context, connection, () => this.#step());
    // Watch only the exported prefixes, because the access token may be limited to them. An export of all databases
    // requires an unrestricted token, and so can watch everything.
    const filters = scope.database === undefined ? [{}] : reader.filters();
    this.#feed = new ChangeCollector(client, filters, (id) => reader.includes(id));
  }

  async run(): Promise<SyncResult> {
    const { options } = this.#context;
    const feed = this.#feed;
    try {
      await follow(options, () => this.#sync());
      await this.#sync();
      await feed.poll();
      const { writes } = feed;
      await sleep(options.quietMs ?? DEFAULT_QUIET_MS);
      await this.#sync();
      await feed.poll();
      return { upToDateAtMs: this.#upToDateAtMs ?? 0, isQuiet: feed.writes === writes && !feed.needsFullSync };
    } finally {
      feed.close();
    }
  }

  /** Copies everything that the cluster acknowledged before this call, unless all `PASSES_MAX` passes miss changes. */
  async #sync(): Promise<void> {
    for (let pass = 0; pass < PASSES_MAX; pass += 1) {
      if (this.#feed.needsFullSync) await this.#fullSync();
      await this.#copyChanges();
      if (!this.#feed.needsFullSync) break;
    }
  }

  async #fullSync(): Promise<void> {
    const { reader, scope, notes, options, warn } = this.#context;
    const connection = this.#connection;
    const startedMs = Date.now();
    if (this.#upToDateAtMs !== undefined)
      warn('changes were missed, as after a restore, a burst of writes or a flush of Redis: comparing all keys again');
    await this.#feed.reset();
    for (const each of Object.values(notes)) each.reset();

    // Deletions come first, to free memory.
    const filled = [...(await countKeys(connection, scope.database))].filter(([database]) =>
      databasesIn(scope).includes(database),
    );
    const total = filled.reduce((sum, [, count]) => sum + count, 0);
    this.#progress = startOf('comparing', scope.prefix.length > 0 ? undefined : total);
    for (const [database] of filled) {
      await connection.select(database);
      for await (const keys of scanKeys(connection, scope.prefix)) {
        await this.#step();
        await this.#copier.sweep(database, keys);
        this.#progress.done += keys.length;
      }
    }

    this.#progress = startOf('copying', await reader.count());
    for await (const sessions of reader.list()) {
      await this.#step();
      await this.#copier.copy(sessions);
      this.#progress.done += sessions.length;
    }
    if (this.#progress.done === 0 && options.prefix?.includes('*'))
      warn('no keys matched: --prefix is literal text, not a pattern');
    else if (this.#progress.done === 0 && !isEverything(scope))
      warn('no keys matched: check the database and --prefix');
    for (const each of Object.values(notes)) each.mayRepeat = true;
    this.#upToDateAtMs = startedMs;
    this.#progress.phase = 'following';
  }

  async #copyChanges(): Promise<void> {
    const feed = this.#feed;
    const startedMs = Date.now();
    await feed.poll();
    for (let remaining = feed.size; remaining > 0 && !feed.needsFullSync; remaining -= PAGE_SIZE) {
      await this.#step();
      await this.#copier.copyChanged(feed.take(Math.min(remaining, PAGE_SIZE)));
    }
    await this.#checkTarget();
    if (!feed.needsFullSync) this.#upToDateAtMs = startedMs;
    this.#reportProgress();
  }

  /** Checks for an abort and for other writers on the target. Called before each page of writes. */
  async #step(): Promise<void> {
    const { options } = this.#context;
    if (options.follow !== true) options.signal.throwIfAborted();
    await this.#checkTarget();
    this.#reportProgress();
  }

  async #checkTarget(): Promise<void> {
    const { guard, scope, options, warn } = this.#context;
    if (await guard.check(this.#connection)) this.#feed.needsFullSync = true;
    for (const blindSpot of guard.blindSpots) warn(`${blindSpot}, so the export cannot check that`);
    if (!guard.hasForeignWrites) return;
    const problem = `another client has written to Redis at ${this.#connection.address} during the export`;
    // If only some keys are exported, just warn. Redis's statistics do not say which key was written, so it may be
    // unrelated.
    if (options.replace === true || !isEverything(scope))
      return warn(`${problem}: if the application has switched, stop the export`);
    throw invalid(
      problem,
      'if the application has switched, do not export again; otherwise stop that client, and add --replace',
    );
  }

  #reportProgress(): void {
    this.#context.options.onProgress({
      ...this.#progress,
      pending: this.#feed.size,
      upToDateAtMs: this.#upToDateAtMs,
      idleSinceMs: this.#feed.idleSinceMs,
    });
  }
}
