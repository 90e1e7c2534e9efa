// Tier: short
import assert from 'node:assert/strict';
import { encodeValue } from '../src/bytes/encode-value.ts';
import { decodeArray, encodeArray } from '../src/bytes/pack.ts';

describe('the memory that encoded values keep alive', () => {
  const large = Buffer.alloc(1_000_000, 7);
  const encoders = {
    'an array with bytes': () => encodeArray([1, ['id', large]]),
    'an array with text': () => encodeArray([large.toString()]),
    'session data': () => encodeValue({ large }),
  };

  for (const [name, encode] of Object.entries(encoders)) {
    it(`is little more than the result, for ${name} and for a small message after it`, () => {
      assert(encode().buffer.byteLength < 1.25 * large.length);
      assert(encodeArray(['small']).buffer.byteLength <= 262_144);
    });
  }

  it('leaves earlier results intact', () => {
    const values = [['before'], [large], ['after'], [large.subarray(0, 50_000)], ['last']];
    const decoded = values.map(encodeArray).map((bytes) => decodeArray(Buffer.from(bytes), 'a test'));
    assert.deepEqual(decoded, values);
  });
});
