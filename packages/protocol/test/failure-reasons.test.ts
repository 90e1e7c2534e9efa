// Tier: short
import assert from 'node:assert/strict';
import { decodeArray, decodeFailure, encodeArray, encodeFailure, type Failure, reasonOf } from '../src/index.ts';

describe('the reason of a failure', () => {
  it('follows the other fields, and does not depend on the text', () => {
    const failure: Failure = { code: 'VALIDATION', problem: 'gone', hint: 'again', reason: 'backup-not-open' };
    const sent = encodeFailure(failure);
    assert.deepEqual(decodeArray(sent, 'the failure'), ['VALIDATION', 'gone', 'again', 'backup-not-open']);
    assert.deepEqual(decodeFailure(sent), failure);
    assert.equal(reasonOf(failure), 'backup-not-open');
  });

  it('follows the mark of a shed request', () => {
    const failure: Failure = { code: 'OVERLOADED', problem: 'busy', isShed: true, reason: 'large-write' };
    const sent = encodeFailure(failure);
    assert.deepEqual(decodeArray(sent, 'the failure'), ['OVERLOADED', 'busy', true, 'large-write']);
    assert.deepEqual(decodeFailure(sent), failure);
  });

  it('is left out if only a later release knows it', () => {
    assert.deepEqual(decodeFailure(encodeArray(['NOT_SUPPORTED', 'no', 'new'])), {
      code: 'NOT_SUPPORTED',
      problem: 'no',
    });
  });
});
