// Tier: short
import assert from 'node:assert/strict';
import { additions, edit, effects } from '../../sessions/test/collection-harness.ts';
import { openAtVersion, openMachine } from '../../sessions/test/harness.ts';
import { memberPage } from '../src/reads/member-page.ts';

describe('a page of members', () => {
  it('names the revision of its collection, even if reading it evicts the head from memory', async () => {
    const node = await openAtVersion(3);
    node.done(2, effects(edit('list', 'list', null, additions('list', 1_000))));
    await node.machine.flush();
    const machine = await openMachine(node.engine, { memoryBytes: 1 });
    const query = { type: 'read-members', id: 'list', offset: 0, limit: 1_000, stale: false } as const;
    const { revision, items } = memberPage(machine, machine.get('list') ?? assert.fail(), query);
    assert.deepEqual([revision, items.length], [machine.revision, 1_000]);
  });
});
