/** Runs an import: connects, synchronizes until it is stopped, and reconnects after temporary failures. */
import { setTimeout as sleep } from 'node:timers/promises';
import { invalid, isRequestError, isRetryable, problemOf } from '@holdfast/protocol';
import { databasesMax } from '@holdfast/redis/values';
import type { ImportContext } from './context.ts';
import type { ImportOptions, ImportReport } from './options.ts';
import { Ownership } from './ownership.ts';
import { SourceUnavailable } from './source/errors.ts';
import { openSource, type Source } from './source/source.ts';
import { loadTls } from './source/tls.ts';
import { Synchronizer } from './synchronizer.ts';
import { Tally } from './tally.ts';
import { ApplicationWrites } from './target/application-writes.ts';
import { readCheckpoints } from './target/checkpoints.ts';
import type { ImportClient } from './target/client.ts';
import { ImportLock, LockExpired } from './target/import-lock.ts';

type SyncResult = Pick<ImportReport, 'sourceName' | 'upToDateAtMs' | 'isExact'>;

const pollMs = 100;
/** The pause between full syncs of a source without change tracking. */
const untrackedPollMs = 5_000;
const retryMs = 500;
/** Retries are unlimited while following. */
const finalRetriesMax = 5;

/** @throws {RequestError | SourceUnavailable | LockExpired} keys copied so far are kept, and the next run resumes */
export async function runImport(client: ImportClient, options: ImportOptions): Promise<ImportReport> {
  validate(options);
  const tls = await loadTls(options.source.isEncrypted, options);
  const scope = { database: options.source.database, prefix: Buffer.from(options.prefix ?? '') };
  const warnings = new Set<string>();
  const warn = (message: string) => {
    if (!warnings.has(message)) options.onWarning(message);
    warnings.add(message);
  };
  // Fails within the client's own timeout if the cluster is unreachable, and gives the client the cluster's time.
  await client.execute<'stats'>({ type: 'stats' });
  const applicationWrites = await ApplicationWrites.watch(client, scope, warn);
  const [lock, tally] = [new ImportLock(client), new Tally()];
  try {
    const result = await syncWithRetries({ client, options, scope, tls, lock, applicationWrites, tally, warn });
    return {
      ...result,
      outcomes: tally.outcomes,
      skipped: tally.skipped,
      change: applicationWrites.change,
      warnings: [...warnings],
    };
  } finally {
    await lock.release();
  }
}

function validate({ source: { database }, sourceName }: ImportOptions): void {
  if (database !== undefined && database >= databasesMax) {
    throw invalid(`Holdfast has no database ${database}`, `databases 0 to ${databasesMax - 1} can be imported`);
  }
  if (sourceName !== undefined && !/^[\w.:[\]-]{1,300}$/.test(sourceName)) {
    throw invalid('invalid source name', 'use up to 300 letters, digits and . : _ - [ ]');
  }
}

async function syncWithRetries(context: ImportContext): Promise<SyncResult> {
  const { client, options, scope, tls, lock, applicationWrites } = context;
  /** Set once the import has started. Earlier failures are probably configuration errors and are not retried. */
  let sourceName: string | undefined;
  for (let retries = 0; ; ) {
    let source: Source | undefined;
    try {
      source = await openSource(options.source, scope.prefix, tls);
      const checkpoints = await readCheckpoints(client);
      const ownership = new Ownership(source.server, checkpoints, sourceName ?? options.sourceName);
      if (options.sourceName === undefined) ownership.refuseFormerPrimary(source.server);
      await lock.acquire(ownership.name, scope, (holder) => options.onWait(`the import lock is held by ${holder}`));
      if (sourceName === undefined && options.again !== true) await applicationWrites.refuseAfterCutover(checkpoints);
      sourceName = ownership.name;
      return await syncUntilStopped(context, source, ownership);
    } catch (error) {
      if (isFinishing(options)) retries += 1;
      if (sourceName === undefined || retries > finalRetriesMax || !isTemporary(error)) throw error;
      options.onWait(problemOf(error));
    } finally {
      source?.close();
    }
    await sleep(retryMs);
  }
}

async function syncUntilStopped(context: ImportContext, source: Source, ownership: Ownership): Promise<SyncResult> {
  const { options } = context;
  const synchronizer = new Synchronizer(context, source, ownership);
  while (!isFinishing(options)) {
    await synchronizer.sync(false);
    // An abort only cuts the pause short.
    await sleep(source.tracker.isActive ? pollMs : untrackedPollMs, undefined, { signal: options.signal }).catch(
      () => {},
    );
  }
  await synchronizer.sync(true);
  return { sourceName: ownership.name, upToDateAtMs: synchronizer.upToDateAtMs ?? 0, isExact: synchronizer.isExact };
}

function isFinishing({ follow, signal }: ImportOptions): boolean {
  return follow !== true || signal.aborted;
}

function isTemporary(error: unknown): boolean {
  return (
    error instanceof SourceUnavailable ||
    error instanceof LockExpired ||
    (isRequestError(error) && isRetryable(error.failure))
  );
}
