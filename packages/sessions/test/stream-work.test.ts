// Tier: short
import assert from 'node:assert/strict';
import { type Command, encodeStreamRow, type MemberChange, sinceVersion } from '@holdfast/protocol';
import { assertEmpty, edit, effects } from './collection-harness.ts';
import { audit, openAtVersion } from './harness.ts';

describe('removing a stream', () => {
  const fields = [Buffer.from('f'), Buffer.from('v')];
  const rows = Array.from(
    { length: 2_000 },
    (_, i): MemberChange => ({ type: 'put', ...encodeStreamRow({ type: 'entry', id: BigInt(i + 1), fields }) }),
  );

  async function workPerEntry(command: Command): Promise<number> {
    const node = await openAtVersion(sinceVersion.streams);
    node.done(1, effects(edit('s', 'stream', null, rows, { pageBytes: 4_096 })));
    await audit(node.machine);
    const { workBytes } = node.applyAll(1, [command]);
    assertEmpty(node);
    return workBytes / rows.length;
  }

  it('reads no entries for a delete, and charges each for a take', async () => {
    assert.ok((await workPerEntry({ type: 'delete', ids: ['s'] })) < 10);
    assert.ok((await workPerEntry({ type: 'take', id: 's' })) > 500);
  });
});
