// Tier: short
import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Transaction } from '../src/connection/transaction.ts';
import { ReplyError } from '../src/protocol/reply.ts';

describe('a command that runs after its transaction has committed', () => {
  it('never replies LOADING, for which redis-py would repeat the transaction', async () => {
    const transaction = new Transaction(0);
    transaction.add(() => Promise.reject(new ReplyError('LOADING no node answered')), 0);
    const replies = await transaction.finish([], new ManualClock());
    assert.equal(String(replies), 'ReplyError: ERR no node answered; nothing was written by this command');
  });
});
