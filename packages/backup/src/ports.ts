/** What backups need of whoever takes them. */
import type { Logger } from '@holdfast/base';
import type { Answers, BackupStatus, Operation, Request } from '@holdfast/protocol';

/** The part of a client that is used here: that of `@holdfast/client`, or of an embedded node. */
export interface BackupClient {
  /** @throws {RequestError} */
  execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    options?: { readonly timeoutMs?: number },
  ): Promise<Answers[O]>;
  close(): Promise<void>;
}

/** Hears how far a job is. */
export interface ProgressSink {
  /** So much of it is done, which is... */
  at(done: number, what: string): void;
  /** Whether it is all done, or given up. */
  end(): void;
  /** Called every few seconds after `end` while the cluster finishes the job. */
  waiting?(reason: string): void;
}

/** For whoever does not look. */
export const noProgress: ProgressSink = { at: () => {}, end: () => {} };

export type BackupLog = Logger;

/** The node that backups are taken for. */
export interface BackedUpNode {
  readonly peerId: string;
  /** How it stands with its backups, for `status`. */
  tellBackup(status: BackupStatus): void;
}
