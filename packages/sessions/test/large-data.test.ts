// Tier: short
import assert from 'node:assert/strict';
import { type Answers, encodeValue, limits, patchCommand } from '@holdfast/protocol';
import { audit, Driven, store, takeSnapshot } from './harness.ts';

describe('long ids and large values', () => {
  const stems = ['a', 'k'.repeat(959), 'k'.repeat(960), `k${'€'.repeat(400)}`, 'z'.repeat(40_000)];
  const ids = stems.flatMap((stem) => Array.from({ length: 20 }, (_, i) => `${stem}${i || ''}`));

  for (const limit of [1, 7]) {
    it(`are listed once each in pages of ${limit}, with short cursors, while the cursor's id is deleted`, async () => {
      const node = await Driven.open({ shards: 2 });
      for (const id of ids) node.done(1_000, store(id));
      await node.machine.flush();
      for (const id of ids.filter((_, i) => i % 3 > 0)) node.done(1_000, store(id));
      const listed: number[] = [];
      let cursor: string | null = null;
      do {
        const page = await node.machine.list({ filter: {}, limit, cursor });
        listed.push(...page.items.map(({ id }) => ids.indexOf(id)));
        if (listed.length % 2 === 0)
          node.done(1_000, { type: 'delete', ids: page.items.slice(-1).map(({ id }) => id) });
        cursor = page.cursor;
        assert.ok((cursor?.length ?? 0) <= limits.cursorBytesMax);
      } while (cursor !== null);
      assert.deepEqual(
        listed.sort((a, b) => a - b),
        [...ids.keys()],
      );
    });
  }

  it('are listed once each when those with one stem fill several pages', async () => {
    const node = await Driven.open({ shards: 1 });
    const ids = Array.from({ length: 60 }, (_, i) => `${'k'.repeat(44_000)}${i}`);
    for (const id of ids) node.done(1, store(id));
    const listed: string[] = [];
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await node.machine.list({ filter: {}, limit: 10_000, cursor });
      listed.push(...page.items.map(({ id }) => id.slice(44_000)));
      cursor = page.cursor;
    } while (cursor !== null);
    assert.deepEqual(listed.sort(), ids.map((id) => id.slice(44_000)).sort());
  });

  it('survive a snapshot, and a take that could not return them', async () => {
    const node = await Driven.open();
    const id = 'k'.repeat(limits.idBytesMax);
    node.done(1_000, store(id, { data: new Uint8Array(limits.valueBytesMax), ttlMs: 60_000, tags: ['t'] }));
    assert.equal(node.failed(1_000, { type: 'take', id }).code, 'TOO_LARGE');
    assert.equal((await audit(node.machine)).get(id)?.sizeBytes, limits.valueBytesMax);
  });

  it('do not inflate the failures that are kept for retries', async () => {
    const node = await Driven.open();
    for (let sequence = 1; sequence <= 20; sequence += 1) {
      const identity = { clientId: new Uint8Array(16), createdMs: 1_000, sequence, lowestUnanswered: 1 };
      const command = { type: 'take', id: 'k'.repeat(limits.idBytesMax) } as const;
      assert.equal(node.failed(1_000, { command, identity }).code, 'NOT_FOUND');
    }
    assert.ok(Buffer.concat((await takeSnapshot(node.machine)).chunks).length < limits.idBytesMax);
  });

  it('cannot result from a patch before version 3, as in earlier releases', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a', { data: encodeValue({ a: 'x'.repeat(600_000) }) }));
    const failure = node.failed(1_000, patchCommand('a', { set: { b: 'x'.repeat(600_000) } }));
    assert.equal(failure.code === 'TOO_LARGE' && failure.sizeBytesMax, 1_048_576);
  });
});
