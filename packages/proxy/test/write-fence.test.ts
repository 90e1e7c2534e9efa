// Tier: short
import assert from 'node:assert/strict';
import { GracefulAbort } from '@holdfast/client/internal';
import { type ListenerCall, lateWrite } from '@holdfast/frontend';
import type { Failure } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { type ProxyContext, ProxyCounters } from '../src/context.ts';
import type { Upstream } from '../src/upstream.ts';
import { WriteFence } from '../src/write-fence.ts';

const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };

describe("a proxy's write fence", () => {
  let clock: ManualClock;
  let counters: ProxyCounters;
  let fence: WriteFence;
  let emptyWrites: { resolve(): void; reject(): void }[];
  const upstream = { request: () => new Promise<void>((resolve, reject) => emptyWrites.push({ resolve, reject })) };

  beforeEach(async () => {
    [clock, counters, emptyWrites] = [new ManualClock(), new ProxyCounters(), []];
    const platform = { soon: (run: () => void) => clock.after(0, run) };
    fence = new WriteFence({ clock, counters, platform } as unknown as ProxyContext);
    await clock.pass(1_000);
  });

  /** Starts a write for `client`, and for other clients that keep waiting. */
  function write(others = 0) {
    const newSender = () => ({ hasClosed: false, isLate: (): boolean => false, onGiveUp() {} });
    const client = newSender();
    const senders = [client, ...Array.from({ length: others }, newSender)];
    const request = { senders, isLate: () => client.isLate() } as unknown as ListenerCall;
    const signal = fence.open(upstream as unknown as Upstream, request);
    return { client, signal, end: (failure?: Failure) => request.onEnd?.(failure) };
  }

  /** Starts a later write. The result tells whether it is still held after some time. */
  function laterWrite(): (afterMs: number) => Promise<boolean> {
    let wait = fence.orphans(1_000);
    void wait?.then(() => {
      wait = undefined;
    });
    return (afterMs) => clock.pass(afterMs).then(() => wait !== undefined);
  }

  it('holds nothing behind the write of a connected client, or behind a very young one', async () => {
    write();
    await clock.pass(100);
    write().client.hasClosed = true;
    assert.equal(fence.orphans(1_000), undefined);
  });

  it('holds later writes until the write of a closed client has ended, or their time is up', async () => {
    const { client, end } = write(1);
    await clock.pass(50);
    client.hasClosed = true;
    const first = laterWrite();
    assert.deepEqual([await first(999), await first(1)], [true, false]);
    const [second, third] = [laterWrite(), laterWrite()];
    end(lateWrite);
    assert.deepEqual([await second(0), await third(50), emptyWrites.length, clock.pending], [false, false, 0, 0]);
  });

  it('follows simultaneous unknown outcomes with one empty write, for which later writes wait', async () => {
    for (const outcome of ['resolve', 'reject'] as const) {
      const [orphan, other] = [write(), write()];
      await clock.pass(50);
      orphan.client.hasClosed = true;
      const before = laterWrite();
      for (const { end } of [orphan, other]) end(unknown);
      const after = laterWrite();
      assert.deepEqual([await before(10), await after(10), emptyWrites.length], [true, true, 1]);
      emptyWrites.pop()?.[outcome]();
      assert.deepEqual([await before(0), await after(0), fence.orphans(1)], [false, false, undefined]);
    }
    assert.equal(counters.unknownOutcomes, 4);
  });

  it('aborts a write as soon as its client gives up, and gracefully if other clients await it', async () => {
    const awaited = write();
    for (const others of [0, 1]) {
      const { client, signal } = write(others);
      client.isLate = () => true;
      client.onGiveUp();
      client.onGiveUp();
      assert.equal(clock.pending, 2, 'the periodic check and one immediate check');
      await clock.pass(0);
      assert.deepEqual([signal.reason.failure, signal.reason instanceof GracefulAbort], [lateWrite, others > 0]);
    }
    assert.deepEqual([awaited.signal.aborted, counters.abandonedWrites], [false, 2]);
  });

  it('aborts a write that becomes late, and reuses only signals that were not aborted', async () => {
    const [late, timely] = [write(), write()];
    await clock.pass(200);
    late.client.isLate = () => true;
    await clock.pass(50);
    assert.ok(late.signal.aborted);
    for (const { end } of [timely, late]) end();
    assert.equal(write().signal, timely.signal);
  });
});
