// Tier: short
/** The first release's logs and cached replies are read by this one, and no later release has changed these encodings. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  type Access,
  AccessRows,
  type Command,
  decodeCommandBody,
  decodeFailure,
  decodeQuery,
  decodeResponse,
  encodeCommandBody,
  encodeFailure,
  encodeQuery,
  encodeResponse,
  type Failure,
  type Operation,
  type Query,
} from '../src/index.ts';
import { plain } from './comparisons.ts';

/** Values, and the bytes that the first release itself made of them, in hex. */
interface Encoded {
  readonly commands: readonly (readonly [code: number, command: Command, bytes: string])[];
  readonly queries: readonly (readonly [code: number, query: Query, bytes: string])[];
  readonly answers: readonly (readonly [operation: Operation, answer: never, bytes: string])[];
  readonly failures: readonly (readonly [failure: Failure, bytes: string])[];
}

const encoded: Encoded = JSON.parse(
  readFileSync(new URL('fixtures/first-release.json', import.meta.url), 'utf8'),
  (name, value: unknown) => {
    if (name === 'accesses') return AccessRows.of(value as Access[]);
    return isBytes(value) ? Buffer.from(value.hex, 'hex') : value;
  },
);

function isBytes(value: unknown): value is { readonly hex: string } {
  return typeof value === 'object' && value !== null && 'hex' in value;
}

function check(value: unknown, bytes: string, encode: () => Uint8Array, decode: (bytes: Uint8Array) => unknown): void {
  assert.equal(Buffer.from(encode()).toString('hex'), bytes, JSON.stringify(value));
  assert.deepEqual(plain(decode(Buffer.from(bytes, 'hex'))), plain(value));
}

describe('the encoding matches that of the first release', () => {
  it('for every command', () => {
    for (const [code, command, bytes] of encoded.commands) {
      check(
        command,
        bytes,
        () => encodeCommandBody(command),
        (body) => decodeCommandBody(code, body),
      );
    }
  });

  it('for every query', () => {
    for (const [code, query, bytes] of encoded.queries) {
      check(
        query,
        bytes,
        () => encodeQuery(query),
        (body) => decodeQuery(code, body),
      );
    }
  });

  it('for every response', () => {
    for (const [operation, response, bytes] of encoded.answers) {
      check(
        response,
        bytes,
        () => encodeResponse(operation, response),
        (body) => decodeResponse(operation, body),
      );
    }
  });

  it('for every failure', () => {
    for (const [failure, bytes] of encoded.failures) {
      check(
        failure,
        bytes,
        () => encodeFailure(failure),
        (body) => decodeFailure(body),
      );
    }
  });
});
