import assert from 'node:assert/strict';
import { ticksOf } from '../../e2e/src/cpu.ts';
import { Histogram } from '../../e2e/src/histogram.ts';
import { idOf, idsOf, sampleValue } from '../../e2e/src/workload.ts';
import { summarise } from '../src/measure.ts';
import type { RunReport } from '../src/model.ts';

const frame = { system: 'holdfast', mode: 'pipelined', workload: 'store', inFlight: 16, seconds: 2 } as const;

function reportOf(latenciesUs: readonly number[], cpuUs: number): RunReport {
  const histogram = new Histogram();
  for (const latency of latenciesUs) histogram.record(latency);
  return { operations: latenciesUs.length, errors: 0, firstError: undefined, cpuUs, buckets: histogram.toArray() };
}

describe('summary of a measurement', () => {
  it('adds the client processes and divides CPU by all operations', () => {
    const summary = summarise([reportOf([10, 20], 30), reportOf([30, 40], 50)], { ...frame, serverCpuUs: 400 });
    assert.equal(summary.operationsPerSecond, 2);
    assert.equal(summary.p50Ms, 0.02);
    assert.equal(summary.serverCpuUs, 100);
    assert.equal(summary.clientCpuUs, 20);
  });

  it('reads CPU ticks after a program name with spaces and brackets', () => {
    assert.equal(ticksOf('42 (a) b (c)) S 1 1 1 0 -1 4194560 1 0 0 0 70 30 0 0 20 0 1 0'), 100);
  });
});

describe('workload', () => {
  it('has distinct 36-byte ids and 512-byte values', () => {
    const ids = idsOf(10_000);
    assert.equal(new Set(ids).size, 10_000);
    assert.ok(ids.every((id) => Buffer.byteLength(id) === 36));
    assert.equal(idOf(7), ids[7]);
    assert.equal(sampleValue(3).length, 512);
  });
});
