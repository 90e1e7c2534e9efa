import assert from 'node:assert/strict';
import { decodeArray, encodeArray, type Packed, RequestError } from '@holdfast/protocol';
import { decodeMetrics, encodeMetrics, type MetricsMessage } from '../src/status/node-metrics.ts';

const message: MetricsMessage = {
  bootCounter: 3,
  sequence: 9,
  metrics: {
    http: '10.0.0.1:8400',
    appliedIndex: 90,
    startedAtMs: 5,
    memoryBytes: 1_000,
    diskFreeBytes: null,
    clients: 4,
    readsPerSecond: 10,
    writesPerSecond: 2,
    readP99Ms: 0.75,
    writeP99Ms: null,
    fsyncP99Ms: null,
    backupEveryMs: null,
    drainedUntilMs: null,
    waitingMs: 0.25,
    networkMs: 1.5,
    diskMs: 1,
    applyingMs: null,
    readsTotal: 900,
    writesTotal: 70,
    redisCommandsTotal: 12,
    redisCommandsPerSecond: 0.5,
    redisClients: 3,
  },
};

describe('the metrics of a node', () => {
  it('arrive as they were sent', () => {
    assert.deepEqual(decodeMetrics(encodeMetrics(message)), message);
  });

  it('of a later version are read as far as they are known, and of an earlier one too', () => {
    const values = decodeArray(encodeMetrics(message), 'figures') as Packed[];
    assert.deepEqual(decodeMetrics(encodeArray([...values, 42, 'more'])), message);
    const { http, appliedIndex, startedAtMs } = decodeMetrics(encodeArray(values.slice(0, 5))).metrics;
    assert.deepEqual([http, appliedIndex, startedAtMs], ['10.0.0.1:8400', 90, null]);
  });

  it('reject random bytes with a named error', () => {
    for (const bytes of [Uint8Array.of(1, 2), encodeArray([2]), new Uint8Array(5_000)]) {
      assert.throws(() => decodeMetrics(bytes), RequestError);
    }
  });
});
