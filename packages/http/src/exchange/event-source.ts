/** Errors in server-sent events. */
import type { IncomingMessage } from 'node:http';
import { isRequestError, isRetryable } from '@holdfast/protocol';
import { errorDocument, type HttpResponse } from './http-response.ts';

export const STREAM_TYPE = 'text/event-stream';

export function failureEvent(error: unknown): string {
  return `event: failed\ndata: ${JSON.stringify(errorDocument(error))}\n\n`;
}

/**
 * An `EventSource` gives up on any status but 200, and reconnects when a stream ends. So a temporary failure is sent as
 * a stream that ends at once. Returns undefined if the failure is permanent, or the request is not for an event stream.
 */
export function reconnectResponse({ method, headers }: IncomingMessage, error: unknown): HttpResponse | undefined {
  if (method !== 'GET' || headers.accept !== STREAM_TYPE) return undefined;
  if (!isRequestError(error) || !isRetryable(error.failure)) return undefined;
  return { status: 200, headers: { 'content-type': STREAM_TYPE }, body: `retry: 1000\n${failureEvent(error)}` };
}
