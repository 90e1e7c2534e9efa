import { describe, type FailureCode, failureOf } from '@holdfast/protocol';
import { type Advice, adviceFor } from './advice.ts';
import { Refusal } from './refusal.ts';

export interface HttpResponse {
  readonly status: number;
  /** A header with several values is sent as one line per value. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  /** An iterable is streamed, with backpressure. */
  readonly body: string | Uint8Array | AsyncIterable<string | Uint8Array>;
}

interface ErrorFields extends Advice {
  readonly code: FailureCode;
  readonly message: string;
}

export function text(body: string, status = 200): HttpResponse {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
}

export function json(document: unknown, status = 200): HttpResponse {
  return { status, headers: { 'content-type': 'application/json' }, body: `${JSON.stringify(document)}\n` };
}

/** Uses the command line's `--json` error format, without its `reason` field. */
export function errorDocument(error: unknown): { readonly error: ErrorFields } {
  const failure = failureOf(error);
  const advice = (error instanceof Refusal && error.advice) || adviceFor(failure);
  return { error: { code: failure.code, message: describe(failure), ...advice } };
}

export function statusFor(error: unknown): number {
  return error instanceof Refusal ? error.status : statusOf[failureOf(error).code];
}

export function failed(error: unknown): HttpResponse {
  const status = statusFor(error);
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
