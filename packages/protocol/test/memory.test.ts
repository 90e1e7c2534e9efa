// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Packr } from 'msgpackr';
import {
  type Answers,
  encodeCommandBody,
  encodeQuery,
  encodeReplyFrame,
  encodeRequestFrame,
  encodeResponse,
  encodeValue,
  operationCodes,
} from '../src/index.ts';
import { command, metadata, plainJson, query } from './arbitraries.ts';

/** What `encode` makes where memory that is not filled holds `filling` everywhere. */
function encodedOver(filling: number, encode: () => readonly Uint8Array[]): Buffer {
  const { allocUnsafe, allocUnsafeSlow } = Buffer;
  const allocate = (size: number) => Buffer.alloc(size, filling);
  Object.assign(Buffer, { allocUnsafe: allocate, allocUnsafeSlow: allocate });
  try {
    // The memory that msgpackr keeps for all it writes.
    new Packr().useBuffer(allocate(65_536));
    return Buffer.concat(encode());
  } finally {
    Object.assign(Buffer, { allocUnsafe, allocUnsafeSlow });
  }
}

describe('bytes that leave the process', () => {
  const session: fc.Arbitrary<Answers['get']> = fc.record({
    id: fc.string(),
    data: plainJson.map(encodeValue),
    metadata,
  });

  it('contain no uninitialized memory', () => {
    fc.assert(
      fc.property(command, query, session, plainJson, (write, read, response, value) => {
        const encode = () => {
          const body = encodeCommandBody(write);
          const request = { number: 1, operationCode: operationCodes[write.type], timeoutMs: 1, body };
          return [
            encodeValue([
              value,
              new Date(5),
              new Date(-5),
              new Date(5_000),
              new Uint8Array(9),
              2n ** 60n,
              undefined,
              'é',
            ]),
            encodeQuery(read),
            encodeResponse('get', response),
            encodeResponse('touch', response.metadata),
            ...encodeRequestFrame([{ ...request, sequence: 1, lowestUnanswered: 1 }]),
            ...encodeReplyFrame([{ number: 1, ok: true, body }]),
          ];
        };
        assert.deepEqual(encodedOver(0x55, encode), encodedOver(0xaa, encode));
      }),
    );
  });
});
