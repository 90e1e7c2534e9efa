/** Failures on the wire: an array of the code and the fields of `Failure` in a fixed order. */

import { Fields } from '../bytes/fields.ts';
import { decodeArray, encodeArray, type Packed } from '../bytes/pack.ts';
import { type Failure, type FailureCode, failureReasons, hintFor } from '../errors.ts';
import { isShed } from '../failure-reasons.ts';

type FieldKind = 'text' | 'integer' | 'integerOrNull' | 'texts';

/** The fields of each code, in the order of the wire. New fields go at the end. */
const failureFields: { readonly [C in FailureCode]: Readonly<Record<string, FieldKind>> } = {
  VALIDATION: { problem: 'text', hint: 'text' },
  TOO_LARGE: { what: 'text', sizeBytes: 'integer', sizeBytesMax: 'integer' },
  NOT_FOUND: { id: 'text' },
  CONFLICT: { id: 'text', currentRevision: 'integerOrNull' },
  USER_LIMIT: { user: 'text', sessionsMax: 'integer' },
  QUOTA_EXCEEDED: { problem: 'text' },
  COMPACTED: { revision: 'integer' },
  BACKUP_GAP: { problem: 'text' },
  UNREACHABLE: { addresses: 'texts', problem: 'text' },
  NO_QUORUM: { problem: 'text' },
  NOT_READY: { problem: 'text' },
  OVERLOADED: { problem: 'text' },
  NO_SPACE: { problem: 'text' },
  NOT_AUTHORISED: { problem: 'text', hint: 'text' },
  FORBIDDEN: { problem: 'text', hint: 'text' },
  TIMEOUT: { timeoutMs: 'integer' },
  OUTCOME_UNKNOWN: { requestId: 'text' },
  CLIENT_EXPIRED: {},
  RESULT_DROPPED: { problem: 'text' },
  WRONG_CLUSTER: { expected: 'text', actual: 'text' },
  UPGRADE_REQUIRED: { problem: 'text' },
  CORRUPT: { problem: 'text', hint: 'text' },
  NOT_SUPPORTED: { problem: 'text' },
  INTERNAL: { problem: 'text' },
};

export function encodeFailure(failure: Failure): Uint8Array {
  // Cached replies store QUOTA_EXCEEDED in this form, which therefore cannot change.
  if (failure.code === 'QUOTA_EXCEEDED')
    return encodeArray(['VALIDATION', failure.problem.toWellFormed(), hintFor(failure), failure.code]);
  const values: Packed[] = [failure.code];
  const record: Readonly<Record<string, unknown>> = failure;
  for (const name of Object.keys(failureFields[failure.code])) {
    const value = record[name] as Packed;
    // A message may quote a string cut inside a surrogate pair, which would make the whole frame undecodable.
    values.push(typeof value === 'string' ? value.toWellFormed() : value);
  }
  if (isShed(failure)) values.push(true);
  if ('reason' in failure) values.push(failure.reason);
  return encodeArray(values);
}

/**
 * Decodes a failure. An unknown code becomes INTERNAL, with the code and its values as the problem.
 * @throws {RequestError} VALIDATION if the bytes are malformed
 */
export function decodeFailure(body: Uint8Array): Failure {
  const values = decodeArray(body, 'the failure');
  const fields = new Fields(values, 'the failure');
  const code = fields.text('code');
  if (!isFailureCode(code)) {
    const said = values.slice(1).filter((value) => typeof value === 'string' || typeof value === 'number');
    return { code: 'INTERNAL', problem: `${code}: ${said.join(', ').slice(0, 1_000)}` };
  }
  if (code === 'VALIDATION' && values[3] === 'QUOTA_EXCEEDED')
    return { code: 'QUOTA_EXCEEDED', problem: fields.text('problem') };
  const read: [string, unknown][] = [['code', code]];
  // Extra values from a newer version are ignored, so that the failure still reaches the caller.
  for (const [name, kind] of Object.entries(failureFields[code])) read.push([name, fields[kind](name)]);
  if (code === 'OVERLOADED' && values[read.length] === true) read.push(['isShed', true]);
  const reason = failureReasons.find((known) => known === values[read.length]);
  if (reason !== undefined) read.push(['reason', reason]);
  return Object.fromEntries(read) as unknown as Failure;
}

function isFailureCode(code: string): code is FailureCode {
  return Object.hasOwn(failureFields, code);
}
