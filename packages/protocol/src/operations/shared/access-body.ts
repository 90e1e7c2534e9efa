/** The body of an `access` command: u8 format, u16 row count, then the rows of `AccessRows`. */
import { setUint16, uint16At } from '../../bytes/in-place.ts';
import { malformed } from '../../bytes/pack.ts';
import { pooledBytes } from '../../bytes/pooled-bytes.ts';
import { AccessRows } from './access-rows.ts';

/** Replicates the access statistics (read counts and last access times) that one node has collected. */
export interface AccessCommand {
  readonly type: 'access';
  readonly accesses: AccessRows;
}

const FORMAT = 1;
const HEAD_BYTES = 3;

export function encodeAccessBody({ accesses }: AccessCommand): Uint8Array {
  const body = pooledBytes(HEAD_BYTES + accesses.end);
  body[0] = FORMAT;
  setUint16(body, 1, accesses.length);
  body.set(accesses.bytes.subarray(0, accesses.end), HEAD_BYTES);
  return body;
}

/** @throws {RequestError} VALIDATION */
export function decodeAccessBody(body: Uint8Array, what: string): AccessCommand {
  if (body.length < HEAD_BYTES) throw malformed(what, 'it ends too early');
  if (body[0] !== FORMAT) throw malformed(what, `its format is ${body[0]}`);
  return { type: 'access', accesses: AccessRows.read(body.subarray(HEAD_BYTES), uint16At(body, 1)) };
}
