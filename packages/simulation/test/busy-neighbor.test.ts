// Tier: release
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { withThresholds } from '@holdfast/base';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { RemoteAccess } from '../../redis/src/access/remote-access.ts';
import { lua } from '../../redis/src/lua/engine.ts';
import { TimeSlices } from '../../replica/src/writes/time-slices.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import type { Resp, RespClient } from '../src/redis/resp-client.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

type Send = (client: RespClient) => Promise<unknown>;

const range = (length: number): number[] => Array.from({ length }, (_, at) => at + 1);
const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] ?? assert.fail();

/** Increments a key, which takes `tookMs` of virtual time. */
function script(client: RespClient, tookMs: number, key = 'jobs'): Promise<Resp> {
  return client.send('EVAL', "return redis.call('incr', KEYS[1])", '1', key, String(tookMs));
}

const sessions = {
  GET: async (client) => assert.equal(await client.send('GET', 'absent'), null),
  HGETALL: async (client) => assert.deepEqual(await client.send('HGETALL', 'absent'), []),
  SET: async (client) => assert.equal(await client.send('SET', 'session', 'v'), 'OK'),
  DEL: async (client) => assert.equal(await client.send('DEL', 'absent'), 0),
  'a pipeline of SET and GET': async (client) =>
    assert.deepEqual(await Promise.all([client.send('SET', 'mixed', 'v'), client.send('GET', 'mixed')]), ['OK', 'v']),
} satisfies Record<string, Send>;

