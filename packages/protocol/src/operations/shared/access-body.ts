/** The body of an `access` command: u8 format, u16 row count, then the rows of `AccessRows`. */
import { setUint16, uint16At } from '../../bytes/in-place.ts';
import { malformed } from '../../bytes/pack.ts';
import { pooledBytes } from '../../bytes/pooled-bytes.ts';
import { AccessRows } from './access-rows.ts';

/** Reads counted by one node. */
export interface AccessCommand {
  readonly type: 'access';
  readonly accesses: AccessRows;
}

const format = 1;
const headBytes = 3;

export function encodeAccessBody({ accesses }: AccessCommand): Uint8Array {
  const body = pooledBytes(headBytes + accesses.end);
  body[0] = format;
  setUint16(body, 1, accesses.length);
  body.set(accesses.bytes.subarray(0, accesses.end), headBytes);
  return body;
}

/** @throws {RequestError} VALIDATION */
export function decodeAccessBody(body: Uint8Array, what: string): AccessCommand {
  if (body.length < headBytes) throw malformed(what, 'it ends too early');
  if (body[0] !== format) throw malformed(what, `its format is ${body[0]}`);
  return { type: 'access', accesses: AccessRows.read(body.subarray(headBytes), uint16At(body, 1)) };
}
