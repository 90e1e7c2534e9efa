/**
 * The body of an `access` command, laid out by hand: a busy node counts tens of thousands of reads a second, and every
 * node decodes them.
 *
 * u8 format, u16 accesses; then of each: u16 id bytes, f64 revision of the session's creation, f64 count, f64 time of
 * the last read in ms, id.
 */

import { setFloat64, setText, setUint16, uint16At } from '../../bytes/in-place.ts';
import { layoutBytes, readInteger, readText } from '../../bytes/layout.ts';
import { malformed } from '../../bytes/pack.ts';
import { passingBytes } from '../../bytes/passing-bytes.ts';

/** Reads counted by one node. Counts only while the session is still the one created at `createdRevision`. */
export interface AccessCommand {
  readonly type: 'access';
  readonly accesses: readonly Access[];
}
export interface Access {
  readonly id: string;
  readonly createdRevision: number;
  readonly count: number;
  readonly lastAccessedAt: number;
}

const format = 1;
const headBytes = 3;
const accessHeadBytes = 26;
const what = 'the access command';

/** @throws {RequestError} TOO_LARGE for an id that has no place in the layout, far over the limits */
export function encodeAccessBody({ accesses }: AccessCommand): Uint8Array {
  let sizeBytes = headBytes + accessHeadBytes * accesses.length;
  for (const { id } of accesses) sizeBytes += layoutBytes('the session id', id, 0xffff);
  const body = passingBytes(sizeBytes);
  body[0] = format;
  setUint16(body, 1, accesses.length);
  let at = headBytes;
  for (const { id, createdRevision, count, lastAccessedAt } of accesses) {
    const idBytes = setText(body, at + accessHeadBytes, id) - at - accessHeadBytes;
    setUint16(body, at, idBytes);
    setFloat64(body, at + 2, createdRevision);
    setFloat64(body, at + 10, count);
    setFloat64(body, at + 18, lastAccessedAt);
    at += accessHeadBytes + idBytes;
  }
  return body;
}

/** @throws {RequestError} VALIDATION */
export function decodeAccessBody(body: Uint8Array): AccessCommand {
  if (body.length < headBytes) throw malformed(what, 'it ends too early');
  if (body[0] !== format) throw malformed(what, `its format is ${body[0]}`);
  const accesses: Access[] = [];
  let at = headBytes;
  for (let left = uint16At(body, 1); left > 0; left -= 1) {
    const idAt = at + accessHeadBytes;
    if (idAt > body.length) throw malformed(what, 'it ends too early');
    const end = idAt + uint16At(body, at);
    if (end > body.length) throw malformed(what, 'it ends too early');
    accesses.push({
      id: readText(body, idAt, end, what),
      createdRevision: readInteger(body, at + 2, 'createdRevision', what),
      count: readInteger(body, at + 10, 'count', what),
      lastAccessedAt: readInteger(body, at + 18, 'lastAccessedAt', what),
    });
    at = end;
  }
  if (at !== body.length) throw malformed(what, 'it goes on behind its end');
  return { type: 'access', accesses };
}
