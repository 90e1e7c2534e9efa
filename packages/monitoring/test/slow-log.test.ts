// Tier: short
import assert from 'node:assert/strict';
import type { SlowRequest } from '../src/index.ts';
import { TestNode, web } from './test-node.ts';

describe('the slow log', () => {
  let node: TestNode;
  beforeEach(() => {
    node = new TestNode();
  });

  /** As a listener reports a request. */
  function request(during: () => void, changes: Partial<SlowRequest> = {}, isWrite = true): void {
    const { slowLog, timeline } = node.meters.requests;
    const start = timeline.mark(node.nowMs);
    during();
    const given = { ...node.requestOf(node.nowMs - start.atMs), ...changes };
    if (slowLog.admits(given.caller, given.durationMs, given.sizeBytes, node.nowMs)) slowLog.add(given, start, isWrite);
  }

  it('keeps only slow and large requests', () => {
    request(() => node.idle(99));
    request(() => node.idle(100));
    request(() => node.idle(1), { sizeBytes: 262_143 });
    request(() => node.idle(1), { sizeBytes: 262_144 });
    assert.deepEqual(node.meters.requests.slowLog.counts, { execution: 0, size: 1, latency: 1 });
  });

  it('splits a duration into busy thread, disk and quorum', () => {
    const wait = () => {
      node.busy(30);
      node.meters.logSyncs.start();
      node.idle(200);
      node.meters.logSyncs.stop();
      node.idle(70);
    };
    request(wait);
    request(wait, {}, false);
    assert.deepEqual(
      node.meters.requests.slowLog.entries('latency').map(({ phases }) => phases),
      [
        { executionMs: 0, busyMs: 30, diskMs: 200, quorumMs: 70 },
        { executionMs: 0, busyMs: 30, diskMs: 0, quorumMs: 270 },
      ],
    );
  });

  it('keeps at most half of an ID, however short', () => {
    const cases = [
      ['', '…', 0],
      ['a', '…', 0],
      ['abc', 'a…', 0],
      ['😀😀😀', '😀…', 0],
      ['sess:0123456789', 'sess:01…', 0],
      ['x'.repeat(4_000), `${'x'.repeat(16)}…`, 0],
      ['\u001012:ab', 'a…', 12],
      ['\u00103:\u0011ab', 'a…', 3],
    ] as const;
    for (const [id, key, database] of cases) {
      request(() => node.idle(1_000), { id });
      const entry = node.meters.requests.slowLog.entries('latency').at(-1);
      assert.deepEqual([entry?.key, entry?.database], [key, database]);
    }
  });

  it('is bounded, and keeps a slow script among the requests that it delayed', () => {
    const { slowLog } = node.meters.requests;
    slowLog.addExecution({ ...node.requestOf(60), script: 'f00d' });
    for (let i = 0; i < 1_000; i += 1) request(() => node.idle(300));
    assert.deepEqual([slowLog.entries('execution')[0]?.script, slowLog.entries('latency').length], ['f00d', 128]);
    const ids = slowLog.entries('latency').map(({ id }) => id);
    assert.ok(ids.every((id, at) => id > (ids[at - 1] ?? 0)));
  });

  it('limits the entries per second of each token', () => {
    for (let i = 0; i < 1_000; i += 1) request(() => {}, { durationMs: 500 });
    request(() => {}, { durationMs: 500, caller: { ...web, name: 'other' } });
    const { slowLog } = node.meters.requests;
    const tokens = slowLog.entries('latency').map(({ token }) => token);
    assert.deepEqual([tokens.join(), slowLog.counts.latency], ['web,web,web,web,web,other', 1_001]);
  });
});
