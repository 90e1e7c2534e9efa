// Tier: short
import assert from 'node:assert/strict';
import { createContext, runInContext } from 'node:vm';
import fc from 'fast-check';
import { Packr } from 'msgpackr';
import { decodeArray, decodeStored, decodeValue, encodeValue, fieldValueProblem, RequestError } from '../src/index.ts';

const isValidation = (error: unknown) => error instanceof RequestError && error.code === 'VALIDATION';
const refuses = (value: unknown, problem: string | RegExp) =>
  assert.throws(
    () => encodeValue(value),
    (error) => isValidation(error) && (error as Error).message.match(problem) !== null,
    String(problem),
  );
/** As clients of the first release read data: without what is told of halves and of deeper levels. */
const firstRelease = new Packr({ useRecords: false, mapsAsObjects: true, moreTypes: false, copyBuffers: true });

function nested(levels: number, innermost: unknown = 0): unknown {
  let value = innermost;
  for (let at = 0; at < levels; at += 1) value = at % 2 === 0 ? [value] : { a: value };
  return value;
}

describe('session data', () => {
  it('encodes a date after 2106 as earlier releases did, because guards compare bytes', () => {
    assert.equal(Buffer.from(encodeValue(new Date(2 ** 33 * 1_000))).toString('hex'), 'c70cff000000000000000200000000');
  });

  it('round-trips whatever it holds, and every node accepts it', () => {
    const text = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.string({ unit: fc.constantFrom('\ud83c', '\udf89', '\ufffd', '\u{10d83c}', '\u{10e000}', 'a', '🎉') }),
    );
    const value = fc.anything({
      key: fc.oneof(text, fc.constantFrom('__proto__', 'constructor', 'hasOwnProperty', 'toJSON')),
      values: [
        ...[text, fc.boolean(), fc.constant(null), fc.date({ noInvalidDate: true })],
        ...[fc.double().map((it) => it + 0), fc.integer(), fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n)],
        fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      ],
      withNullPrototype: false,
      maxDepth: 3,
    });
    fc.assert(
      fc.property(value, (it) => {
        const bytes = encodeValue(it);
        assert.equal(fieldValueProblem(bytes), undefined);
        assert.deepEqual(decodeValue(bytes), it);
        firstRelease.decode(bytes);
      }),
      { numRuns: 100 },
    );
  });

  it("follows JSON's rules for undefined fields and items, toJSON and classes", () => {
    class Cart {
      items = ['book'];
      #secret = 1;
      total(): number {
        return this.#secret;
      }
    }
    const value = {
      user: 'ann',
      theme: undefined,
      list: Object.assign([undefined], { 2: 1 }),
      url: new URL('http://a.example/'),
      cart: new Cart(),
    };
    assert.deepEqual(decodeValue(encodeValue(value)), JSON.parse(JSON.stringify(value)));
    assert.deepEqual(Object.keys(decodeValue(encodeValue(value)) as object), ['user', 'list', 'url', 'cart']);
  });

  it('of another realm, as in tests with Jest, is the same', () => {
    const value: unknown = runInContext(
      '({ when: new Date(5), list: [1, { a: null }], bytes: new Uint8Array([1, 2]) })',
      createContext(),
    );
    assert.deepEqual(decodeValue(encodeValue(value)), {
      when: new Date(5),
      list: [1, { a: null }],
      bytes: Buffer.of(1, 2),
    });
  });

  it('that would come back as something else is refused with the name of its field', () => {
    const at = (when: unknown) => ({ cart: { items: [1, 2, 3, { when }] } });
    const circle: Record<string, unknown> = {};
    circle.self = [circle];
    const getter = {
      get name(): string {
        throw new Error('no name yet');
      },
    };
    for (const [value, what] of [
      [new Map([['a', 1]]), 'a Map'],
      [new Set([1]), 'a Set'],
      [new Float64Array(2), 'a Float64Array'],
      [new DataView(new ArrayBuffer(8)), 'a DataView'],
      [/a/g, 'a RegExp'],
      [Object.assign(new Error('x'), { code: 'E' }), 'a Error'],
      [Object(5), 'a Number'],
      [new Headers({ a: 'b' }), 'a Headers'],
      [Promise.resolve(), 'a Promise'],
      [() => {}, 'a function'],
      [Symbol('s'), 'a symbol'],
      [2n ** 64n, 'a bigint of more than 64 bits'],
      [new Date(Number.NaN), 'an invalid date'],
    ] as const) {
      refuses(at(value), `cannot be stored: cart.items[3].when is ${what}`.replaceAll(/[.[\]]/g, '\\$&'));
    }
    refuses(getter, /name is an object that cannot be read \(no name yet\)/);
    refuses({ 'first name': [() => {}] }, /: \["first name"\]\[0\] is a function/);
    refuses(new Set(), /it is a Set/);
    refuses(undefined, /it is undefined/);
    refuses(circle, /self\[0\]\.self\[0\].*….*nested deeper than 1000 levels, or circular/);
    assert.throws(() => encodeValue([new Set()], 'cart'), /: cart\[0\] is a Set/);
  });

  it('never reaches a prototype', () => {
    const value = decodeValue(encodeValue(JSON.parse('{"__proto__":{"polluted":true}}'))) as object;
    assert.equal(Object.getPrototypeOf(value), Object.prototype);
    assert.equal('polluted' in value, false);
    assert.deepEqual(Object.keys(value), ['__proto__']);
  });

  it('is refused if its type would run code, or its bytes are not a value', () => {
    // Extension 0x65 of msgpackr calls a global function by name; 0x72 defines records.
    for (const bytes of [
      [0xd4, 0x72, 0x40, 0x91, 0xa1, 0x61],
      [0xd4, 0x65, 0x92, 0xa4, 0x65, 0x76, 0x61, 0x6c, 0xa1, 0x31],
      [0xc7, 4, 1, 0, 0, 0, 0],
      [0xc1],
      [],
      [0x81, 0xa1],
      [1, 2],
    ]) {
      assert.throws(() => decodeValue(Uint8Array.from(bytes)), isValidation, String(bytes));
      assert.deepEqual(decodeStored(Uint8Array.from(bytes)), Uint8Array.from(bytes));
    }
  });

  it('copies bytes into their own buffer, so that no neighboring data is exposed', () => {
    const frame = Buffer.concat([encodeValue(Uint8Array.of(1, 2)), Buffer.of(0xc1, 7)]);
    for (const [from, to] of [
      [0, 4],
      [4, 6],
    ]) {
      const bytes = decodeStored(frame.subarray(from, to)) as Uint8Array;
      assert.deepEqual([bytes.length, bytes.buffer.byteLength], [2, 2]);
    }
  });

  it('decodes arbitrary bytes to a value or VALIDATION', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        try {
          decodeValue(bytes);
        } catch (error) {
          assert.ok(isValidation(error), String(error));
        }
      }),
      { numRuns: 2_000 },
    );
  });

  it('may hold maps, our own arrays may not', () => {
    assert.throws(() => decodeArray(Uint8Array.from([0x91, 0x80]), 'it'), isValidation);
    assert.throws(() => decodeArray(Uint8Array.from([0x91, 0xde, 0, 0]), 'it'), isValidation);
    assert.throws(() => decodeArray(Uint8Array.from([0x91, 0xd6, 0xff, 0, 0, 0, 0]), 'it'), isValidation);
  });
});

