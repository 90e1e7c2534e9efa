// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { matches } from '../../redis/src/commands/glob.ts';
import { idOf } from '../../redis/src/values/ids.ts';
import { KeyPattern, PATTERN_BYTES_MAX, PATTERN_ELEMENTS_MAX } from '../src/index.ts';

const textOf = (...pieces: string[]) =>
  fc.array(fc.constantFrom(...pieces), { maxLength: 4 }).map((all) => all.join(''));

describe('the pattern of a policy', () => {
  it('overlaps another exactly if some key matches both', () => {
    const part = fc.array(fc.constantFrom('a', 'b', '?'), { maxLength: 2 }).map((all) => all.join(''));
    const pattern = fc.tuple(part, fc.constantFrom('*', 'a'), part).map((parts) => new KeyPattern(parts.join(''), 0));
    const keys = [''];
    for (const key of keys) if (key.length < 5) keys.push(`${key}a`, `${key}b`);
    const isShared = (one: KeyPattern, other: KeyPattern) => keys.some((key) => one.matches(key) && other.matches(key));
    fc.assert(fc.property(pattern, pattern, (one, other) => one.overlaps(other) === isShared(one, other)));
    assert.ok(!new KeyPattern('*', 0).overlaps(new KeyPattern('*', 1)));
  });

  it('matches the keys that KEYS lists, in its database only', () => {
    const part = textOf('a', 'b', 'é', '?', '[ab]', '[^a]', '[b-a]', '\\*', '\\a', ']', '\uFEFF');
    const pattern = fc
      .tuple(part, fc.constantFrom('', '*', '**'), part, fc.constantFrom('', '', '\\', '[', '[a*'))
      .map((parts) => parts.join(''));
    const key = textOf('a', 'b', '\xc3\xa9', '\xff', '*', '\\', '\x10', '\x11', '\xef\xbb\xbf').map((text) =>
      Buffer.from(text, 'latin1'),
    );
    const db = fc.constantFrom(0, 1, 10);
    let matched = 0;
    const check = (text: string, policyDb: number, keys: [Buffer, number][]) => {
      const compiled = new KeyPattern(text, policyDb);
      for (const [bytes, keyDb] of keys) {
        const expected = policyDb === keyDb && matches(Buffer.from(text), bytes);
        assert.equal(compiled.matches(idOf(keyDb, bytes)), expected, `${text} on ${bytes.toString('hex')}`);
        matched += Number(expected);
      }
    };
    const keys = fc.array(fc.tuple(key, db), { minLength: 40, maxLength: 40 });
    fc.assert(fc.property(pattern.filter(Boolean), db, keys, check), { numRuns: 1_500, seed: 1 });
    assert.ok(matched > 200, `only ${matched} keys matched`);
  });

  it('compares the end of a long binary key', () => {
    const key = Buffer.concat([Buffer.alloc(2_000, 0xff), Buffer.from(':s')]);
    assert.ok(new KeyPattern('?*:s', 3).matches(idOf(3, key)));
    assert.ok(!new KeyPattern('?*:t', 3).matches(idOf(3, key)));
  });

  it('knows the text with which its keys begin', () => {
    const prefixes = ['sess:*', 'a\\*b?c', '*:s', 'x[ab]', 'whole'].map((text) => new KeyPattern(text, 0).prefix);
    assert.deepEqual(prefixes, ['sess:', 'a*b', '', 'x', 'whole']);
  });

  it('is refused if a match could take more than one step for each of a few elements', () => {
    assert.throws(() => new KeyPattern('a*b*', 0), /more than one \*/);
    assert.throws(() => new KeyPattern('?'.repeat(PATTERN_ELEMENTS_MAX + 1), 0), /more than 256 bytes/);
    assert.throws(() => new KeyPattern('[a]'.repeat(PATTERN_BYTES_MAX), 0), { code: 'TOO_LARGE' });
    assert.throws(() => new KeyPattern('', 0), /empty/);
    assert.throws(() => new KeyPattern('a\u001b[2J*', 0), /control character/);
  });
});
