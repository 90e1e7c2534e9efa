/** Applies the log of a chain's incremental backups to its full backup. */
import { formatBytes } from '@holdfast/base';
import { decodeBatchHeader, isRequestError, problemOf, sinceVersion } from '@holdfast/protocol';
import { builtInVersions, type LogEntry, readLogRange, SessionMachine } from '@holdfast/sessions';
import { type BackupPart, checksum, type Engine, StorageError } from '@holdfast/storage';
import type { ProgressSink, ReplaySource } from './ports.ts';
import type { RestorePoint } from './restore-point.ts';

const FLUSH_BYTES = 64 * 1_048_576;
const byteOrderMark = Buffer.from('\ufeff');

export interface Replay {
  readonly machine: SessionMachine;
  readonly engine: Engine;
  readonly close: () => Promise<void>;
  /** The first difference between the replayed state and a manifest, which describes the state after a backup part. */
  mismatch?: string;
  /** The entry at which the replay ended, because applying it failed. */
  failure?: { readonly index: number; readonly problem: string };
}

interface Attempt extends Replay {
  hasByteOrderMark: boolean;
}

interface AttemptOptions {
  readonly hasExactText: boolean;
  /** The entry that failed in an earlier attempt. This attempt stops before it. */
  readonly failure?: Replay['failure'];
}

/**
 * Replays the chain up to `point`. The resulting state machine is usable even if `mismatch` or `failure` is set.
 * @param progress receives the progress in log entries
 * @throws {RequestError | StorageError} if the files are damaged
 */
export async function replayChain(source: ReplaySource, point: RestorePoint, progress: ProgressSink): Promise<Replay> {
  const run = (to: RestorePoint, options: AttemptOptions) => attempt(source, to, progress, options);
  const isWhole = point.timeMsMax === Number.POSITIVE_INFINITY && point.revisionMax === Number.POSITIVE_INFINITY;
  let hasExactText = false;
  let replay = await run(point, { hasExactText });
  // Before state machine version 4, nodes without msgpackr's native addon stripped a leading byte order mark from
  // strings. The backup does not record whether its node had the addon. To find out, replay all of `point.replayed`
  // with the marks kept, and see whether the result matches the manifests.
  if (point.full.machineVersion < sinceVersion.exactText && replay.hasByteOrderMark && !(isWhole && isExact(replay))) {
    await replay.close();
    const whole = { ...point, timeMsMax: Number.POSITIVE_INFINITY, revisionMax: Number.POSITIVE_INFINITY };
    replay = await run(whole, { hasExactText: true });
    hasExactText = isExact(replay);
    if (hasExactText && isWhole) return replay;
    await replay.close();
    replay = await run(point, { hasExactText });
  }
  if (replay.failure === undefined) return replay;
  // The failed entry was half applied, so replay again and stop before it.
  await replay.close();
  return run(point, { hasExactText, failure: replay.failure });
}

/** Yields the log entries of a chain up to the point's time, each with the part that contains it. */
export async function* entriesUpTo(
  backup: ReplaySource['backup'],
  point: RestorePoint,
): AsyncGenerator<readonly [LogEntry, BackupPart]> {
  let after = point.full.index;
  for (const part of point.replayed) {
    for await (const entry of readLogRange(backup.read(part), after, checksum)) {
      if (entry.payload.length > 0 && decodeBatchHeader(entry.payload).timeMs > point.timeMsMax) return;
      yield [entry, part];
    }
    after = part.index;
  }
}

function isExact({ mismatch, failure }: Replay): boolean {
  return mismatch === undefined && failure === undefined;
}

async function attempt(
  { backup, host }: ReplaySource,
  point: RestorePoint,
  progress: ProgressSink,
  { hasExactText, failure }: AttemptOptions,
): Promise<Attempt> {
  const { engine, close: closeEngine } = await host.openScratchEngine();
  const opened = [closeEngine];
  const close = async () => {
    for (const one of opened.splice(0).reverse()) await one();
  };
  try {
    const machine = await SessionMachine.install(engine, backup.read(point.full), {
      hashBytes: checksum,
      yieldTurn: host.yieldTurn,
      versions: { ...builtInVersions, hasExactText },
    });
    opened.push(() => machine.close());
    const replay: Attempt = { machine, engine, close, hasByteOrderMark: false, ...(failure && { failure }) };
    await applyParts(replay, backup, point, progress);
    return replay;
  } catch (error) {
    await close();
    throw error;
  } finally {
    progress.end();
  }
}

async function applyParts(
  replay: Attempt,
  backup: ReplaySource['backup'],
  point: RestorePoint,
  progress: ProgressSink,
): Promise<void> {
  const { machine } = replay;
  compare(replay, point.full);
  let bytes = 0;
  for await (const [entry, part] of entriesUpTo(backup, point)) {
    const { index, payload } = entry;
    if (machine.revision >= point.revisionMax || index === replay.failure?.index) return;
    replay.hasByteOrderMark ||= Buffer.from(payload.buffer, payload.byteOffset, payload.length).includes(byteOrderMark);
    try {
      machine.apply(entry, point.revisionMax);
    } catch (error) {
      if (error instanceof StorageError || (isRequestError(error) && error.code === 'UPGRADE_REQUIRED')) throw error;
      replay.failure = {
        index,
        problem: isRequestError(error) && 'problem' in error.failure ? error.failure.problem : problemOf(error),
      };
      return;
    }
    if (machine.restores.isMoving) await machine.restores.finish(() => false);
    if (machine.dirtyBytes >= FLUSH_BYTES) await machine.flush();
    bytes += payload.length;
    progress.at(index - point.full.index, `${formatBytes(bytes)}  link ${part.number}`);
    if (index === part.index && machine.revision < point.revisionMax) compare(replay, part);
  }
}

function compare(replay: Replay, part: BackupPart): void {
  const { info } = replay.machine;
  const names = ['revision', 'logTimeMs', 'sessions', 'shardsDigest'] as const;
  const wrong = names.find((name) => info[name] !== part[name]);
  if (wrong === undefined) return;
  replay.mismatch ??=
    `replaying link ${part.number} of the backup does not match its manifest: ${wrong} is ${info[wrong]} instead ` +
    `of ${part[wrong]}`;
}