describe('unusual session data', () => {
  it('a Float64Array is refused, because it would expose process memory', () => {
    for (const Kind of [Float64Array, Uint16Array, BigInt64Array, Int8Array, Uint8ClampedArray]) {
      refuses({ v: new Kind(100) }, `v is a ${Kind.name}`);
    }
    refuses({ v: new DataView(new ArrayBuffer(100)) }, /v is a DataView/);
    const bytes = new Uint8Array([1, 2, 3, 4]);
    assert.deepEqual(decodeValue(encodeValue([bytes.buffer, bytes.subarray(1, 3)])), [
      Buffer.from(bytes),
      Buffer.of(2, 3),
    ]);
  });

  it('a field that is undefined is left out, and does not keep the others from being stored', () => {
    assert.deepEqual(decodeValue(encodeValue({ user: 'ann', theme: undefined })), { user: 'ann' });
  });

  it('a map with dates as keys, which clients have stored, can be read', () => {
    const map = new Map([[new Date(0), { a: 1 }]]);
    assert.deepEqual(decodeValue(firstRelease.encode({ map })), { map });
    assert.deepEqual(
      decodeValue(
        firstRelease.encode(
          new Map<unknown, number>([
            [1, 2],
            ['a', 3],
          ]),
        ),
      ),
      { 1: 2, a: 3 },
    );
  });

  it('half an emoji comes back, as text or in a key, however long the text is', () => {
    const half = '🎉'.slice(0, 1);
    for (const length of [0, 10, 100, 10_000]) {
      const text = `${'x'.repeat(length)}${half}`;
      for (const value of [text, { form: [text] }, { [text]: 1 }, `${text}\ufffd\u{10d83c}${half}`]) {
        assert.deepEqual(decodeValue(encodeValue(value)), value, `${length}`);
      }
    }
    // Clients of before show what every program shows for it.
    assert.match(firstRelease.decode(encodeValue(`a${half}`)) as string, /^a\ufffd/);
  });

  it('a key __proto__ and lists nested over 128 deep come back, as from JSON', () => {
    const body: unknown = JSON.parse('{"a":[{"__proto__":1,"__proto_":2}]}');
    assert.deepEqual(JSON.stringify(decodeValue(encodeValue(body))), JSON.stringify(body));
    for (const levels of [125, 126, 127, 128, 129, 252, 253, 254, 1_000]) {
      const value = nested(levels, ['🎉'.slice(1), new Date(0)].slice(0, levels === 1_000 ? 0 : 2));
      const bytes = encodeValue(levels === 1_000 ? nested(levels) : value);
      assert.equal(fieldValueProblem(bytes), undefined, `${levels}`);
      assert.deepEqual(decodeValue(bytes), levels === 1_000 ? nested(levels) : value);
    }
  });

  it('an object with 65,536 fields comes back', () => {
    const value = Object.fromEntries(Array.from({ length: 65_536 }, (_, i) => [`f${i}`, 1]));
    assert.equal(JSON.stringify(decodeValue(encodeValue(value))), JSON.stringify(value));
  });
});
