/** Responds to requests that are not valid HTTP, arrive too slowly, or have oversized headers. */
import type { Duplex } from 'node:stream';
import { json } from './http-response.ts';

const late = [
  '408 Request Timeout',
  'timed out reading the request',
  'send the complete request without pausing',
] as const;
const long = [
  '431 Request Header Fields Too Large',
  'the request headers are too large',
  'shorten the URL or the headers',
] as const;
const other = ['400 Bad Request', 'malformed HTTP/1.1 request', 'use an HTTP/1.1 client on this port'] as const;

export function rejectMalformed({ code = '' }: Error & { readonly code?: string }, socket: Duplex): void {
  const isHttp = code.startsWith('HPE_') || code === 'ERR_HTTP_REQUEST_TIMEOUT';
  if (!socket.writable || !isHttp) {
    socket.destroy();
    return;
  }
  const [status, message, hint] = code === 'HPE_HEADER_OVERFLOW' ? long : code.startsWith('HPE_') ? other : late;
  const { body } = json({ error: { code: 'VALIDATION', message, hint, retryable: false } });
  const head = `HTTP/1.1 ${status}\r\nconnection: close\r\ncontent-type: application/json`;
  socket.end(`${head}\r\ncontent-length: ${Buffer.byteLength(String(body))}\r\n\r\n${body}`, () => socket.destroy());
}
