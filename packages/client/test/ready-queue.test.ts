// Tier: short
import assert from 'node:assert/strict';
import type { Connection } from '../src/connections/connection.ts';
import { ReadyQueue } from '../src/overload/ready-queue.ts';
import type { OpenRequest } from '../src/requests/open-request.ts';
import type { ClientClock } from '../src/runtime/environment.ts';

describe('the queue of an overloaded client', () => {
  for (const firstLatencyMs of [400, 50])
    it(`keeps a slow connection busy that first took ${firstLatencyMs} ms, and refuses nothing once the load fits`, () => {
      let nowMs = 0;
      let refused = 0;
      const sent: OpenRequest[] = [];
      const queue = new ReadyQueue({ monotonicMs: () => nowMs } as ClientClock, () => refused++);
      const send = (batch: readonly OpenRequest[]): void => {
        for (const request of batch) sent.push(Object.assign(request, { sentAtMs: nowMs }));
      };
      const base = { isFree: true, freeBytes: 1, send };
      const connection = () =>
        ({ ...base, liveness: { heardAtMs: nowMs }, inFlight: sent.length, writesInFlight: sent.length }) as Connection;
      const write = { operation: 'store', isWrite: true, settled: false, timeoutMs: 5_000, body: new Uint8Array() };
      /** At 400 ms per write, the capacity is 100 per step. Returns the share that was refused. */
      const run = (steps: number, writesPerStep: number, latencyMs = 400): number => {
        refused = 0;
        for (const endMs = nowMs + 50 * steps; nowMs < endMs; nowMs += 50) {
          for (let i = 0; i < writesPerStep; i += 1) queue.push({ ...write, deadlineMs: nowMs + 5_000 } as OpenRequest);
          const due = sent.filter(({ sentAtMs }) => nowMs - sentAtMs >= latencyMs).length;
          for (const request of sent.splice(0, due))
            queue.onReply(connection(), request, { number: 0, ok: true, body: write.body });
          queue.sendTo(connection(), 800, () => true);
        }
        return refused / (steps * writesPerStep);
      };
      run(20, 40, firstLatencyMs);
      assert.equal(run(400, 300).toFixed(1), '0.7');
      run(20, 40);
      assert.equal(run(100, 40), 0);
    });
});
