import assert from 'node:assert/strict';
import { type CollectionTransaction, findWrongReply } from '../src/redis/collection-history.ts';

const add: CollectionTransaction = { commands: [['SADD', 'a', 'x', 'y']] };
const expire: CollectionTransaction = { commands: [['PEXPIRE', 'a', '5']] };
const sees = (...members: string[]): CollectionTransaction => ({ commands: [['SMEMBERS', 'a']], replies: [members] });

describe('the collection checker', () => {
  it('applies writes whose replies were lost, and ignores the order of a set', () => {
    assert.equal(findWrongReply([add, sees('y', 'x')]), undefined);
    assert.match(findWrongReply([add, sees('x')]) ?? '', /expected \[\["x","y"\]\]/);
  });

  it('lets a key expire only if it has a TTL, and never lets it return', () => {
    assert.equal(findWrongReply([add, expire, sees('x', 'y'), sees()]), undefined);
    assert.ok(findWrongReply([add, sees()]));
    assert.ok(findWrongReply([add, expire, sees(), sees('x', 'y')]));
  });
});
