/** Code shared by import and export: options, progress, and retries after temporary failures. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isRequestError, isRetryable, problemOf } from '@holdfast/protocol';
import type { TlsFiles } from './redis/tls.ts';

export interface MigrationOptions extends TlsFiles {
  /** A literal key prefix. Default: all keys. */
  readonly prefix?: string | undefined;
  /** Keep copying changes until `signal` aborts. Writes that the source acknowledged before the abort are still copied. */
  readonly follow?: boolean | undefined;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: MigrationProgress) => void;
  /** Called when the migration waits for a temporary problem to clear. */
  readonly onWait: (problem: string) => void;
  readonly onWarning: (message: string) => void;
}

export interface MigrationProgress {
  readonly phase: 'comparing' | 'copying' | 'following';
  /** Keys processed since comparing or copying began, and their approximate total if known. */
  readonly done: number;
  readonly total: number | undefined;
  /** Changed keys that have not been copied yet. */
  readonly pending: number;
  /**
   * Writes that the source acknowledged before this Unix time have been processed. Imported stream metadata may lag
   * until the final sync.
   */
  readonly upToDateAtMs: number | undefined;
  /** No write to the source has been seen since this Unix time. */
  readonly idleSinceMs?: number;
}

export function startOf(phase: MigrationProgress['phase'], total?: number) {
  return { phase, done: 0, total };
}

/** Keys per request. */
export const PAGE_SIZE = 1_000;
/** If more changed keys than this wait to be copied, they are forgotten, and a full sync runs instead. */
export const PENDING_MAX = 1_000_000;
/** Limits consecutive full syncs, so that the migration can finish even if it keeps missing changes. */
export const PASSES_MAX = 3;

const POLL_MS = 100;
const RETRY_MS = 500;
/** Limits retries once the migration is finishing. While it follows changes, retries are unlimited. */
const FINAL_RETRIES_MAX = 5;

/** @param hasStarted failures before the start are probably configuration errors, and are not retried */
export async function withRetries<T>(
  options: MigrationOptions,
  hasStarted: () => boolean,
  attempt: () => Promise<T>,
): Promise<T> {
  for (let retries = 0; ; await sleep(RETRY_MS)) {
    try {
      return await attempt();
    } catch (error) {
      if (isFinishing(options)) retries += 1;
      if (!hasStarted() || retries > FINAL_RETRIES_MAX || !isTemporary(error)) throw error;
      options.onWait(problemOf(error));
    }
  }
}

/** Repeats `sync` until the migration is told to finish. Without `follow`, it returns at once. */
export async function follow(options: MigrationOptions, sync: () => Promise<void>, pauseMs = POLL_MS): Promise<void> {
  while (!isFinishing(options)) {
    await sync();
    // An abort only cuts the pause short.
    await sleep(pauseMs, undefined, { signal: options.signal }).catch(() => {});
  }
}

/** Reports each distinct message once. */
export function collectWarnings({ onWarning }: MigrationOptions): {
  readonly warnings: ReadonlySet<string>;
  readonly warn: (message: string) => void;
} {
  const warnings = new Set<string>();
  const warn = (message: string) => {
    if (!warnings.has(message)) onWarning(message);
    warnings.add(message);
  };
  return { warnings, warn };
}

function isFinishing(options: MigrationOptions): boolean {
  return options.follow !== true || options.signal.aborted;
}

function isTemporary(error: unknown): boolean {
  if (isRequestError(error)) return isRetryable(error.failure);
  return error instanceof Error && 'code' in error && error.code === 'UNREACHABLE';
}
