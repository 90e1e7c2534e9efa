// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Packr } from 'msgpackr';
import { DEEPER_KEY } from '../src/bytes/stored-text.ts';
import {
  decodeArray,
  decodeFailure,
  decodeValue,
  encodeArray,
  encodeFailure,
  encodeValue,
  withLegacyText,
} from '../src/index.ts';
import { boundaryInputs } from './arbitraries.ts';

const mark = '\uFEFF';
const packr = new Packr({ useRecords: false });

describe('the MessagePack decoder', () => {
  it('returns boundary strings exactly: in arrays, as values and as keys', () => {
    fc.assert(
      fc.property(boundaryInputs, (inputs) => {
        const names = inputs.names(4, 70_000);
        assert.deepEqual(decodeArray(encodeArray(names), 'names'), names);
        const value = Object.fromEntries(names.map((name) => [name, [name, BigInt.asIntN(64, inputs.integer())]]));
        assert.deepEqual(decodeValue(encodeValue(value)), value);
      }),
    );
  });

  it('agrees with msgpackr on numbers, dates, bytes and maps of every size', () => {
    const leaf = fc.oneof(
      fc.constantFrom(null, true, false),
      fc.double(),
      fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n - 1n }),
      boundaryInputs.map((inputs) => Number(inputs.integer())),
      fc.date({ noInvalidDate: true }),
      fc.integer({ min: 0, max: 2 ** 34 * 1_000 }).map((ms) => new Date(ms)),
      fc.nat().map((seconds) => new Date(seconds * 1_000)),
      fc.uint8Array({ maxLength: 300, size: 'max' }).map((bytes) => Buffer.from(bytes)),
    );
    const map = fc.dictionary(fc.stringMatching(/^[a-c]{0,40}$/), leaf, { maxKeys: 20, size: 'max' });
    fc.assert(
      fc.property(fc.array(fc.oneof(leaf, map), { maxLength: 20, size: 'max' }), (values) => {
        const bytes = packr.encode(values);
        assert.deepEqual(decodeValue(bytes), packr.decode(bytes));
      }),
    );
    assert.equal(decodeValue(Uint8Array.of(0xca, 0x3f, 0xc0, 0, 0)), 1.5);
    assert.deepEqual(decodeArray(packr.encode([2n ** 53n - 1n, -(2n ** 40n) - 1n]), 'integers'), [
      2 ** 53 - 1,
      -(2 ** 40) - 1,
    ]);
  });

  it('keeps a key __proto__ that another program stored, as an own property', () => {
    const value = decodeValue(packr.encode(new Map([['__proto__', { isAdmin: true }]])));
    assert.deepEqual(Object.entries(value as object), [['__proto__', { isAdmin: true }]]);
    assert.equal(Object.getPrototypeOf(value), Object.prototype);
  });

  it('refuses values that are packed into each other more often than encodeValue does', () => {
    let bytes = packr.encode(1);
    for (let i = 0; i < 100; i += 1) bytes = packr.encode({ [DEEPER_KEY]: bytes });
    assert.throws(() => decodeValue(bytes), /nested deeper than 1000 levels/);
  });

  it('drops one byte order mark from strings over 64 bytes only for versions 1 to 3', () => {
    const [short, long] = ['k'.repeat(61), 'k'.repeat(62)];
    const texts = [mark + short, mark + long, mark + mark + long, long + mark];
    const decode = () => decodeArray(encodeArray(texts), 'texts');
    assert.deepEqual(withLegacyText(decode), [mark + short, long, mark + long, long + mark]);
    assert.throws(() => withLegacyText(() => decodeArray(Uint8Array.of(1), 'a number')));
    assert.deepEqual(decode(), texts);
  });

  it('can read a failure whose message ends in half of a surrogate pair', () => {
    const failure = decodeFailure(encodeFailure({ code: 'INTERNAL', problem: '😀'.slice(0, 1) }));
    assert.deepEqual(failure, { code: 'INTERNAL', problem: '\uFFFD' });
  });
});
