/**
 * The JSON forms of sessions and responses, for `--json` and the HTTP API. Times are ISO-8601 in UTC. Stored times come
 * from the clock that timestamps Raft entries; adding `wallOffsetMs` gives wall clock time.
 */

import { formatTime } from '@holdfast/base';
import type { Session, SessionEvent, SessionMetadata, TxnAnswer, TxnCommand, TxnOperation } from '@holdfast/protocol';

type Item = Pick<Session, 'id' | 'metadata'>;

export function metadataDocument(metadata: SessionMetadata, wallOffsetMs: number): Record<string, unknown> {
  return {
    createdAt: formatTime(metadata.createdAt + wallOffsetMs),
    lastAccessedAt: formatTime(metadata.lastAccessedAt + wallOffsetMs),
    expiresAt: metadata.expiresAt === null ? null : formatTime(metadata.expiresAt + wallOffsetMs),
    ttlMs: metadata.ttlMs,
    lifetimeMs: metadata.lifetimeMs,
    sizeBytes: metadata.sizeBytes,
    accessCount: metadata.accessCount,
    revision: metadata.revision,
    user: metadata.user,
    tags: metadata.tags,
  };
}

export function itemDocument({ id, metadata }: Item, wallOffsetMs: number): Record<string, unknown> {
  return { id, metadata: metadataDocument(metadata, wallOffsetMs) };
}

export function sessionDocument({ id, metadata }: Item, data: unknown, wallOffsetMs: number): object {
  return { id, data: toJson(data), metadata: metadataDocument(metadata, wallOffsetMs) };
}

/** A session event. `data` is present only if the session has ended. */
interface Event extends Omit<SessionEvent, 'order' | 'data' | 'details'> {
  readonly cause?: string | null;
  readonly by?: string | null;
  readonly reason?: string | null;
  readonly next: string;
  readonly data?: unknown;
}

export function eventDocument(
  { type, id, revision, next, timeMs, metadata, cause = null, by = null, reason = null, ...rest }: Event,
  wallOffsetMs: number,
): object {
  const event = { type, id, revision, next, time: formatTime(timeMs + wallOffsetMs), cause, by, reason };
  const data = 'data' in rest ? { data: toJson(rest.data) } : {};
  return { ...event, ...data, metadata: metadataDocument(metadata, wallOffsetMs) };
}

export function txnDocument(command: TxnCommand, { succeeded, results }: TxnAnswer, wallOffsetMs: number): object {
  const operations = succeeded ? command.thenDo : command.elseDo;
  return {
    succeeded,
    results: results.map((result, i) => {
      const operation = operations[i];
      switch (result.operation) {
        case 'delete':
          return result.answer;
        case 'increment':
          return {
            id: idAfter(operation),
            value: result.answer.value,
            metadata: metadataDocument(result.answer.metadata, wallOffsetMs),
          };
        default:
          return itemDocument({ id: idAfter(operation), metadata: result.answer }, wallOffsetMs);
      }
    }),
  };
}

/** Returns the ID that the session has after the operation. */
function idAfter(operation: TxnOperation | undefined): string {
  if (operation === undefined || operation.type === 'delete') return '';
  return operation.type === 'regenerate' ? operation.newId : operation.id;
}

/**
 * Converts stored values that JSON cannot represent. Bytes become `{"base64": …}`, and maps become objects. Bigints,
 * infinities (`inf`, `-inf`) and dates (ISO-8601) become strings. JSON values are unchanged.
 */
export function toJson(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value === Number.POSITIVE_INFINITY) return 'inf';
  if (value === Number.NEGATIVE_INFINITY) return '-inf';
  if (value === undefined) return null;
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return { base64: Buffer.from(value).toString('base64') };
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? null : value.toISOString();
  if (Array.isArray(value)) return value.map(toJson);
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  return Object.fromEntries(entries.map(([key, part]) => [String(key), toJson(part)]));
}
