// Tier: short
import assert from 'node:assert/strict';
import { formatDouble, parseDouble, parseDoubleLeniently } from '../src/protocol/doubles.ts';

describe('a score', () => {
  it('is printed as Redis 7.2 prints it', () => {
    const texts = `0 -0 0.1 -2.5 inf -inf 0.000001 1e-7 1.234e-4 1234.1234567 1.23451234567e+4 1700000000.123456
      4611686018427387904 9223372036854776000 1e+19 1.7976931348623157e+308 5e-324`.split(/\s+/);
    for (const text of texts) assert.equal(formatDouble(parseDouble(Buffer.from(text)) ?? 7), text);
  });

  it('is parsed more strictly than a range bound', () => {
    const cases: readonly [text: string, score?: number | undefined, bound?: number][] = [
      ['-0x1.8p1', -3, -3],
      ['+1.', 1, 1],
      ['', undefined, 0],
      [' 1', undefined, 1],
      ['1e999', undefined, Number.POSITIVE_INFINITY],
      ['1e-999', undefined, 0],
      ['1 '],
      ['nan'],
      ['0b1'],
      ['.'],
    ];
    for (const [text, score, bound] of cases) {
      assert.equal(parseDouble(Buffer.from(text)), score, text);
      assert.equal(parseDoubleLeniently(Buffer.from(text), false), bound, text);
    }
  });
});

describe('a weight of SORT', () => {
  it('ends at its first NUL byte, however long the rest is', () => {
    assert.equal(parseDoubleLeniently(Buffer.from('7\0'.padEnd(32_768, 'k')), true), 7);
    assert.equal(parseDoubleLeniently(Buffer.from('7'.padEnd(32_768, 'k')), true), undefined);
  });
});
