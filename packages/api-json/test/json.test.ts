// Tier: short
import assert from 'node:assert/strict';
import { encodeValue } from '@holdfast/protocol';
import fc from 'fast-check';
import { findLostNumber } from '../src/json-numbers.ts';
import { findJsonProblem } from '../src/json-problem.ts';
import { readJson } from '../src/read-json.ts';

describe('JSON problems', () => {
  for (const [text, offset] of [
    ['', 0],
    ['{', 1],
    ['{"a":1', 6],
    ['{a:1}', 1],
    ["{'a':1}", 1],
    ['[1,]', 3],
    ['[1 2]', 3],
    ['{"a" 1}', 5],
    ['"open', 5],
    ['"a\\x"', 2],
    ['"tab\there"', 4],
    ['01', 1],
    ['hello', 0],
    ['{"a":1} x', 8],
    ['[1}', 2],
    ['nul', 0],
  ] as const) {
    it(`of ${JSON.stringify(text)} begin at ${offset}`, () => {
      assert.equal(findJsonProblem(text)?.offset, offset);
    });
  }

  it('are found exactly where JSON.parse refuses', () => {
    const broken = fc.tuple(
      fc.json(),
      fc.nat(),
      fc.constantFrom('', ',', '"', '}', ']', ':', 'x', '\\', ' ', '\n', '1'),
    );
    fc.assert(
      fc.property(broken, ([json, at, insert]) => {
        const cut = at % (json.length + 1);
        const text = json.slice(0, cut) + insert + json.slice(cut + (insert === '' ? 1 : 0));
        const accepts = (() => {
          try {
            JSON.parse(text);
            return true;
          } catch {
            return false;
          }
        })();
        assert.equal(findJsonProblem(text) === undefined, accepts, text);
      }),
      { numRuns: 500 },
    );
  });

  it('are found in a long text without running out of stack', () => {
    assert.equal(findJsonProblem(`"${'x\\n'.repeat(500_000)}`)?.offset, 1_500_001);
    assert.equal(findJsonProblem('['.repeat(1_000_000))?.offset, 1_000_000);
  });
});

describe('numbers in JSON', () => {
  for (const [text, literal, path] of [
    ['1e400', '1e400', '$'],
    ['-1e400', '-1e400', '$'],
    ['[0,{"a":[1,1e-400]}]', '1e-400', '$[1].a[1]'],
    ['9007199254740993', '9007199254740993', '$'],
    ['{"id": -9007199254740993}', '-9007199254740993', '$.id'],
    ['{"a":{"b":1},"odd name":[[],12345678901234567890]}', '12345678901234567890', '$["odd name"][1]'],
    ['{"x":"1e400, \\\\\\" 9007199254740993","y":9007199254740993.0}', '9007199254740993.0', '$.y'],
    ['[[1],[2,3],{"a":"b"},900719925474099.3e1]', '900719925474099.3e1', '$[3]'],
    [`0.${'0'.repeat(400)}1`, `0.${'0'.repeat(400)}1`, '$'],
  ] as const) {
    it(`are detected if they would lose precision: ${text.slice(0, 60)}`, () => {
      const lost = findLostNumber(text);
      assert.deepEqual([lost?.literal, lost?.path], [literal, path]);
      assert.equal(lost?.stored, Number(literal));
    });
  }

  for (const text of [
    '9007199254740992',
    '9007199254740994',
    '-12345678901234567000',
    '1e23',
    '100000000000000000000000',
    '1.7976931348623157e308',
    '5e-324',
    '0.1',
    '3.14159265358979323846',
    '0e999',
    '-0.0',
    '1E2',
    '"9007199254740993"',
    '{"1e400":"1e400"}',
  ]) {
    it(`may be ${text}`, () => assert.equal(findLostNumber(text), undefined));
  }

  it('of JSON.stringify always survive', () => {
    fc.assert(fc.property(fc.json(), (json) => findLostNumber(json) === undefined));
    fc.assert(fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (x) => !findLostNumber(`[${x}]`)));
  });

  it('are scanned once, however long the text', () => {
    // Looked at more than once, a text as long as these would take minutes: the test would not end in time.
    assert.equal(
      findLostNumber(`[1e0,${'0,'.repeat(500_000)}"${'\\\\'.repeat(500_000)}",1${'0'.repeat(300)}]`),
      undefined,
    );
    assert.equal(findLostNumber(`1${'0'.repeat(1_000_000)}1`)?.stored, Number.POSITIVE_INFINITY);
  });
});

describe('JSON that is longer than its stored form', () => {
  const read = (text: string) => readJson(Buffer.from(text), 'the data', '', 1_000);

  it('is read up to the limit, however it is written', () => {
    assert.equal(read(`${' '.repeat(9_000)}1`), 1);
    assert.equal(read(`"${'\\u0416'.repeat(300)}"`), 'Ж'.repeat(300));
    assert.equal((read(`[${'100000,'.repeat(200)}1]`) as number[]).length, 201);
  });

  it('is refused beyond it before it is parsed', () => {
    for (const text of [`[${'0,'.repeat(1_000)}0]`, `"${'x'.repeat(1_001)}"`, `{${'"ab":[],'.repeat(300)}`]) {
      assert.throws(() => read(text), { code: 'TOO_LARGE', message: /^the data is 1\d{3} bytes; the limit is 1000$/ });
    }
  });

  it('never takes less than was counted', () => {
    fc.assert(
      fc.property(fc.json(), (json) => {
        const stored = encodeValue(JSON.parse(json)).length;
        assert.doesNotThrow(() => readJson(Buffer.from(json.padStart(stored + 1)), 'it', '', stored));
      }),
    );
  });
});
