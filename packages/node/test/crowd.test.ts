/** The queues of native clients and of their node together, in front of a cluster with a fixed capacity. */
import assert from 'node:assert/strict';
import { backoffMs, type Failure, isShed, type ReplyTarget, type WireReply } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import type { Connection } from '../../client/src/connections/connection.ts';
import { LatencyLimit } from '../../client/src/overload/latency-limit.ts';
import { ReadyQueue } from '../../client/src/overload/ready-queue.ts';
import type { OpenRequest } from '../../client/src/requests/open-request.ts';

const CLIENTS = 16;
const STEP_MS = 20;
const TIMEOUT_MS = 5_000;

function newCrowd(servedPerStep: number) {
  const clock = new ManualClock();
  const service = testService(undefined, { clock });
  const proposed: ReplyTarget[] = [];
  const counts = { prompt: 0, refused: 0 };
  const clients = Array.from({ length: CLIENTS }, () => {
    const ready = new ReadyQueue(clock, () => void counts.refused++, new LatencyLimit());
    const atNode = service.newWriteQueue();
    const connection = {
      isFree: true,
      freeBytes: 1,
      inFlight: 0,
      writesInFlight: 0,
      liveness: { heardAtMs: 0 },
      // Slow probes keep the latency limit in force.
      probeMs: 1_000,
      probe: () => {},
      send: (batch: OpenRequest[]) => batch.forEach(send),
    };
    const replies: (() => void)[] = [];

    function onReply(request: OpenRequest, failure?: Failure): void {
      request.connection = undefined;
      connection.inFlight = --connection.writesInFlight;
      connection.liveness.heardAtMs = clock.monotonicMs();
      ready.onReply(connection as unknown as Connection, request, { ok: !failure, failure } as WireReply);
      if (failure === undefined)
        counts.prompt += Number(request.deadlineMs - clock.monotonicMs() >= TIMEOUT_MS - 1_000);
      else if (isShed(failure)) counts.refused += 1;
      else clock.after(backoffMs(0), () => ready.push(request));
    }

    function send(request: OpenRequest): void {
      request.connection = connection as unknown as Connection;
      request.writesAhead = connection.writesInFlight;
      connection.inFlight = ++connection.writesInFlight;
      request.sequence = 1;
      request.sentAtMs = clock.monotonicMs();
      const { deadlineMs } = request;
      const end = (failure?: Failure): void => void replies.push(() => onReply(request, failure));
      atNode.add({
        operation: 'store',
        sizeBytes: 2_000,
        cost: 2,
        number: 0,
        deadlineMs,
        timeoutMs: deadlineMs - request.sentAtMs,
        target: { reply: () => end(), fail: (_, failure) => end(failure) },
        start: (_, started) => void proposed.push(started),
      });
    }

    return (count: number): void => {
      for (const reply of replies.splice(0)) reply();
      const write = {
        operation: 'store',
        isWrite: true,
        ids: ['session'],
        sequence: 0,
        body: [],
        timeoutMs: TIMEOUT_MS,
        deadlineMs: clock.monotonicMs() + TIMEOUT_MS,
      };
      for (let at = 0; at < count; at += 1) ready.push({ ...write } as unknown as OpenRequest);
      ready.sendTo(connection as unknown as Connection, 1_024, () => true);
    };
  });

  /** @param load as a multiple of the capacity */
  async function run(load: number, durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += STEP_MS) {
      for (const step of clients) step((load * servedPerStep) / CLIENTS);
      for (const target of proposed.splice(0, servedPerStep)) target.reply(0, 'store', {});
      await clock.pass(STEP_MS);
    }
  }
  return { counts, run };
}

describe('many native clients of one node', () => {
  for (const servedPerStep of [32, 64])
    it(`complete 90% of ${(1_000 * servedPerStep) / STEP_MS} writes a second promptly, at three times that load`, async () => {
      const { counts, run } = newCrowd(servedPerStep);
      for (let phase = 0; phase < 3; phase += 1) {
        await run(3, 10_000);
        await run(0, 6_000);
      }
      const share = counts.prompt / ((servedPerStep * 30_000) / STEP_MS);
      assert.ok(share >= 0.9, `${share} of the capacity`);
    });

  it('complete writes promptly before they can tell an overload from a burst', async () => {
    const { counts, run } = newCrowd(64);
    await run(3, 1_600);
    counts.prompt = 0;
    await run(3, 1_000);
    assert.equal(counts.refused, 0);
    assert.ok(counts.prompt >= (0.8 * 64_000) / STEP_MS, `${counts.prompt} writes`);
  });

  for (const [load, durationMs] of [
    [6, 500],
    [3, 1_500],
    [1.5, 6_000],
  ] as const)
    it(`lose nothing of ${load} times the capacity for ${durationMs} ms, which fits their timeout`, async () => {
      const { counts, run } = newCrowd(64);
      await run(load, durationMs);
      await run(0, 5_000);
      assert.equal(counts.refused, 0);
    });
});
