import assert from 'node:assert/strict';
import { ManualClock } from '../../../replica/test/manual-clock.ts';
import { RoundTrips } from '../../src/status/round-trips.ts';

describe('round trips', () => {
  it('are the shortest of a minute, known soon of who has come, and forgotten of who does not answer', async () => {
    const clock = new ManualClock();
    const takesMs = new Map<number, number>();
    const trips = new RoundTrips({
      clock,
      queries: { roundTripMs: async (nodeId) => takesMs.get(nodeId) ?? Promise.reject(new Error('no answer')) },
      peers: () => [2],
      onMeasured: () => {},
    });
    trips.start();
    await clock.pass(500);
    assert.equal(trips.shortestMs(2), undefined);
    takesMs.set(2, 3);
    await clock.pass(1_000);
    assert.equal(trips.shortestMs(2), 3);
    takesMs.set(2, 40);
    await clock.pass(40_000);
    assert.equal(trips.shortestMs(2), 3);
    await clock.pass(30_000);
    assert.equal(trips.shortestMs(2), 40);
    takesMs.clear();
    await clock.pass(10_000);
    assert.equal(trips.shortestMs(2), undefined);
    trips.close();
    assert.equal(clock.pending, 0);
  });
});
