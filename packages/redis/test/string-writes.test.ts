import assert from 'node:assert/strict';
import { type Failure, limits, type RequestIdentity } from '@holdfast/protocol';
import { ok, type Reply } from '../src/protocol/reply.ts';
import { StringWrites } from '../src/work/string-writes.ts';

describe('a SET that goes to the node without a client', () => {
  let sent: RequestIdentity[];
  let replies: (Reply | undefined)[];
  let refusal: Failure | undefined;
  let writes: StringWrites;
  const set = () => writes.write('k', { value: Buffer.from('v'), ttlMs: undefined }, (reply) => replies.push(reply));

  beforeEach(() => {
    [sent, replies, refusal] = [[], [], undefined];
    writes = new StringWrites({
      timeMs: 1_000,
      submitWrite: (identity, _, __, reply, number) => {
        if (refusal === undefined) sent.push(identity);
        else reply.fail(number, refusal);
      },
    });
  });

  it('lets the cluster forget only what is answered, and stays within its window', () => {
    for (let i = 0; i < limits.clientWindow; i += 1) set();
    writes.reply(2);
    set();
    writes.reply(1);
    set();
    assert.deepEqual(replies, [ok, undefined, ok]);
    assert.deepEqual([sent.at(-2)?.lowestUnanswered, sent.at(-1)?.lowestUnanswered], [1, 3]);
  });

  it('is left to a client only when nothing was written', () => {
    for (let i = 0; i < 3; i += 1) set();
    writes.fail(1, { code: 'OUTCOME_UNKNOWN', requestId: 'r' });
    writes.fail(2, { code: 'OVERLOADED', problem: 'full' });
    writes.fail(3, { code: 'NO_QUORUM', problem: 'alone' });
    refusal = { code: 'OVERLOADED', problem: 'full' };
    set();
    assert.match(replies.map(String).join('|'), /outcome unknown.*\|.*outcome unknown.*\|.*LOADING.*\|undefined$/);
  });

  it('goes on under a new id when the cluster has forgotten the old one', () => {
    set();
    writes.fail(1, { code: 'CLIENT_EXPIRED' });
    set();
    assert.deepEqual(replies, [undefined]);
    assert.notDeepEqual(sent[0]?.clientId, sent[1]?.clientId);
  });
});
