// Tier: short
import assert from 'node:assert/strict';
import { newCollection } from '../../sessions/src/index.ts';
import { ConsumerGroup } from '../src/values/consumer-group.ts';
import { Stream } from '../src/values/stream.ts';

describe('a consumer group', () => {
  it('deletes a consumer with many scattered pending entries, if the work limit permits', () => {
    const collection = newCollection('stream', 4_096);
    const stream = new Stream(
      { collection, apply: (change) => collection.apply(change), onRead: () => {} },
      { visit: () => {}, step: () => {} },
    );
    const [name, number] = [Buffer.from('g'), stream.takeNumber()];
    const group = new ConsumerGroup(stream, { type: 'group', name, number, lastId: 0n, entriesRead: null });
    const [gone, kept] = [group.touchConsumer(Buffer.from('gone'), 0), group.touchConsumer(Buffer.from('kept'), 0)];
    for (let id = 1n; id <= 56_000n; id += 1n)
      group.assign({ id, deliveredAt: 0, deliveries: 1n }, id % 16n === 0n ? kept : gone, undefined);
    assert.equal(group.deleteConsumer(gone), 52_500);
    assert.deepEqual([group.pending.count(), [...group.pendingOf(kept, {})].length], [3_500, 3_500]);
  });
});
