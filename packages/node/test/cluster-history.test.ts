import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { ClusterHistory, type MeasuredNode } from '../src/status/cluster-history.ts';
import type { NodeMetrics } from '../src/status/node-metrics.ts';

interface Told {
  readonly role?: MeasuredNode['role'];
  readonly atMs?: number;
  readonly behind?: number;
  readonly metrics?: Partial<NodeMetrics>;
}

function node(nodeId: number, { role = 'follower', atMs = 0, behind = 0, metrics = {} }: Told = {}): MeasuredNode {
  const member = { nodeId, name: `n${nodeId}`, address: `n${nodeId}:7400`, peerId: `p${nodeId}` };
  return {
    member,
    descriptor: undefined,
    isFresh: true,
    isUp: true,
    role,
    info: null,
    report: { atMs, behind, metrics: metrics as NodeMetrics },
  };
}

describe('the history of a cluster', () => {
  let clock: ManualClock;
  let memory: ClusterHistory;

  beforeEach(() => {
    clock = new ManualClock();
    memory = new ClusterHistory(clock);
  });

  /** Polls once a second. */
  async function pollFor(seconds: number, nodesAt: (second: number) => readonly MeasuredNode[]): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      memory.poll(nodesAt(second), second);
      await clock.pass(1_000);
    }
  }

  it('keeps one sample per five seconds for ten minutes, with a gap where the process was paused', async () => {
    const rates = { readsPerSecond: 30, writesPerSecond: 4 };
    const nodes = [node(1, { metrics: rates }), node(2, { metrics: rates }), node(3)];
    await pollFor(10, () => nodes);
    await clock.pass(10_000);
    await pollFor(1, () => nodes);
    const { everyMs, sessions, readsPerSecond, writesPerSecond } = memory.history;
    assert.deepEqual([everyMs, sessions.length], [5_000, 120]);
    assert.deepEqual(sessions.slice(-6), [null, 4, 9, null, null, 0]);
    assert.deepEqual([readsPerSecond.at(-1), writesPerSecond.at(-1)], [60, 8]);
  });

  for (const source of ['counters', 'counters with lost reports']) {
    it(`counts a burst in full whenever it happens, from ${source}`, async () => {
      const everyS = source.includes('lost') ? 4 : 2;
      for (let burstS = 10; burstS < 20; burstS += 1) {
        memory = new ClusterHistory(clock);
        const startMs = clock.monotonicMs();
        const totalAt = (second: number) => (second > burstS ? 1_500 : 0);
        await pollFor(30, (second) => {
          const reportS = second - (second % everyS);
          const writesPerSecond = (totalAt(reportS) - totalAt(reportS - 2)) / 2;
          const writesTotal = totalAt(reportS);
          return [node(1, { atMs: startMs + reportS * 1_000, metrics: { writesPerSecond, writesTotal } })];
        });
        const total = memory.history.writesPerSecond.reduce<number>((sum, rate) => sum + 5 * (rate ?? 0), 0);
        assert.equal(total, 1_500, `burst at ${burstS} s`);
      }
    });
  }

  it('keeps a steady rate steady across a counter reset, and records the highest latency', async () => {
    await pollFor(30, (second) => {
      const metrics = { startedAtMs: second < 17 ? 0 : 1, readsTotal: 100 * (second % 17), readsPerSecond: 100 };
      return [1, 2].map((id) => node(id, { atMs: clock.monotonicMs(), metrics: { ...metrics, readP99Ms: 4 * id } }));
    });
    assert.deepEqual(new Set(memory.history.readsPerSecond), new Set([null, 200]));
    assert.deepEqual(new Set(memory.history.readP99Ms), new Set([null, 8]));
  });

  it('tells a node that falls further behind from one that catches up', async () => {
    const startMs = clock.wallMs();
    await pollFor(100, (second) => [
      node(1, { behind: 2_000 + second * 100 }),
      node(2, { behind: 90_000 - second * 100 }),
    ]);
    assert.equal(memory.sinceOf(1).fallsBehindSinceMs, startMs + 30_000);
    assert.equal(memory.sinceOf(2).fallsBehindSinceMs, null);
  });

  it('knows since when a learner could vote, and a disk is slow', async () => {
    const startMs = clock.wallMs();
    await pollFor(9, (second) => [
      node(1, { role: 'learner', behind: second < 4 ? 500 : 3 }),
      node(2, { metrics: { fsyncP99Ms: second < 6 ? 2 : 400 } }),
    ]);
    assert.equal(memory.sinceOf(1).waitsToVoteSinceMs, startMs + 4_000);
    assert.equal(memory.sinceOf(2).diskSlowSinceMs, startMs + 6_000);
    await pollFor(1, () => [node(1), node(2)]);
    assert.deepEqual([memory.sinceOf(1).waitsToVoteSinceMs, memory.sinceOf(2).diskSlowSinceMs], [null, null]);
  });
});
