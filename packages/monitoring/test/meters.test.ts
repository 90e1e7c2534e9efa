// Tier: short
import assert from 'node:assert/strict';
import { operationCodes } from '@holdfast/protocol';
import { Meters } from '../src/meters.ts';

describe('the meters of a node', () => {
  let nowMs: number;
  let meters: Meters;
  beforeEach(() => {
    nowMs = 0;
    meters = new Meters(() => nowMs);
  });

  it('count requests by operation and outcome, and time reads and writes', () => {
    const { requests } = meters;
    requests.count(operationCodes.get, undefined, 3);
    requests.count(operationCodes.get, 'NOT_FOUND', 3);
    requests.count(operationCodes.store, undefined, 8);
    requests.count(250, 'NOT_SUPPORTED', 0);
    // Waits for something to happen.
    requests.count(operationCodes.watch, undefined, 10_000);
    const told = requests.counts().filter(({ count }) => count > 0);
    assert.deepEqual(told.map(({ operation, outcome, count }) => `${operation} ${outcome} ${count}`).sort(), [
      'get NOT_FOUND 1',
      'get ok 1',
      'store ok 1',
      'unknown NOT_SUPPORTED 1',
      'watch ok 1',
    ]);
    assert.equal(requests.reads.count, 2);
    assert.equal(requests.writes.count, 1);
  });

  it('count a negative response as done, but not a request that the cluster failed to serve', () => {
    const { requests } = meters;
    requests.count(operationCodes.get, undefined, 1);
    requests.count(operationCodes.get, 'NOT_FOUND', 1);
    requests.count(operationCodes.get, 'NO_QUORUM', 1);
    requests.count(operationCodes.store, 'CONFLICT', 1);
    requests.count(operationCodes.store, 'NO_SPACE', 1);
    assert.deepEqual(requests.done, { reads: 2, writes: 1 });
  });

  it('list every client operation before its first use, and no internal one', () => {
    const operations = meters.requests.counts().map(({ operation }) => String(operation));
    assert.ok(operations.includes('get') && operations.includes('txn') && operations.includes('status'));
    assert.ok(!operations.includes('expire'));
  });

  it('split the time of a write into parts that add up to the total', () => {
    const { writeParts } = meters;
    writeParts.roundTripMs = 0.5;
    writeParts.add(10, 12, 17, 18);
    const { waiting, network, disk, applying } = writeParts;
    assert.deepEqual(
      [waiting, network, disk, applying].map(({ sumMs }) => sumMs),
      [2, 0.5, 4.5, 1],
    );
    // The round trip was longer when it was measured.
    writeParts.add(0, 0, 0.25, 0.25);
    assert.equal(network.sumMs, 0.75);
    assert.equal(disk.sumMs, 4.5);
  });

  it('show a hung fsync while it lasts, and count it when it ends', () => {
    const { logSyncs } = meters;
    logSyncs.start();
    nowMs = 700;
    assert.equal(logSyncs.runningMs, 700);
    assert.equal(logSyncs.durations.count, 0);
    logSyncs.stop();
    logSyncs.stop();
    assert.equal(logSyncs.runningMs, 0);
    assert.equal(logSyncs.durations.sumMs, 700);
    assert.equal(logSyncs.durations.count, 1);
  });
});
