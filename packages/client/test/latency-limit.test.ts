// Tier: short
import assert from 'node:assert/strict';
import type { Connection } from '../src/connections/connection.ts';
import { LatencyLimit } from '../src/overload/latency-limit.ts';
import { ReadyQueue } from '../src/overload/ready-queue.ts';
import { OpenRequest } from '../src/requests/open-request.ts';
import type { ClientClock } from '../src/runtime/environment.ts';

const STEP_MS = 50;
const TIMEOUT_MS = 5_000;
const body = new Uint8Array();

/** A client of a node that is slow to answer probes, and refuses nothing. `completesAtMs` is called once for each write that is sent. */
function newClient(completesAtMs: (nowMs: number) => number, hasLimit = true) {
  let nowMs = 0;
  const inFlight = new Map<OpenRequest, number>();
  const counts = { ok: 0, unknown: 0, refusals: [] as string[] };
  const clock = { monotonicMs: () => nowMs } as ClientClock;
  const queue = new ReadyQueue(
    clock,
    (_, { code }) => counts.refusals.push(code),
    hasLimit ? new LatencyLimit() : undefined,
  );
  const send = (batch: readonly OpenRequest[]): void => {
    for (const write of batch) {
      Object.assign(write, { connection, sentAtMs: nowMs, writesAhead: connection.writesInFlight++ });
      inFlight.set(write, completesAtMs(nowMs));
    }
  };
  const connection = { isFree: true, freeBytes: 1, inFlight: 0, writesInFlight: 0, liveness: {}, send } as Connection;
  const probes = Object.assign(connection as object, { probeMs: 1_000, probe: () => {} });

  function step(writes: number): void {
    connection.liveness.heardAtMs = nowMs;
    for (const [write, atMs] of inFlight) {
      if (nowMs < Math.min(atMs, write.deadlineMs)) continue;
      inFlight.delete(write);
      connection.writesInFlight -= 1;
      if (nowMs < atMs) queue.onOverdue(write);
      else queue.onReply(connection, write, { number: 0, ok: true, body });
      counts[nowMs < atMs ? 'unknown' : 'ok'] += 1;
      Object.assign(write, { connection: undefined, settled: true });
    }
    for (let at = 0; at < writes; at += 1) {
      const write = new OpenRequest('store', body, ['session'], TIMEOUT_MS, () => {}, false, 0);
      queue.push(Object.assign(write, { deadlineMs: nowMs + TIMEOUT_MS }));
    }
    queue.sendTo(connection, 1_024 - inFlight.size, () => true);
    nowMs += STEP_MS;
  }

  function run(durationMs: number, perSecond: number): typeof counts {
    for (const endMs = nowMs + durationMs; nowMs < endMs;) step((perSecond * STEP_MS) / 1_000);
    return counts;
  }
  return { connection, probes, run };
}

describe('a client of a slow cluster', () => {
  it('refuses the writes that a starved node would not answer in time, and keeps that node busy', () => {
    const overload = (hasLimit: boolean) => {
      let busyUntilMs = 0;
      const tenPerSecond = (nowMs: number): number => {
        busyUntilMs = Math.max(busyUntilMs, nowMs) + 100;
        return busyUntilMs;
      };
      return newClient(tenPerSecond, hasLimit).run(30_000, 80);
    };
    const [limited, unlimited] = [overload(true), overload(false)];
    assert.ok(unlimited.unknown > 1_500 && limited.unknown < 100, `${limited.unknown} of ${unlimited.unknown} remain`);
    assert.ok(limited.ok >= 200, `${limited.ok} succeeded`);
  });

  for (const latencyMs of [300, 700, 1_200])
    it(`loses nothing when every write begins to take ${latencyMs} ms, whatever the load`, () => {
      const { run } = newClient((nowMs) => nowMs + (nowMs < 1_000 ? 5 : latencyMs));
      run(30_000, 200);
      assert.deepEqual(run(TIMEOUT_MS, 0), { ok: 6_000, unknown: 0, refusals: [] });
    });

  it('leaves nothing in doubt when every write begins to take 2 s, and returns to its full rate', () => {
    const { run } = newClient((nowMs) => nowMs + (nowMs < 1_000 ? 5 : 2_000));
    const before = run(30_000, 200).ok;
    const { ok, unknown } = run(10_000, 200);
    assert.ok(unknown === 0 && ok - before >= 2_000, `${ok - before} succeeded, and ${unknown} are unknown`);
  });

  for (const latencyMs of [1_500, 2_600, 4_000])
    it(`loses nothing when writes take ${latencyMs} ms, but probes are prompt`, () => {
      const { probes, run } = newClient((nowMs) => nowMs + (nowMs < 1_000 ? 5 : latencyMs));
      probes.probeMs = 5;
      run(30_000, 200);
      assert.deepEqual(run(TIMEOUT_MS, 0), { ok: 6_000, unknown: 0, refusals: [] });
    });

  it('keeps its limit for a node that completes only two writes a second', () => {
    let busyUntilMs = 0;
    const { run } = newClient((nowMs) => {
      busyUntilMs = Math.max(busyUntilMs, nowMs) + 500;
      return busyUntilMs;
    });
    const before = { ...run(30_000, 20) };
    const { ok, unknown } = run(60_000, 20);
    assert.deepEqual([ok - before.ok, unknown - before.unknown], [120, 0]);
  });

  it('does not keep new writes behind those that have too little time left', () => {
    const { run } = newClient((nowMs) => nowMs + (nowMs < 1_000 ? 5 : 2_600));
    const before = run(30_000, 20).ok;
    assert.ok(run(26_000, 20).ok - before >= 40);
  });

  it('limits its writes when a cluster with slow disks begins to starve', () => {
    let busyUntilMs = 30_000;
    const { probes, run } = newClient((nowMs) => {
      probes.probeMs = nowMs < 30_000 ? 5 : 1_000;
      if (nowMs < 30_000) return nowMs + 3_000;
      busyUntilMs = Math.max(busyUntilMs, nowMs) + 100;
      return busyUntilMs;
    });
    const before = run(45_000, 80).unknown;
    assert.ok(run(30_000, 80).unknown - before < 50);
  });

  it('loses nothing in an election, and catches up within a few round trips', () => {
    const { run } = newClient((nowMs) => (nowMs < 1_000 ? nowMs : Math.max(nowMs, 3_500)));
    run(3_500, 200);
    assert.deepEqual(run(4 * STEP_MS, 0), { ok: 700, unknown: 0, refusals: [] });
  });

  it('lets small writes pass its large ones, which wait for their turn at the node', () => {
    let sent = 0;
    const { run } = newClient((nowMs) => (++sent <= 30 ? 4_000 : nowMs));
    run(STEP_MS, 600);
    run(1_000, 0);
    run(500, 200);
    assert.equal(run(STEP_MS, 0).ok, 100);
  });

  it('reports a missing leader, not an overload, for the writes that it held back', () => {
    const { connection, run } = newClient((nowMs) => (nowMs === 0 ? 450 : Number.POSITIVE_INFINITY));
    connection.leader = null;
    run(1_200, 200);
    assert.deepEqual(new Set(run(TIMEOUT_MS, 0).refusals), new Set(['NO_QUORUM']));
  });
});
