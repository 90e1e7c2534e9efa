// Tier: short
import assert from 'node:assert/strict';
import { Driven, store } from './harness.ts';

describe('a list by prefix, which skips the rest of each shard', () => {
  it('matches the full list page by page, for flushed and unflushed sessions', async () => {
    const starts = ['a', 'b', 'b\u007f', 'c', 'ü', '\u{10ffff}'];
    const ids = starts.flatMap((start) => Array.from({ length: 900 }, (_, i) => `${start}${i || ''}`));
    const node = await Driven.open({ shards: 3 });
    const storesOf = (isTaken: (i: number) => boolean) => ids.flatMap((id, i) => (isTaken(i) ? [store(id)] : []));
    node.applyAll(
      1_000,
      storesOf((i) => i % 50 !== 1),
    );
    await node.machine.flush();
    node.applyAll(1_001, [...storesOf((i) => i % 25 === 1), { type: 'delete', ids: ['b7', 'ü'] }]);
    const { items } = await node.machine.list({ filter: {}, limit: 10_000, cursor: null });
    assert.equal(items.length, ids.length - 2);

    for (const prefix of [...starts, '0', 'b7', 'c899', 'd']) {
      const listed: string[] = [];
      let cursor: string | null = null;
      do {
        const page = await node.machine.list({ filter: { prefix }, limit: 280, cursor });
        const short = await node.machine.list({ filter: { prefix }, limit: 280, cursor, idsOnly: true });
        assert.deepEqual(short, { items: [], cursor: page.cursor, ids: page.items.map(({ id }) => id) });
        listed.push(...page.items.map(({ id }) => id));
        cursor = page.cursor;
      } while (cursor !== null);
      const expected = items.map(({ id }) => id).filter((id) => id.startsWith(prefix));
      assert.deepEqual(listed, expected, prefix);
      assert.equal(await node.machine.count({ prefix }), expected.length, prefix);
    }
  });
});
