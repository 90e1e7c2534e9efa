/** Runs an import: connects, synchronizes until it is stopped, and reconnects after temporary failures. */
import { invalid, problemOf } from '@holdfast/protocol';
import { checkSource } from './check/check-source.ts';
import { type ClusterClient, currentPosition } from './cluster-client.ts';
import type { ImportContext } from './context.ts';
import { KeyNotes } from './key-notes.ts';
import { collectWarnings, follow, withRetries } from './migration.ts';
import type { ImportOptions, ImportReport } from './options.ts';
import { Ownership } from './ownership.ts';
import { loadTls } from './redis/tls.ts';
import { scopeOf } from './scope.ts';
import { openSource, type Source } from './source/source.ts';
import { TopologyFinder } from './source/topology.ts';
import { Synchronizer } from './synchronizer.ts';
import { ApplicationWrites } from './target/application-writes.ts';
import { readCheckpoints } from './target/checkpoints.ts';
import { ImportLock } from './target/import-lock.ts';

type SyncResult = Pick<ImportReport, 'sourceName' | 'upToDateAtMs' | 'isExact'>;

/** The pause between full syncs of a source without change tracking. */
const UNTRACKED_POLL_MS = 5_000;

/** @throws {RequestError | RedisUnavailable | LockExpired} keys copied so far are kept, and the next run resumes */
export async function runImport(client: ClusterClient, options: ImportOptions): Promise<ImportReport> {
  const scope = scopeOf(options.source.database, options.prefix);
  if (options.sourceName !== undefined && !/^[\w.:/[\]-]{1,300}$/.test(options.sourceName)) {
    throw invalid('invalid source name', 'use up to 300 letters, digits and . : / _ - [ ]');
  }
  const tls = await loadTls(options.source.isEncrypted, options);
  const { warnings, warn } = collectWarnings(options);
  // The client learns the cluster's time from the reply. The request uses the default timeout, to fail early if the
  // cluster is unreachable.
  await client.execute<'stats'>({ type: 'stats' });
  const applicationWrites = new ApplicationWrites(client, scope, warn, await currentPosition(client));
  const [lock, skipped, undeleted] = [new ImportLock(client), new KeyNotes(), new KeyNotes('all')];
  const outcomes = { created: 0, updated: 0, deleted: 0, unchanged: 0, kept: 0 };
  const databases = new Set<number>();
  try {
    const records = { outcomes, databases, skipped, undeleted, warn };
    const result = await syncWithRetries({ client, options, scope, tls, lock, applicationWrites, ...records });
    const notes = [...skipped.list(), ...undeleted.list()];
    const names = undeleted.list().flatMap(({ keys }) => keys);
    return {
      ...result,
      outcomes,
      databases: [...databases].sort((left, right) => left - right),
      skipped: notes,
      undeleted: names,
      change: applicationWrites.change,
      warnings: [...warnings],
    };
  } finally {
    await lock.release();
  }
}

function syncWithRetries(context: ImportContext): Promise<SyncResult> {
  const { client, options, scope, tls, lock, applicationWrites } = context;
  /** Set once the import has started. */
  let sourceName: string | undefined;
  const finder = new TopologyFinder(options.source, tls, context.warn);
  const attempt = async (): Promise<SyncResult> => {
    const source = await openSource(await finder.connect(), scope.prefix);
    try {
      const checkpoints = await readCheckpoints(client);
      const ownership = new Ownership(source.server, checkpoints, sourceName ?? options.sourceName);
      if (options.sourceName === undefined) ownership.refuseFormerPrimary(source.server);
      await lock.acquire(ownership.name, scope, (holder) => options.onWait(`the import lock is held by ${holder}`));
      if (sourceName === undefined && options.again !== true) await applicationWrites.refuseAfterCutover(checkpoints);
      if (sourceName === undefined) await warnOfFindings(context);
      sourceName = ownership.name;
      return await syncUntilStopped(context, source, ownership);
    } finally {
      source.close();
    }
  };
  return withRetries(options, () => sourceName !== undefined, attempt);
}

/**
 * The compatibility check has its own connection, because some hosted Redis services disconnect a client that sends
 * CONFIG.
 */
async function warnOfFindings({ options, warn }: ImportContext): Promise<void> {
  try {
    // The `no-keys` finding is based on a sample. Omit it: the import scans all keys, and warns if there are none.
    for (const { code, text, advice } of (await checkSource(options)).findings)
      if (code !== 'no-keys') warn(`${text} ${advice}`);
  } catch (error) {
    warn(`cannot check what else uses this Redis: ${problemOf(error)}`);
  }
}

async function syncUntilStopped(context: ImportContext, source: Source, ownership: Ownership): Promise<SyncResult> {
  const synchronizer = new Synchronizer(context, source, ownership);
  await follow(
    context.options,
    () => synchronizer.sync(false),
    source.tracker.isActive ? undefined : UNTRACKED_POLL_MS,
  );
  await synchronizer.sync(true);
  return { sourceName: ownership.name, upToDateAtMs: synchronizer.upToDateAtMs ?? 0, isExact: synchronizer.isExact };
}
