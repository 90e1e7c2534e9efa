// Tier: short
import assert from 'node:assert/strict';
import { decodeArray, decodeFailure, encodeArray, encodeFailure, isShed, notExecuted } from '../src/index.ts';

describe('the failure of a shed request', () => {
  it('has a field that marks it', () => {
    const sent = encodeFailure(notExecuted('overload'));
    assert.deepEqual(decodeArray(sent, 'the failure'), ['OVERLOADED', 'not executed: overload', true]);
    assert.deepEqual(decodeFailure(sent), notExecuted('overload'));
  });

  it('is recognized by the field, whatever its text', () => {
    assert.ok(isShed(decodeFailure(encodeArray(['OVERLOADED', 'busy', true]))));
  });

  it('differs from that of a full queue, whose stored encoding stays the same', () => {
    const full = { code: 'OVERLOADED', problem: 'full' } as const;
    assert.deepEqual(decodeArray(encodeFailure(full), 'the failure'), ['OVERLOADED', 'full']);
    assert.deepEqual([decodeFailure(encodeFailure(full)), isShed(full)], [full, false]);
  });
});
