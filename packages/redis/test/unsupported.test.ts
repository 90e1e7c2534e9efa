// Tier: short
import assert from 'node:assert/strict';
import { unknownName } from '../src/commands/unsupported.ts';

describe('the name under which an unknown command is counted', () => {
  it('holds no bytes that a client has chosen freely, because it becomes a label of a metric', () => {
    assert.equal(unknownName([Buffer.from('GEOADD')]), 'geoadd');
    assert.doesNotMatch(unknownName([Buffer.from('a"\n\x1b[31m|ifdeq')]) ?? '', /[^\w|]/);
  });
});
