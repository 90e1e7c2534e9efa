// Tier: short
import assert from 'node:assert/strict';
import { toJson } from '../src/documents.ts';

describe('session data as JSON', () => {
  it('spells infinite numbers like the scores of a sorted set', () => {
    const pairs = [
      ['low', Number.NEGATIVE_INFINITY],
      ['middle', 1.5],
      ['high', Number.POSITIVE_INFINITY],
    ];
    assert.equal(JSON.stringify(toJson(pairs)), '[["low","-inf"],["middle",1.5],["high","inf"]]');
  });
});
