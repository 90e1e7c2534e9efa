// Tier: short
import assert from 'node:assert/strict';
import { legacyLimits } from '@holdfast/protocol';
import { headOf, idOf, isHashed } from '../src/long-keys.ts';

describe('long keys', () => {
  const long = 'k'.repeat(legacyLimits.idBytesMax + 1);

  it('get a distinct, stable ID that is short enough and starts like the key', () => {
    const names = [long, `${long}a`, `${'ä'.repeat(300)}`, `a${'€'.repeat(300)}`, `${'🎉'.repeat(200)}`, idOf(long)];
    const ids = names.map(idOf);
    assert.equal(new Set(ids).size, names.length);
    for (const [i, id] of ids.entries()) {
      assert.ok(Buffer.byteLength(id) <= legacyLimits.idBytesMax && isHashed(id), id);
      assert.ok(id.startsWith(headOf(names[i]!)) && names[i]!.startsWith(headOf(names[i]!)));
      assert.equal(idOf(names[i]!), id);
    }
    // What is stored today must be found tomorrow.
    assert.equal(idOf(long), `${'k'.repeat(452)}#holdfast-sha256=BfhaP8dnBpMlG45mmYH2zv36TVxqToj4X6WdUslUh_M`);
  });

  it('are only those that cannot be an ID', () => {
    for (const name of ['a', 'k'.repeat(legacyLimits.idBytesMax), 'ä'.repeat(256), 'a#holdfast-sha256=b']) {
      assert.equal(idOf(name), name);
    }
  });

  it('with an unpaired surrogate get a distinct ID too', () => {
    const [half, other] = ['🎉'.slice(0, 1), '🎊🎉'.slice(3)].map((text) => idOf(`cache:${text}`));
    assert.notEqual(half, other);
    assert.ok(half?.startsWith('cache:') && !/\p{Surrogate}/u.test(half));
  });
});
