// Tier: short
import assert from 'node:assert/strict';
import { isShed, type ReplyTarget } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';

/** A node whose cluster completes writes in the order proposed. */
function newNode() {
  const clock = new ManualClock();
  const service = testService(undefined, { clock });
  const proposed: ReplyTarget[] = [];
  const connect = () => {
    const queue = service.newWriteQueue();
    const counts = { started: 0, ok: 0, shed: 0, failed: 0 };
    const target: ReplyTarget = {
      reply: () => void counts.ok++,
      fail: (_number, failure) => void counts[isShed(failure) ? 'shed' : 'failed']++,
    };
    const start = (_leftMs: number, started: ReplyTarget): void => {
      counts.started += 1;
      proposed.push(started);
    };
    const send = (count: number, timeoutMs = 5_000, operation = 'store'): void => {
      const deadlineMs = clock.monotonicMs() + timeoutMs;
      for (let i = 0; i < count; i += 1) {
        queue.add({ operation, sizeBytes: 10, cost: 1, timeoutMs, deadlineMs, target, number: 0, start });
      }
    };
    return { queue, counts, send };
  };
  /** Completes 100 writes each 50 ms. */
  const run = async (durationMs: number, onStep = (): void => {}): Promise<void> => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 50) {
      onStep();
      for (const target of proposed.splice(0, 100)) target.reply(0, 'store', {});
      await clock.pass(50);
    }
  };
  return { clock, service, connect, run };
}

describe('the write queues of native connections', () => {
  it('complete a burst that fits its timeout, and start the write of another client at once', async () => {
    const { connect, run, service } = newNode();
    const [greedy, modest] = [connect(), connect()];
    greedy.send(4_000);
    modest.send(1);
    assert.deepEqual([greedy.counts.started, modest.counts.started], [1_024, 1]);
    await run(2_100);
    assert.deepEqual([greedy.counts.ok, modest.counts.ok, service.admission.waitingBytes], [4_000, 1, 0]);
  });

  it('give busy connections equal parts', async () => {
    const { connect, run } = newNode();
    const [first, second] = [connect(), connect()];
    first.send(4_000);
    second.send(4_000);
    await run(1_000);
    const before = [first.counts.ok, second.counts.ok] as const;
    await run(2_000);
    const share = (first.counts.ok - before[0]) / 4_000;
    assert.ok(share > 0.4 && share < 0.6, `the first got ${share}`);
  });

  it('leave capacity on the leader for the writes that followers forward', async () => {
    const { clock, service } = newNode();
    const share = { inFlight: 0, isWaiting: false };
    const windowBeside = async (forwarded: number): Promise<number> => {
      service.admission.takeForwardedCount = () => forwarded;
      for (let sample = 0; sample < 40; sample += 1) {
        service.admission.start(share, 4_000);
        await clock.pass(200);
        service.admission.finish(share, 4_000, 4_000);
      }
      return Math.round(service.admission.capacityOf(share));
    };
    assert.deepEqual([await windowBeside(1_000), await windowBeside(9_000), await windowBeside(0)], [3e3, 2e3, 4e3]);
  });

  it('refuse waiting writes before their deadline when nothing completes', async () => {
    const { connect, clock } = newNode();
    const { send, counts } = connect();
    send(1_030, 1_000);
    await clock.pass(700);
    assert.deepEqual(counts, { started: 1_024, ok: 0, shed: 6, failed: 0 });
  });

  it('refuse a timeout below the latency under load, and accept it afterwards', async () => {
    const { connect, run } = newNode();
    const [greedy, hurried] = [connect(), connect()];
    greedy.send(4_000);
    await run(500);
    hurried.send(1, 100);
    await run(2_000);
    hurried.send(1, 100);
    assert.deepEqual(hurried.counts, { started: 1, ok: 0, shed: 1, failed: 0 });
  });

  it('shed a lasting overload, except its deletions', async () => {
    const { connect, run } = newNode();
    const { send, counts } = connect();
    await run(4_000, () => send(300));
    assert.ok(counts.shed > 10_000 && counts.ok === 8_000, JSON.stringify(counts));
    await run(1_000, () => send(100));
    await run(200, () => send(1_000, 5_000, 'delete'));
    const { shed, ok } = counts;
    await run(3_000);
    assert.ok(counts.shed === shed && counts.ok - ok >= 4_000, JSON.stringify(counts));
  });

  it('never start the waiting writes of a closed connection', async () => {
    const { connect, run, clock, service } = newNode();
    const { send, counts, queue } = connect();
    send(2_000);
    queue.close();
    await run(1_000);
    assert.deepEqual(
      [counts.started, counts.failed, service.admission.waitingBytes, clock.pending],
      [1_024, 976, 0, 0],
    );
  });

  it('never start a write that was still being decoded when its connection closed', async () => {
    const { connect, run } = newNode();
    const [busy, late] = [connect(), connect()];
    late.queue.close();
    late.send(1);
    busy.send(2_000);
    late.send(2_000);
    await run(3_000);
    assert.deepEqual([late.counts.started, late.counts.failed], [0, 2_001]);
  });
});
