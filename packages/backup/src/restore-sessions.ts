import { randomBytes } from 'node:crypto';
import { formatBytes } from '@holdfast/base';
import { isRequestError, type RestoreOutcome } from '@holdfast/protocol';
import type { RestoreChunk } from '@holdfast/sessions';
import { awaitedLater } from '@holdfast/storage';
import { commitRestore } from './commit-restore.ts';
import type { BackupClient, ProgressSink } from './ports.ts';

/** Enough to keep the cluster busy. Other writes queue behind these bytes. */
const inFlightBytesMax = 1_500_000;
const timeout = { timeoutMs: 60_000 };
/** Below the minute after which another restore may take over. */
const sweepTimeoutMs = 30_000;

export interface RestorePlan {
  readonly mode: 'replace' | 'merge';
  /** As of `restore-begin`. */
  readonly deletedAfter: number | null;
  /** A merge may block the cluster, because it is small. That saves copying the existing sessions. */
  readonly mayBlock: boolean;
  /** Called before the upload if the commit will block the cluster. */
  readonly onBlocking: () => void;
  /** Called before anything is staged. If the signal aborts before the commit, the upload is dropped and its reason thrown. */
  readonly cancellation?: (() => AbortSignal) | undefined;
}

/**
 * Brings sessions into a cluster: all of them take effect at one moment, or none.
 * @throws {RequestError} nothing was changed then, unless it is OUTCOME_UNKNOWN
 */
export async function restoreSessions(
  client: BackupClient,
  chunks: AsyncIterable<RestoreChunk>,
  { mayBlock, onBlocking, cancellation, ...plan }: RestorePlan,
  progress: ProgressSink,
): Promise<RestoreOutcome> {
  const restoreId = randomBytes(16).toString('hex');
  const signal = cancellation?.();
  await client.execute<'restore-begin'>({ type: 'restore-begin', restoreId, ...plan }, timeout);
  const drop = () => client.execute<'restore-drop'>({ type: 'restore-drop', restoreId }, timeout).catch(() => {});
  const upload = new Upload(client, restoreId);
  try {
    const { revision } = await client.execute<'restore-status'>({ type: 'restore-status', restoreId }, timeout);
    let isBlocking = revision === 0;
    if (isBlocking && !mayBlock) isBlocking = !(await copyExisting(client, restoreId, progress, signal));
    if (isBlocking) onBlocking();
    let bytes = 0;
    let sessions = 0;
    for await (const { chunk, sessions: count } of chunks) {
      signal?.throwIfAborted();
      await upload.add(chunk);
      bytes += chunk.length;
      sessions += count;
      progress.at(sessions, `${formatBytes(bytes)}  ${sessions} sessions`);
    }
    await upload.drain(0);
    if (plan.mode === 'replace' && plan.deletedAfter !== null) await sweep(client);
    signal?.throwIfAborted();
  } catch (error) {
    await drop();
    throw error;
  } finally {
    progress.end();
  }
  return commitRestore(client, { restoreId, chunks: upload.count }, progress).catch(async (error: unknown) => {
    if (isRequestError(error) && error.code !== 'OUTCOME_UNKNOWN') await drop();
    throw error;
  });
}

/** Returns false if the cluster cannot do that before its upgrade is complete. */
async function copyExisting(
  client: BackupClient,
  restoreId: string,
  progress: ProgressSink,
  signal?: AbortSignal,
): Promise<boolean> {
  const copyMore = async () =>
    !(await client.execute<'restore-copy'>({ type: 'restore-copy', restoreId }, timeout)).isDone;
  try {
    if (!(await copyMore())) return true;
    progress.waiting?.('the cluster copies its existing sessions');
    while (await copyMore()) signal?.throwIfAborted();
    return true;
  } catch (error) {
    if (isRequestError(error) && ['NOT_SUPPORTED', 'UPGRADE_REQUIRED'].includes(error.code)) return false;
    throw error;
  }
}

/**
 * A session that expired earlier than its backup says counts as deleted only once it is swept, which `stats` does. A
 * sweep that takes too long must not prevent the restore.
 */
async function sweep(client: BackupClient): Promise<void> {
  await client.execute<'stats'>({ type: 'stats' }, { timeoutMs: sweepTimeoutMs }).catch(() => {});
}

/** Sends the chunks of a restore, several at a time. */
class Upload {
  count = 0;
  readonly #client: BackupClient;
  readonly #restoreId: string;
  readonly #inFlight: { readonly number: number; readonly chunk: Uint8Array; readonly reply: Promise<unknown> }[] = [];

  constructor(client: BackupClient, restoreId: string) {
    this.#client = client;
    this.#restoreId = restoreId;
  }

  async add(chunk: Uint8Array): Promise<void> {
    this.#inFlight.push({ number: this.count, chunk, reply: awaitedLater(this.#send(this.count, chunk)) });
    this.count += 1;
    await this.drain(inFlightBytesMax);
  }

  /** Waits until at most `bytesMax` are unacknowledged. */
  async drain(bytesMax: number): Promise<void> {
    while (this.#inFlight.reduce((sum, { chunk }) => sum + chunk.length, 0) > bytesMax) {
      try {
        await this.#inFlight[0]?.reply;
        this.#inFlight.shift();
      } catch (error) {
        if (!isRequestError(error) || error.code !== 'VALIDATION') throw error;
        // Retries can reorder chunks, and the cluster rejects one that arrives early. It ignores duplicates.
        for (const { number, chunk } of this.#inFlight.splice(0)) await this.#send(number, chunk);
      }
    }
  }

  #send(number: number, chunk: Uint8Array): Promise<unknown> {
    const command = { type: 'restore-chunk', restoreId: this.#restoreId, number, chunk } as const;
    return this.#client.execute<'restore-chunk'>(command, timeout);
  }
}
