/** Interfaces that callers of the backup functions provide. */
import type { Logger } from '@holdfast/base';
import type { Answers, BackupStatus, Operation, Request } from '@holdfast/protocol';
import type { BackupDirectory, Engine } from '@holdfast/storage';

/** The client methods that backups need. Satisfied by `Client` and by an embedded node's client. */
export interface BackupClient {
  /** @throws {RequestError} */
  execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    options?: { readonly timeoutMs?: number },
  ): Promise<Answers[O]>;
  close(): Promise<void>;
}

/** Receives progress updates. */
export interface ProgressSink {
  /** Reports the amount completed, with a description for display. */
  at(done: number, what: string): void;
  /** Called when the work that `at` measures completes or is aborted. */
  end(): void;
  /** Called, before or after `end`, while a restore waits for the cluster. */
  waiting?(reason: string): void;
}

export const noProgress: ProgressSink = { at: () => {}, end: () => {} };

export type BackupLog = Logger;

/** The node that runs the backup schedule. */
export interface BackedUpNode {
  readonly peerId: string;
  /** Reports the node's backup status, which `status` displays. */
  tellBackup(status: BackupStatus): void;
}

/** An empty, temporary storage engine in which a backup is replayed. */
export interface ScratchEngine {
  readonly engine: Engine;
  /** Closes the engine and removes its files. */
  readonly close: () => Promise<void>;
}

/** The clock, disk and randomness that a restore uses. The simulator provides its own. */
export interface RestoreHost {
  /** Resolves after the duration, or earlier if the signal aborts. */
  readonly sleep: (durationMs: number, signal?: AbortSignal) => Promise<void>;
  readonly yieldTurn: () => Promise<void>;
  /** The size of the chunks in which a backup is uploaded to the cluster. */
  readonly chunkBytes: number;
  readonly newRestoreId: () => string;
  readonly openScratchEngine: () => Promise<ScratchEngine>;
}

/** The files of a backup, and the host on which they are replayed. */
export interface ReplaySource {
  readonly backup: Pick<BackupDirectory, 'read'>;
  readonly host: Pick<RestoreHost, 'yieldTurn' | 'chunkBytes' | 'openScratchEngine'>;
}
