import type { ClusterClient } from '../cluster-client.ts';
import type { KeyNotes } from '../key-notes.ts';
import type { Scope } from '../scope.ts';
import type { ExportOptions } from './options.ts';
import type { SessionReader } from './session-reader.ts';
import type { StreamGuard } from './stream-guard.ts';
import type { TargetGuard } from './target-guard.ts';

/** The state of an export that survives reconnections. */
export interface ExportContext {
  readonly client: ClusterClient;
  readonly options: ExportOptions;
  readonly scope: Scope;
  readonly reader: SessionReader;
  readonly guard: TargetGuard;
  readonly streams: StreamGuard;
  readonly outcomes: { copied: number; deleted: number };
  /** Keys to list in the final report. `inexact` holds large collections that changed while they were read. */
  readonly notes: Readonly<Record<'skipped' | 'inexact' | 'converted' | 'unlabeled', KeyNotes>>;
  /** Reports each distinct message once. */
  readonly warn: (message: string) => void;
}