describe('sessions beside bulk work, through a proxy', () => {
  let cluster: ScriptedCluster;
  let proxy: ProxyMachine;
  /** The lengths of the periods in which scripts ran back to back. */
  let slicesMs: number[];

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true }).grow(3);
    proxy = new ProxyMachine(cluster.world, 'p', [cluster.followers[0]?.machine.hostAddress ?? assert.fail()]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    for (const _ of range(3)) await cluster.complete(script(connectRedis(proxy), 0, 'other'));
    await cluster.run(1_500);
    slicesMs = [];
    let endMs = 0;
    const run = lua.run.bind(lua);
    mock.method(lua, 'run', (...call: Parameters<typeof run>) => {
      const [reply, tookMs] = [run(...call), Number(call[1][1])];
      slicesMs.push(tookMs + (cluster.nowMs === endMs ? (slicesMs.pop() ?? 0) : 0));
      cluster.world.scheduler.spend(tookMs);
      endMs = cluster.nowMs;
      return reply;
    });
  });

  afterEach(() => mock.reset());

  /** Pipelines scripts, and checks that each runs once and in order. */
  async function pipeline(count: number, tookMs: number, key?: string): Promise<void> {
    const client = connectRedis(proxy);
    assert.deepEqual(await Promise.all(range(count).map(() => script(client, tookMs, key))), range(count));
  }

  /** Repeats a request until `work` has ended. */
  async function beside(work: Promise<unknown>, send: Send): Promise<void> {
    const client = connectRedis(proxy);
    let isOver = false;
    const repeat = async (): Promise<void> => {
      while (!isOver) await Promise.all([send(client), cluster.world.scheduler.sleep(10)]);
    };
    const end = (): void => {
      isOver = true;
    };
    await cluster.complete(Promise.all([work.finally(end), repeat()]));
  }

  for (const [name, send] of Object.entries(sessions)) {
    it(`shortens the slices of a pipeline for ${name}`, async () => {
      await beside(pipeline(300, 1), send);
      assert.ok(median(slicesMs) <= 6, String(slicesMs));
    });

    if (name === 'GET' || name === 'HGETALL') continue;
    for (const delayMs of [0, 10])
      it(`serves ${name} in the pause after a slow script, ${delayMs} ms behind the next one`, () =>
        // The waiting script fills its window of proposals.
        withThresholds({ 'replica.batchesInFlight': 1 }, async () => {
          const [slow, session] = [connectRedis(proxy), connectRedis(proxy)];
          await cluster.complete(script(slow, 60));
          const pausedAtMs = cluster.nowMs;
          const next = script(slow, 60);
          if (delayMs > 0) await cluster.run(delayMs);
          await cluster.complete(send(session));
          assert.deepEqual(slicesMs, [60]);
          assert.equal(await cluster.complete(next), 2);
          assert.ok(cluster.nowMs - pausedAtMs > 140, 'the pause was skipped');
        }));
  }

  it('serves a DEL in the pause that a command on a collection waits out', async () => {
    const [slow, session] = [connectRedis(proxy), connectRedis(proxy)];
    await cluster.complete(script(slow, 60));
    const pausedAtMs = cluster.nowMs;
    const popped = connectRedis(proxy).send('LPOP', 'list');
    await cluster.complete(sessions.DEL(session));
    assert.ok(cluster.nowMs - pausedAtMs < 50);
    assert.equal(await cluster.complete(popped), null);
  });

  it('reads a small hash in the pause after a slow script, and a large one after it', async () => {
    const client = connectRedis(cluster.needLeader().machine);
    await cluster.complete(client.send('HSET', 'small', 'field', 'v'));
    await cluster.complete(client.send('HSET', 'large', ...range(10_000).map(String)));
    await cluster.complete(script(client, 60));
    const pausedAtMs = cluster.nowMs;
    assert.deepEqual(await cluster.complete(client.send('HGETALL', 'small')), ['field', 'v']);
    assert.ok(cluster.nowMs - pausedAtMs < 50);
    await cluster.complete(client.send('HGETALL', 'large'));
    assert.ok(cluster.nowMs - pausedAtMs > 80);
  });

  it('lets slow reads and scripts take turns, and holds no write meanwhile', async () => {
    const [reader, writer] = [connectRedis(cluster.needLeader().machine), connectRedis(proxy)];
    const read = () => reader.send('EVAL_RO', 'return 1', '1', 'key', '60');
    await cluster.complete(read());
    const written = script(writer, 61);
    // The second read arrives just before the pause ends.
    await cluster.run(88);
    await cluster.complete(read());
    assert.deepEqual([slicesMs, await cluster.complete(written)], [[60, 61, 60], 1]);
    const pausedAtMs = cluster.nowMs;
    const rest = Promise.all(range(3).flatMap(() => [read(), script(writer, 61)]));
    await cluster.complete(sessions.SET(connectRedis(proxy)));
    assert.ok(cluster.nowMs - pausedAtMs < 50);
    await cluster.complete(rest);
    assert.deepEqual(slicesMs.slice(3), [61, 60, 61, 60, 61, 60]);
  });

  for (const [command, key, waits] of [
    ['HGETALL', 'small', false],
    ['HGETALL', 'large', true],
    ['SMEMBERS', 'set', true],
  ] as const)
    it(`serves a DEL in a pause, beside a transaction with a write and ${command} ${key}`, async () => {
      const [mixed, session] = [connectRedis(proxy), connectRedis(proxy)];
      await cluster.complete(mixed.send('HSET', 'small', 'field', 'v'));
      await cluster.complete(mixed.send('HSET', 'large', 'field', 'v'.repeat(20_000)));
      await cluster.complete(script(connectRedis(proxy), 60));
      const pausedAtMs = cluster.nowMs;
      for (const words of [['MULTI'], ['INCR', 'visits'], [command, key]]) void mixed.send(...words);
      const executed = mixed.send('EXEC');
      await cluster.complete(sessions.DEL(session));
      assert.ok(cluster.nowMs - pausedAtMs < 50);
      await cluster.complete(executed);
      assert.equal(cluster.nowMs - pausedAtMs > 80, waits);
      assert.equal(await cluster.complete(session.send('GET', 'visits')), '1');
    });

  it('gives a write with HGETALL of a large hash its turn among slow scripts, beside a stream of DELs', () =>
    // As on a busy node, requests share batches.
    withThresholds({ 'replica.batchesInFlight': 1 }, async () => {
      const { machine } = cluster.needLeader();
      const mixed = connectRedis(machine);
      await cluster.complete(mixed.send('HSET', 'large', 'field', 'v'.repeat(20_000)));
      await cluster.complete(script(connectRedis(proxy), 60));
      const scripts = pipeline(6, 60, 'slow');
      let scriptsBefore: number | undefined;
      const deletions = range(4).map(async (at) => {
        await cluster.world.scheduler.sleep(at);
        for (const client = connectRedis(machine); scriptsBefore === undefined;) await sessions.DEL(client);
      });
      await cluster.run(10);
      for (const words of [['MULTI'], ['INCR', 'visits'], ['HGETALL', 'large']]) void mixed.send(...words);
      await cluster.complete(mixed.send('EXEC'));
      scriptsBefore = slicesMs.length;
      await cluster.complete(Promise.all([scripts, ...deletions]));
      assert.ok(scriptsBefore <= 3, `it waited for ${scriptsBefore} scripts`);
    }));

  it('does not lengthen the pause after a slow script while short scripts are in use', async () => {
    const [slow, limiter] = [connectRedis(proxy), connectRedis(proxy)];
    await cluster.complete(script(limiter, 0, 'limit'));
    await cluster.complete(sessions.SET(limiter));
    await cluster.complete(script(slow, 35));
    const pausedAtMs = cluster.nowMs;
    await cluster.complete(script(limiter, 0, 'limit'));
    assert.ok(cluster.nowMs - pausedAtMs < 35);
  });

  /** Sends 16 scripts at once, ten times, beside sessions. Each takes 0.4 ms. Returns how many were sent to a node. */
  async function sentOfBursts(source: string): Promise<number> {
    const encode = mock.method(RemoteAccess.prototype, 'encode');
    const client = connectRedis(proxy);
    const bursts = async (): Promise<void> => {
      for (const _ of range(10)) await Promise.all(range(16).map(() => client.send('EVAL', source, '1', 'n', '0.4')));
    };
    await beside(bursts(), sessions.SET);
    return encode.mock.calls.reduce((sum, call) => sum + call.arguments[1].length, 0);
  }

  it("neither splits a few of a rate limiter's scripts, nor pauses after them", async () => {
    const spend = mock.method(TimeSlices.prototype, 'spend');
    assert.equal(await sentOfBursts("return redis.call('incr', KEYS[1])"), 160);
    assert.deepEqual(new Set(spend.mock.calls.map((call) => call.arguments[0])), new Set([0]));
  });

  it('lets sessions in between the short scripts of many connections', async () => {
    const queues = range(8).map(async (at) => {
      for (const _ of range(5)) await pipeline(16, 0.4, `queue${at}:${_}`);
    });
    await beside(Promise.all(queues), sessions.SET);
    assert.ok(Math.max(...slicesMs) <= 28, `scripts ran for ${Math.max(...slicesMs)} ms without a pause`);
  });

  it("splits as many of a job queue's long scripts", async () => {
    assert.ok((await sentOfBursts(`return redis.call('incr', KEYS[1]) -- ${'x'.repeat(4_096)}`)) > 160);
  });

  it('executes slow scripts that arrive together once each, and serves writes in between', async () => {
    const replies = Promise.all(range(3).map((at) => script(connectRedis(proxy), 60, `key${at}`)));
    await cluster.until(() => slicesMs.length > 0);
    await cluster.complete(sessions.SET(connectRedis(proxy)));
    assert.deepEqual(slicesMs, [60]);
    assert.deepEqual(await cluster.complete(replies), [1, 1, 1]);
    assert.deepEqual(slicesMs, [60, 60, 60]);
  });

  it('does not execute a script whose client gives up during a pause', async () => {
    const [slow, late] = [connectRedis(proxy), connectRedis(cluster.needLeader().machine)];
    await cluster.complete(script(slow, 60));
    void script(late, 1);
    await cluster.run(10);
    for (const { machine } of cluster.live) machine.incarnation?.pause();
    await cluster.run(3_000);
    late.end();
    await cluster.run(10);
    for (const { machine } of cluster.live) machine.incarnation?.resume();
    await cluster.run(3_000);
    assert.equal(await cluster.complete(slow.send('GET', 'jobs')), '1');
  });

  it('returns to long slices without sessions, although a worker polls', async () => {
    await beside(pipeline(100, 1, 'earlier'), sessions.SET);
    slicesMs = [];
    await beside(pipeline(600, 1), (client) => client.send('BZPOPMIN', 'marker', '0.02'));
    assert.ok(median(slicesMs.slice(-10)) >= 20, String(slicesMs));
  });

  it('keeps long slices where a commit takes as long', async () => {
    for (const { machine } of cluster.followers)
      cluster.world.network.link(cluster.needLeader().machine.name, machine.name).lagMs = () => 25;
    await beside(pipeline(1_000, 1), sessions.SET);
    assert.ok(median(slicesMs.slice(-10)) >= 20, String(slicesMs));
  });

  for (const hasSessions of [false, true])
    it(`sends a long pipeline less than twice, ${hasSessions ? 'with' : 'without'} sessions`, async () => {
      const encode = mock.method(RemoteAccess.prototype, 'encode');
      await beside(pipeline(600, 2), hasSessions ? sessions.SET : async () => {});
      const sent = encode.mock.calls.reduce((sum, call) => sum + call.arguments[1].length, 0);
      assert.ok(sent >= 600 && sent < 1_200, `${sent} scripts were sent`);
    });
});
