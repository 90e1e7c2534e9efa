import assert from 'node:assert/strict';
import { Backlog } from '../src/execution/backlog.ts';
import { readAheadBytes } from '../src/protocol/limits.ts';

const STEP_MS = 100;
const SERVED_BYTES_PER_STEP = 10_000;

/** Returns how many connections are told to refuse commands within ten seconds, if each fills its buffer in `fillMs`. */
function sheddingConnections(connections: number, fillMs: number): number {
  const overloaded = new Set<Backlog>();
  const backlogs = Array.from({ length: connections }, () => new Backlog(overloaded));
  const shedding = new Set<Backlog>();
  for (let nowMs = STEP_MS; nowMs <= 10_000; nowMs += STEP_MS) {
    const waitingBytes = Math.min(1, nowMs / fillMs) * readAheadBytes;
    for (const backlog of backlogs) {
      backlog.served(SERVED_BYTES_PER_STEP);
      if (backlog.observe(nowMs, waitingBytes, waitingBytes) < waitingBytes) shedding.add(backlog);
    }
  }
  return shedding.size;
}

describe('the backlog of Redis connections', () => {
  it('is a bulk load if it fills the read-ahead buffers at once', () => {
    assert.equal(sheddingConnections(32, 500), 0);
  });

  it('is a bulk load on a few connections, however slowly it grows', () => {
    assert.equal(sheddingConnections(16, 4_000), 0);
  });

  for (const fillMs of [2_000, 4_000]) {
    it(`is shed if it builds up on many connections over ${fillMs} ms`, () => {
      assert.equal(sheddingConnections(32, fillMs), 32);
    });
  }
});
