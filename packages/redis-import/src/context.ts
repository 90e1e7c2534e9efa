import type { SecureContext } from 'node:tls';
import type { ClusterClient } from './cluster-client.ts';
import type { KeyNotes } from './key-notes.ts';
import type { ImportOptions, Outcome } from './options.ts';
import type { Scope } from './scope.ts';
import type { ApplicationWrites } from './target/application-writes.ts';
import type { ImportLock } from './target/import-lock.ts';

/** The state of an import that survives reconnections. */
export interface ImportContext {
  readonly client: ClusterClient;
  readonly options: ImportOptions;
  readonly scope: Scope;
  readonly tls: SecureContext | undefined;
  readonly lock: ImportLock;
  readonly applicationWrites: ApplicationWrites;
  readonly outcomes: Record<Outcome, number>;
  /** The databases of the keys that were copied or found in the cluster. */
  readonly databases: Set<number>;
  readonly skipped: KeyNotes;
  /**
   * Keys that are gone from Redis, but stay in Holdfast because an application wrote them. Unlike `skipped`, this list
   * is not reset for a full sync, which would not find these keys again.
   */
  readonly undeleted: KeyNotes;
  /** Reports each distinct message once. */
  readonly warn: (message: string) => void;
}
