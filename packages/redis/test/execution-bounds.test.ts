import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import { withThresholds } from '@holdfast/base';
import { localPrincipal, type Requester } from '@holdfast/frontend';
import { limits, type QueryView, StallNoticeNeeded, type StateView } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import type { Call } from '../src/commands/call.ts';
import { encodeOutput } from '../src/execution/codec.ts';
import { WorkTimeExceeded } from '../src/execution/interruptions.ts';
import { executeRun } from '../src/execution/run.ts';
import type { Unit } from '../src/execution/unit.ts';
import { WRITTEN_KEYS_MAX } from '../src/protocol/limits.ts';
import { EncodedReply, MapReply, type Reply } from '../src/protocol/reply.ts';
import { testDispatcher } from './test-dispatcher.ts';

const large = Buffer.alloc(limits.valueBytesMax, 0xff);

describe('a run of Redis commands on the leader', () => {
  let nowMs = 0;
  const caller = { service: testService(), principal: localPrincipal('test') };
  const context = {
    clock: Object.assign(new ManualClock(), { monotonicMs: () => nowMs }),
    view: { nowMs: 0, leader: { requestStall: () => true } } as StateView,
    environment: { random: () => 0, subscriberCount: () => 0, info: () => '' },
  };

  /** One command for each duration. Several form a transaction. */
  function unit(reply: Reply, durationsMs = [0]): Unit {
    const calls = durationsMs.map((durationMs) => {
      const run: Call['run'] = () => {
        nowMs += durationMs;
        return reply;
      };
      return {
        run,
        args: [large] as readonly Buffer[],
        isRead: false,
        keys: [],
        command: { name: 'set' },
        requester: caller,
      } as unknown as Call;
    });
    return { calls, watched: calls.length > 1 ? [] : undefined, version: 2 };
  }

  function repliesOf(...units: Unit[]): Reply[] {
    return executeRun(units, context, (outcomes) => outcomes.map(({ reply }) => reply)) as Reply[];
  }

  it('repeats a read that took too long on the receiving node', async () => {
    const run = (): Reply => {
      throw new WorkTimeExceeded('ERR');
    };
    const call = {
      run,
      isRead: true,
      args: [],
      keys: [],
      database: 0,
      command: { name: 'smembers' },
      requester: caller,
    } as unknown as Call;
    const units = [{ calls: [call], watched: undefined, version: 2 as const }];
    const fromLeader = { outcome: 'applied', output: encodeOutput([{ reply: 7 }], units) };
    const request = async (sent: Parameters<Requester['request']>[0]): Promise<object> =>
      sent.type === 'view' ? sent.read({ nowMs: 0 } as QueryView) : fromLeader;
    const requester = { ...caller, request } as unknown as Requester;
    const outcomes = await new Promise((done) =>
      testDispatcher(setImmediate, context.environment).submit({ requester, units, sizeBytes: 0, done }),
    );
    const reply = new EncodedReply(Buffer.from(':7\r\n'));
    assert.deepEqual(outcomes, [{ reply, publications: [], reads: undefined }]);
  });

  it('ends after a large reply of any shape', () => {
    for (const reply of [large, [large], [new MapReply(['field', large])]]) {
      assert.equal(repliesOf(unit(reply), unit(reply), unit(reply)).length, 1);
    }
  });

  it('aborts a transaction as soon as its replies cannot be logged', () => {
    nowMs = 0;
    const [reply] = repliesOf(unit(large, new Array(100).fill(1)));
    assert.ok(reply instanceof Error);
    assert.equal(nowMs, 3);
  });

  it('gives a bulk transaction more time', () => {
    assert.deepEqual(repliesOf(unit(1, new Array(10_000).fill(0.1))), [new Array(10_000).fill(1)]);
    assert.match(String(repliesOf(unit(1, new Array(10_000).fill(1)))), /ran longer than 1500 ms/);
  });

  it('aborts a slow transaction before the election timeout, but not after one pause of the process', () => {
    nowMs = 0;
    assert.match(String(repliesOf(unit(1, new Array(100).fill(10)))), /ran longer than 400 ms/);
    assert.ok(nowMs < 500);
    assert.deepEqual(repliesOf(unit(1, [1, 5_000, 1])), [[1, 1, 1]]);
  });

  it('gives a transaction more time on a busy host', () => {
    const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs, cpuMs: () => nowMs / 10 });
    const run = (count: number) =>
      executeRun([unit(1, new Array(count).fill(10))], { ...context, clock }, ([outcome]) => outcome?.reply);
    assert.deepEqual(run(100), new Array(100).fill(1));
    assert.match(String(run(200)), /ran longer than 1500 ms/);
  });

  it('lets a local transaction run for 2 s only after a stall notice', () => {
    const run = (isStallAnnounced: boolean, count: number) => {
      const view = { nowMs: 0, isStallAnnounced } as StateView;
      return executeRun([unit(1, new Array(count).fill(10))], { ...context, view }, ([outcome]) => outcome?.reply);
    };
    assert.deepEqual(run(false, 9), new Array(9).fill(1));
    assert.throws(() => run(false, 20), StallNoticeNeeded);
    assert.deepEqual(run(true, 190), new Array(190).fill(1));
    assert.match(String(run(true, 210)), /ran longer than 2000 ms/);
  });
});

