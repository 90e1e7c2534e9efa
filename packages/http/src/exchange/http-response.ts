import { describe, type Failure, type FailureCode, failureOf, hintFor, isRetryable } from '@holdfast/protocol';
import { Refusal } from './refusal.ts';

export interface HttpResponse {
  readonly status: number;
  /** A header with several values is sent as one line per value. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  /** An iterable is streamed, with backpressure. */
  readonly body: string | Uint8Array | AsyncIterable<string | Uint8Array>;
}

export function text(body: string, status = 200): HttpResponse {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
}

export function json(document: unknown, status = 200): HttpResponse {
  return { status, headers: { 'content-type': 'application/json' }, body: `${JSON.stringify(document)}\n` };
}

/** Uses the command line's `--json` error format, without its `reason` field. */
export function errorDocument(error: unknown): { readonly error: object } {
  const failure = failureOf(error);
  return {
    error: {
      code: failure.code,
      message: describe(failure),
      hint: hintOf(failure),
      retryable: isRetryable(failure),
      ...(failure.code === 'OUTCOME_UNKNOWN' && { requestId: failure.requestId }),
    },
  };
}

export function failed(error: unknown): HttpResponse {
  const status = error instanceof Refusal ? error.status : statusOf[failureOf(error).code];
  const { headers, body } = json(errorDocument(error), status);
  return {
    status,
    headers: {
      ...headers,
      // Chromium prompts for a password only if each scheme is on its own header line.
      ...(status === 401 && { 'www-authenticate': ['Basic realm="holdfast", charset="UTF-8"', 'Bearer'] }),
      ...(status === 503 && { 'retry-after': '1' }),
    },
    body,
  };
}

/** Adapts some default hints to the HTTP API. */
function hintOf(failure: Failure): string {
  switch (failure.code) {
    case 'OUTCOME_UNKNOWN':
      return `retry with requestId=${failure.requestId} so that the write is applied only once`;
    case 'UNREACHABLE':
      return 'retry, or send the request to another node';
    case 'USER_LIMIT':
      return "delete one of the user's sessions, or set whenFull=drop-oldest to delete the oldest automatically";
    default:
      return hintFor(failure);
  }
}

export const statusOf: Readonly<Record<FailureCode, number>> = {
  VALIDATION: 400,
  TOO_LARGE: 413,
  NOT_FOUND: 404,
  CONFLICT: 409,
  USER_LIMIT: 409,
  COMPACTED: 410,
  BACKUP_GAP: 409,
  UNREACHABLE: 503,
  NO_QUORUM: 503,
  NOT_READY: 503,
  OVERLOADED: 503,
  NO_SPACE: 507,
  QUOTA_EXCEEDED: 507,
  NOT_AUTHORISED: 401,
  FORBIDDEN: 403,
  TIMEOUT: 504,
  OUTCOME_UNKNOWN: 504,
  CLIENT_EXPIRED: 409,
  RESULT_DROPPED: 410,
  WRONG_CLUSTER: 421,
  UPGRADE_REQUIRED: 501,
  CORRUPT: 500,
  NOT_SUPPORTED: 501,
  INTERNAL: 500,
};
