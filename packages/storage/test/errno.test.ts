// Tier: short
import assert from 'node:assert/strict';
import { runInNewContext } from 'node:vm';
import { errnoOf } from '../src/errors.ts';

describe('system error codes', () => {
  it('recognizes a system error in Jest, which has a different Error class', () => {
    const error: unknown = runInNewContext("Object.assign(new Error('no such file'), { code: 'ENOENT' })");
    assert.equal(error instanceof Error, false);
    assert.equal(errnoOf(error), 'ENOENT');
  });
});
