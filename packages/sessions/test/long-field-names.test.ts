// Tier: short
import assert from 'node:assert/strict';
import { decodeValue, encodeValue, limits, patchCommand, type RequestOf, saveCommand } from '@holdfast/protocol';
import { sessionBatches } from '../src/index.ts';
import { decodeSessionItem } from '../src/snapshots/snapshot-items.ts';
import { audit, type Driven, each, openAtVersion, options, store, takeSnapshot } from './harness.ts';
import { switchToVersion4 } from './version-switch.ts';

const accented = `${'é'.repeat(32_768)}k`;
const ascii = 'k'.repeat(65_537);
const touch = { type: 'touch', id: 's', ttlMs: 5_000 } as const;

async function withFields(version: 3 | 4, names: readonly string[]): Promise<Driven> {
  const node = await openAtVersion(3);
  if (version === 4) switchToVersion4(node);
  node.done(1, store('s', { data: encodeValue(Object.fromEntries(['a', ...names].map((name) => [name, 1]))) }));
  return node;
}

function lastWrite({ machine }: Driven, a: unknown = 2): RequestOf<'save'> {
  return saveCommand('s', machine.revision, { set: { a } }, { conflict: 'last-write' });
}

function recordIn({ machine }: Driven) {
  return machine.get('s') ?? assert.fail('the session is missing');
}

async function restorableItems({ machine }: Driven): Promise<Uint8Array[]> {
  const { chunks } = await takeSnapshot(machine);
  const items: Uint8Array[] = [];
  for await (const batch of sessionBatches(each(chunks), options.hashBytes)) items.push(...batch);
  for (const item of items) decodeSessionItem(item, 1, options.hashBytes);
  return items;
}

describe('long field names', () => {
  it('can be removed by a last-write save, and the session patched and restored', async () => {
    const node = await withFields(4, [accented, ascii, 'k'.repeat(limits.fieldBytesMax)]);
    node.done(2, lastWrite(node));
    await restorableItems(node);
    node.done(3, patchCommand('s', { set: { b: 3 } }));
    const { data, fields } = recordIn(node);
    assert.deepEqual(decodeValue(data), { a: 2, b: 3 });
    assert.deepEqual(
      fields.map(({ field }) => field.length),
      [1, limits.fieldBytesMax, 1],
    );
    await audit(node.machine);
  });

  it('do not make a record larger than a restore chunk', async () => {
    const node = await withFields(
      4,
      Array.from({ length: 128 }, (_, i) => String(i).padEnd(60_000, 'k')),
    );
    node.done(2, lastWrite(node, 'v'.repeat(2_000_000)));
    const [item] = await restorableItems(node);
    assert.ok(item !== undefined && item.length < 2_001_000);
  });

  describe('whose length overflowed in version 3', () => {
    it('survive a snapshot, and a write that stopped earlier releases', async () => {
      const node = await withFields(3, [accented, 'b', accented + accented]);
      node.done(2, lastWrite(node));
      await audit(node.machine);
      node.done(3, touch);
      node.done(3, patchCommand('s', { set: { c: 3 } }));
      assert.deepEqual(
        recordIn(node).fields.map(({ field }) => field),
        ['a', accented, 'b', accented + accented, 'c'],
      );
      await audit(node.machine);
    });

    it('are read exactly after the switch, and dropped by the next change', async () => {
      const node = await withFields(3, [ascii, 'b']);
      const { revision } = node.machine;
      node.done(2, lastWrite(node));
      switchToVersion4(node);
      node.done(3, touch);
      await audit(node.machine);
      const stale = saveCommand('s', revision, { set: { b: 5 } }, { conflict: 'reject' });
      assert.equal(node.failed(3, stale).code, 'CONFLICT');
      node.done(3, patchCommand('s', { set: { c: 3 } }));
      await restorableItems(node);
    });

    it('are repaired by the next patch after a touch has garbled them', async () => {
      const node = await withFields(3, [ascii]);
      node.done(2, lastWrite(node));
      node.done(3, touch);
      await assert.rejects(audit(node.machine), /state hash mismatch/);
      switchToVersion4(node);
      node.done(3, patchCommand('s', { set: { b: 3 } }));
      assert.deepEqual(decodeValue(recordIn(node).data), { a: 2, b: 3 });
      await audit(node.machine);
    });
  });
});
