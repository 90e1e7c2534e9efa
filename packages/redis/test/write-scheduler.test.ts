// Tier: short
import assert from 'node:assert/strict';
import type { ProxiedWrite } from '@holdfast/frontend';
import { isShed, operationCodes } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { PendingLimits } from '../../replica/src/writes/pending-limits.ts';
import { encodeOutput } from '../src/execution/codec.ts';
import { SlowRuns } from '../src/execution/slow-runs.ts';
import { WriteScheduler } from '../src/proxies/write-scheduler.ts';

const slowScript = { runKind: { name: 'eval', script: 'job' }, tookMs: 60 };
const largeValue = { operation: 'store', sizeBytes: 1_048_576 };
const logout = { runKind: { name: 'del', script: undefined } };
const identity = { clientId: new Uint8Array(16), createdMs: 0, sequence: 1, lowestUnanswered: 1 };

/** A node on which every write takes a second, and proxies that send a write again when it is handed back. */
function newNode() {
  const clock = new ManualClock();
  const [requests, slowRuns] = [testService(undefined, { clock }), new SlowRuns()];
  const node = { clock, started: [] as unknown[], handedBack: [] as unknown[], running: 0, runningMax: 0, newProxy };
  function newProxy() {
    const scheduler = new WriteScheduler(requests, slowRuns);
    let sequence = 0;
    return function send(name: unknown, given: Partial<ProxiedWrite> & { tookMs?: number }): void {
      const sentAtMs = clock.monotonicMs();
      scheduler.add({
        operation: 'redis-write',
        runKind: undefined,
        sequence: ++sequence,
        sizeBytes: 100,
        timeoutMs: 5_000,
        ...given,
        start(onEnd) {
          assert.ok(clock.monotonicMs() - sentAtMs < 2_500);
          node.started.push(name);
          node.runningMax = Math.max(node.runningMax, ++node.running);
          clock.after(1_000, () => {
            node.running -= 1;
            onEnd?.({ outcome: 'applied', output: encodeOutput([{ reply: 1 }], [], given.tookMs) });
          });
        },
        handBack(failure) {
          assert.ok(isShed(failure));
          node.handedBack.push(name);
          clock.after(0, () => send(name, given));
        },
      });
    };
  }
  return node;
}

describe('the writes of many proxies on one node', () => {
  for (const [name, write, limit] of [
    ['slow scripts', slowScript, 1],
    ['large values', largeValue, 3],
    ['large results', { runKind: { name: 'setbit', script: undefined, resultBytes: 1_048_576 } }, 3],
    ['rewrites of large values', { operation: 'redis-expire', rewrittenBytes: 1_048_576 }, 3],
  ] as const) {
    it(`share one limit on ${name}, and keep their order when they are handed back`, async () => {
      const node = newNode();
      const numbers = Array.from({ length: 8 * limit }, (_, at) => at);
      for (const number of numbers) {
        node.newProxy()(number, write);
        await node.clock.pass(7);
      }
      await node.clock.pass(10_000);
      assert.deepEqual([node.started, node.runningMax], [numbers, limit]);
      assert.ok(node.handedBack.length > 0);
    });
  }

  it('start no more than the replica accepts, which would refuse each of them in turn', () => {
    for (const sizeBytes of [100_000, 524_288, 1_900_000, 8_000_000]) {
      const [node, pending] = [newNode(), new PendingLimits()];
      for (let at = 0; at < 200; at += 1) node.newProxy()(at, { ...largeValue, sizeBytes });
      const command = { identity, operationCode: operationCodes.store, body: new Uint8Array(sizeBytes) };
      for (const _ of node.started) {
        assert.equal(pending.refusal(command), undefined);
        pending.add(command);
      }
    }
  });

  it('let logouts and short scripts pass the slow commands of their own proxy', async () => {
    const node = newNode();
    const send = node.newProxy();
    const limiter = { runKind: { name: 'eval', script: 'limiter' } };
    const sort = { runKind: { name: 'sort', script: undefined }, tookMs: 60 };
    for (const write of [limiter, sort, slowScript]) send('first', write);
    await node.clock.pass(3_000);
    for (const [name, write] of Object.entries({ slowScript, sort, logout, limiter })) send(name, write);
    assert.deepEqual(node.started.slice(3), ['slowScript', 'logout', 'limiter']);
  });

  it('let a small command that was slow once pass a slow one with a very large result', async () => {
    const node = newNode();
    const send = node.newProxy();
    const union = { runKind: { name: 'zunionstore', script: undefined, resultBytes: 8_000_000 }, tookMs: 60 };
    for (const write of [union, { ...logout, tookMs: 6 }]) send('first', write);
    await node.clock.pass(3_000);
    for (const [name, write] of Object.entries({ union, second: union, logout })) send(name, write);
    assert.deepEqual(node.started.slice(2), ['union', 'logout']);
  });

  it('are handed back before a busy proxy runs out of request IDs', () => {
    const node = newNode();
    node.newProxy()('running', slowScript);
    const send = node.newProxy();
    send('waiting', slowScript);
    for (let count = 0; count < 600; count += 1) send('logout', logout);
    assert.deepEqual(node.handedBack, ['waiting']);
  });
});
