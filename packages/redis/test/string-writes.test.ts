import assert from 'node:assert/strict';
import { type Failure, limits, type RequestIdentity } from '@holdfast/protocol';
import { Redis } from 'ioredis';
import { until } from '../../../e2e/src/waiting.ts';
import { ok, type Reply } from '../src/protocol/reply.ts';
import { StringWrites } from '../src/work/string-writes.ts';
import { startRedisNode } from './redis-node.ts';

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
    writes.fail(2, { code: 'INTERNAL', problem: 'no reply' });
    writes.fail(3, { code: 'NO_QUORUM', problem: 'alone' });
    refusal = { code: 'OVERLOADED', problem: 'full' };
    set();
    assert.match(replies.map(String).join('|'), /outcome unknown.*\|.*outcome unknown.*\|.*LOADING.*\|undefined$/);
  });

  it('that found no room is repeated under its number, and no later refusal says that nothing was written', async () => {
    set();
    writes.fail(1, { code: 'OVERLOADED', problem: 'full' });
    await until('it is repeated', async () => sent.length === 2);
    assert.deepEqual([sent[1], replies], [sent[0], []]);
    writes.fail(1, { code: 'NO_QUORUM', problem: 'alone' });
    assert.match(String(replies), /outcome unknown/);
  });

  it('is given up when there is never room', async () => {
    set();
    refusal = { code: 'OVERLOADED', problem: 'full' };
    writes.fail(1, refusal);
    await until('it is answered', async () => replies.length > 0);
    assert.match(String(replies), /outcome unknown/);
  });

  it('waits for room at a leader that has too much uncommitted', async () => {
    await using server = await startRedisNode({ uncommittedBytesMax: 4 * limits.valueBytesMax });
    const redis = new Redis(server.port, server.host);
    const keys = [...'abcde'];
    const pipeline = redis.pipeline();
    // The SETs come while these are written one by one, and then begin in one turn.
    for (let i = 0; i < 50; i += 1) pipeline.mset(keys.flatMap((key) => [key, '']));
    for (const key of keys) pipeline.set(key, Buffer.alloc(limits.valueBytesMax));
    const outcomes = await pipeline.exec().finally(() => redis.disconnect());
    assert.deepEqual(new Set(outcomes?.map(([error, reply]) => error?.message ?? reply)), new Set(['OK']));
  });

  it('goes on under a new id when the cluster has forgotten the old one', () => {
    set();
    writes.fail(1, { code: 'CLIENT_EXPIRED' });
    set();
    assert.deepEqual(replies, [undefined]);
    assert.notDeepEqual(sent[0]?.clientId, sent[1]?.clientId);
  });
});
