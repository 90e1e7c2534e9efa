// Tier: short
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Clock } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import { type CollectionKind, encodeStreamRow, limits, type StateView, type StreamRow } from '@holdfast/protocol';
import { testService } from '../../../test-kit/src/test-service.ts';
import { newCollection } from '../../sessions/src/index.ts';
import { decodeOutput, encodeInput, encodeOutput, resultBytesOf } from '../src/execution/codec.ts';
import { Keyspace } from '../src/execution/keyspace.ts';
import { redisExecutor } from '../src/execution/leader.ts';
import { decodeArguments, encodeArguments } from '../src/lua/abi.ts';
import { encodeValue } from '../src/values/value.ts';
import { environment, unitsOf } from './test-units.ts';

/** Time stands still, and only timers without a delay fire. */
const clock: Clock = {
  monotonicMs: () => 0,
  wallMs: () => 0,
  after(delayMs, run) {
    if (delayMs === 0) setImmediate(run);
    return { cancel() {} };
  },
};
const { meter, resources } = testService();
const service = { clock, state: {}, meter, resources, totalWaitMs: (defaultMs: number) => defaultMs };
const principal = { name: '', role: 'root', address: '' };

const stub = { service, principal } as unknown as Requester;

describe('the Redis executor', () => {
  async function execute(
    lines: readonly string[],
    leader: object,
    read: (id: string) => object | null = () => null,
  ): Promise<[replies: string[], operations: number]> {
    const requester = stub;
    const view = {
      nowMs: 0,
      wallOffsetMs: 0,
      read,
      newCollection: (kind: CollectionKind) => newCollection(kind, 4_096),
      leader: { requestStall: () => true, ...leader },
    } as unknown as StateView;
    const input = encodeInput(requester.principal, unitsOf(requester, lines));
    const { output, operations } = (await redisExecutor(requester.service, environment)(input, view)) ?? assert.fail();
    return [
      decodeOutput(output).map(({ reply }) => (reply instanceof Error ? reply.message : 'OK')),
      operations.length,
    ];
  }

  describe('with values of 5 MiB', () => {
    const data = encodeValue(Buffer.alloc(5 * 1_048_576));
    async function run(lines: string[], resultBytes: number, backlogBytes: number) {
      const read = mock.fn((id: string, withData: boolean) =>
        id.startsWith('large')
          ? { data: withData ? data : undefined, metadata: { sizeBytes: data.length, expiresAt: null } }
          : null,
      );
      const requestStall = mock.fn(() => true);
      const view = {
        nowMs: 0,
        read,
        leader: { requestStall, backlogBytes: () => backlogBytes },
      } as unknown as StateView;
      const input = encodeInput(
        stub.principal,
        unitsOf(stub, lines).map((unit) => ({ ...unit, resultBytes })),
      );
      const { output } = (await redisExecutor(stub.service, environment)(input, view)) ?? assert.fail();
      const replies = decodeOutput(output).map(({ reply }) => reply);
      return { output, replies, reads: read.mock.callCount(), stalls: requestStall.mock.callCount() };
    }

    it('defers a request at its first value while the log is busy, and executes it once it is admitted', async () => {
      for (const line of [
        'BITOP OR a large1 large2',
        "EVAL for i=1,2 do redis.pcall('bitop','not','a','large'..i) end",
      ]) {
        const { output, replies, reads } = await run([line], 0, data.length);
        assert.deepEqual([replies, resultBytesOf(output), reads], [[], data.length, 1], line);
        assert.equal((await run([line], data.length, data.length)).replies.length, 1, line);
      }
    });

    it('defers neither their deletion nor the commands before them', async () => {
      assert.deepEqual((await run(['DEL large1', 'INCR a', 'APPEND large2 x'], 0, data.length)).replies.length, 2);
    });

    it('warns its followers before it rewrites one', async () => {
      assert.ok((await run(['APPEND large x'], 0, 0)).stalls > 0);
      assert.equal((await run(['DEL large', 'APPEND a x'], 0, 0)).stalls, 0);
    });
  });

  it('logs a write to a missing key as its deletion after a salvage, and no read', async () => {
    const writes = [
      'DEL a',
      'HDEL b f',
      'PEXPIRE c 1',
      'SET d 1 XX',
      'SUNIONSTORE h i',
      "EVAL return redis.call('UNLINK','e')",
    ];
    const lines = [...writes, 'GET f', 'COPY j k', "EVAL return redis.call('EXISTS','g')"];
    for (const line of lines) {
      assert.deepEqual(await execute([line], { recordsMisses: true }), [['OK'], writes.includes(line) ? 1 : 0], line);
      assert.deepEqual(await execute([line], {}), [['OK'], 0], line);
    }
  });

  it('logs the deletion of a missing key during a restore, although the same run creates that key', async () => {
    for (const lines of [
      ['DEL a', 'SET a 1'],
      ['GETDEL a', 'SET a 1'],
      ['SET a 0', 'DEL a', 'SET a 1'],
    ]) {
      assert.equal((await execute(lines, { recordsMisses: true }))[1], 2, lines.join());
    }
    assert.equal((await execute(['DEL a', 'SET a 1'], {}))[1], 1);
  });

  it('lets small hashes and sets shrink, but not grow, while the cluster is full', async () => {
    const read = (id: string) => {
      const members = ['a', 'b'];
      const hash = new Map(members.map((name) => [name, encodeValue(Buffer.from('1'))]));
      const data = encodeValue(id === 'hash' ? hash : new Set(members));
      return { data, metadata: { sizeBytes: data.length, expiresAt: null } };
    };
    const outcomes = [];
    for (const line of ['HDEL hash a', 'SREM set a', 'HSET hash c 1', 'SADD set c', 'SET hash x']) {
      const [[reply = ''], operations] = await execute([line], { isFull: true }, read);
      outcomes.push(`${reply.split(' ')[0]} ${operations}`);
    }
    assert.deepEqual(outcomes, ['OK 1', 'OK 1', 'OOM 0', 'OOM 0', 'OOM 0']);
  });

  it('lets a stream be consumed, but not extended, while it or the cluster is full', async () => {
    const name = Buffer.from('n');
    const rows: StreamRow[] = [
      { type: 'head', lastId: 2n, maxDeletedId: 0n, entriesAdded: 2n, nextNumber: 2 },
      { type: 'entry', id: 1n, fields: [name, name] },
      { type: 'entry', id: 2n, fields: [name, name] },
      { type: 'group', name, number: 0, lastId: 1n, entriesRead: null },
      { type: 'consumer', group: 0, name, number: 1, seenAt: 0, activeAt: null },
      { type: 'pending', group: 0, id: 1n, consumer: name, deliveredAt: 0, deliveries: 1n },
      { type: 'owned', consumer: 1, id: 1n },
    ];
    let otherBytes = 0;
    const read = () => {
      const collection = newCollection('stream', 4_096);
      collection.members.bytes += otherBytes;
      for (const row of rows) collection.apply({ type: 'put', ...encodeStreamRow(row) });
      return { collection, collectionKind: 'stream', metadata: { sizeBytes: collection.sizeBytes, expiresAt: null } };
    };
    const deliveries = [
      'XREADGROUP GROUP n n STREAMS s 0',
      'XREADGROUP GROUP n new STREAMS s >',
      'XCLAIM s n new 0 0-1',
    ];
    for (const line of ['XTRIM s MAXLEN 0', 'XDEL s 0-1', 'XACK s n 0-1', ...deliveries])
      assert.deepEqual(await execute([line], { isFull: true }, read), [['OK'], 1], line);
    for (const line of ['XADD s * f v', 'XGROUP CREATE s other 0'])
      assert.match(String(await execute([line], { isFull: true }, read)), /^OOM .*,0$/, line);
    otherBytes = limits.collectionBytesMax - 1_048_576;
    assert.match(String(await execute(['XADD s * f v'], {}, read)), /a stream is limited.*,0$/);
    for (const line of deliveries) assert.deepEqual(await execute([line], {}, read), [['OK'], 1], line);
  });

  it('stops a script that builds more values than it could log, before they exhaust the memory', async () => {
    const reads = mock.fn(() => null);
    for (const write of ["'setrange',i,2^23-9,1", "'rpush',i,s", "'hset',i,1,s", "'publish',i,s"]) {
      const script = `local s=('x'):rep(2^10):rep(2^12) for i=1,100 do redis.call(${write}) redis.call('exists',-i) end`;
      reads.mock.resetCalls();
      const [replies] = await execute([`EVAL ${script}`], {}, reads);
      assert.match(replies.join(), /nothing was written/);
      assert.ok(reads.mock.callCount() <= 40, `${write}: ${reads.mock.callCount()}`);
    }
  });

  it('lets a script overwrite or delete large values any number of times', async () => {
    const writes = "redis.call('hset',1,1,s) redis.call('set',2,s) redis.call('rpush',3,s) redis.call('del',3)";
    const script = `local s=('x'):rep(2^10):rep(2^10) for i=1,70 do ${writes} end`;
    assert.deepEqual((await execute([`EVAL ${script}`], {}))[0], ['OK']);
  });

  it('keeps no large buffer alive for a short reply or argument', () => {
    const keyspace = new Keyspace({ nowMs: 0, read: () => null } as unknown as StateView, environment);
    const [, short] = unitsOf(stub, ['SETRANGE a 1000000 x', 'GETRANGE a 0 0']).map(({ calls }) =>
      calls[0]?.run(keyspace),
    );
    const [argument] = decodeArguments(encodeArguments([Buffer.from('x'), Buffer.alloc(1_000_000)]));
    for (const bytes of [short as Buffer, argument as Buffer]) assert.ok(bytes.buffer.byteLength < 100_000);
  });

  it('refuses a pattern that would block the leader', async () => {
    async function* listIds(): AsyncGenerator<string[]> {
      yield new Array(5).fill('a'.repeat(32_000));
    }
    assert.match((await execute([`KEYS *${'a'.repeat(1_000)}b`], { listIds }))[0].join(), /pattern is too expensive/);
    assert.deepEqual((await execute(['KEYS *[a-c]?b*'], { listIds }))[0], ['OK']);
  });

  it('answers with an error if a listing fails, because an exception would drop the requests of other clients', async () => {
    const listIds = (): never => assert.fail('disk');
    const [replies] = await execute(['KEYS *'], { listIds });
    assert.deepEqual(replies, ['ERR internal error: disk']);
  });
});

describe('the messages that a script publishes', () => {
  it('reach the receiving node in order', () => {
    const [plain, sharded] = [false, true].map((isSharded) => ({
      channel: Buffer.from('c'),
      message: Buffer.from(`${isSharded}`),
      database: 0,
      isSharded,
    }));
    assert.ok(plain !== undefined && sharded !== undefined);
    const output = encodeOutput([{ reply: 1 }, { reply: 2, publications: [sharded, plain, sharded] }], []);
    assert.deepEqual(
      decodeOutput(output).map(({ publications }) => publications),
      [[], [sharded, plain, sharded]],
    );
  });
});