describe('the limits of Redis execution', () => {
  const server = useRedisNode({ tickMs: 500 });
  const redis = server.connect();

  it('do not refuse a large read because a write follows it in the pipeline', async () => {
    await redis.set('page', large.subarray(0, 1_000_000));
    const [read, write] = (await redis.pipeline().mgetBuffer(new Array(22).fill('page')).incr('n').exec()) ?? [];
    assert.ifError(read?.[0]);
    assert.equal(Buffer.concat(read?.[1] as Buffer[]).length, 22_000_000);
    assert.deepEqual(write, [null, 1]);
  });

  it('refuse an atomic write of too many keys, but run MSET and DEL in steps', async () => {
    const keys = Array.from({ length: WRITTEN_KEYS_MAX + 1 }, (_, i) => `k${i}`);
    const pairs = keys.flatMap((key) => [key, 'v']);
    await assert.rejects(redis.msetnx(pairs), /limited to 25000 keys/);
    await assert.rejects(redis.multi().mset(pairs.slice(0, 2)).mset(pairs.slice(2)).exec(), /limited to 25000 keys/);
    await assert.rejects(redis.mset([...pairs, 'long', Buffer.alloc(large.length + 1)]), /exceeds maximum/);
    await assert.rejects(redis.mset([...pairs, 'odd']), /^ReplyError: ERR/);
    assert.equal(await redis.exists('k0'), 0);
    assert.equal(await redis.mset([...pairs, 'k0', 'last']), 'OK');
    assert.equal(await redis.get('k0'), 'last');
    assert.equal(await redis.del(keys), keys.length);
  });

  it('fail the EXEC of phpredis without leaving it waiting', async function () {
    if (spawnSync('php', ['-r', 'new Redis();']).status !== 0) skip(this, 'php-cli or php-redis is not installed');
    const program = `$redis = new Redis(); $redis->connect('${server.host}', ${server.port}, 5, null, 0, 5);
      $result = $redis->multi()->set('a', 1)->set('b', 1)->set('c', 1)->exec();
      $piped = $redis->pipeline()->multi()->set('a', 1)->set('b', 1)->set('c', 1)->exec()->exec();
      echo json_encode([$result, array_filter($piped[0]), $redis->exists('a')]);`;
    const { stdout } = await withThresholds({ 'redis.writtenKeys': 2 }, () =>
      promisify(execFile)('php', ['-r', program]),
    );
    assert.deepEqual(JSON.parse(stdout), [[false, false, false], [], 0]);
  });

  it('let a script list keys by a random pattern', async () => {
    const script = "local key = 'r' .. math.random() redis.call('set', key, 1) return #redis.call('keys', key .. '*')";
    assert.equal(await redis.eval(script, 0), 1);
  });

  it('end a script whose pattern differs in each execution, so that other writes resume', async () => {
    const script =
      "return redis.call('keys', os.clock() .. ' ' .. os.clock() .. ' ' .. os.clock() .. ' ' .. os.clock())";
    // Two executions can read the same times by chance.
    await redis.eval(script, 0).catch((error) => assert.match(error.message, /may list/));
    assert.equal(await redis.set('after', 1), 'OK');
  });
});
