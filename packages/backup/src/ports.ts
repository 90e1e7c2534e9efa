/** Interfaces that callers of the backup functions provide. */
import type { Logger } from '@holdfast/base';
import type { Answers, BackupStatus, Operation, Request } from '@holdfast/protocol';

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
  /** Called when the job completes or is aborted. */
  end(): void;
  /** Called every few seconds after `end` while the cluster finishes the job. */
  waiting?(reason: string): void;
}

/** Discards progress updates. */
export const noProgress: ProgressSink = { at: () => {}, end: () => {} };

export type BackupLog = Logger;

/** The node that backups are taken for. */
export interface BackedUpNode {
  readonly peerId: string;
  /** Reports the node's backup status, which `status` displays. */
  tellBackup(status: BackupStatus): void;
}
