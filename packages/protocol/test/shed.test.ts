// Tier: short
import assert from 'node:assert/strict';
import { decodeArray, decodeFailure, encodeArray, encodeFailure, isShed, notExecuted } from '../src/index.ts';

describe('the failure of a shed request', () => {
  it('has the field, and the prefix by which 0.3.0 recognizes it', () => {
    const sent = encodeFailure(notExecuted('overload'));
    assert.deepEqual(decodeArray(sent, 'the failure'), ['OVERLOADED', 'not executed: overload', true]);
    assert.deepEqual(decodeFailure(sent), notExecuted('overload'));
  });

  it('is recognized by the field, whatever its text', () => {
    assert.ok(isShed(decodeFailure(encodeArray(['OVERLOADED', 'busy', true]))));
  });

  it('gets the field if 0.3.0 sent it', () => {
    assert.deepEqual(decodeFailure(encodeArray(['OVERLOADED', 'not executed: overload'])), notExecuted('overload'));
  });

  it('differs from that of a full queue, whose stored encoding stays the same', () => {
    const full = { code: 'OVERLOADED', problem: 'full' } as const;
    assert.deepEqual(decodeArray(encodeFailure(full), 'the failure'), ['OVERLOADED', 'full']);
    assert.deepEqual([decodeFailure(encodeFailure(full)), isShed(full)], [full, false]);
  });
});
