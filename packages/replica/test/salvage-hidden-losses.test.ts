import assert from 'node:assert/strict';
import { limits } from '@holdfast/protocol';
import { addition, additions, edit, effects, reclaimAll } from '../../sessions/test/collection-harness.ts';
import { openAtVersion, store } from '../../sessions/test/harness.ts';
import { salvageSurvivor } from '../src/index.ts';
import { copyOf, directoryOfLog, overwriteBlocks, record, useDirectories } from './stored-directories.ts';

describe('a salvage that has lost no session', () => {
  useDirectories();

  it('replays the Redis writes that follow the reclaiming of a deleted collection with a damaged page', async () => {
    const node = await openAtVersion(4);
    // A large value is stored apart from its row, so the table of sessions stays intact.
    const large = addition('list', 'large value'.padEnd(20_000, '.'), 0);
    node.done(1, effects(edit('list', 'list', null, [...additions('list', 1_000), large])));
    node.done(1, effects({ type: 'delete', ids: ['list'] }));
    node.applyAll(1, [store('kept'), store('deleted')]);
    const checkpoint = node.machine.appliedIndex;
    assert.ok(reclaimAll(node, 2) > 1);
    const { revision, appliedIndex } = node.machine;
    const logout = effects({ type: 'delete', ids: ['deleted'] });
    assert.ok(logout.type === 'effects');
    node.done(1, { ...logout, revision, index: appliedIndex + 1 });
    assert.equal(node.machine.get('deleted'), undefined);

    const ports = await directoryOfLog(node.log.entries, [checkpoint], checkpoint - 1);
    // The system table has a copy of the value, next to the other members, and must stay intact.
    const isPage = (block: Buffer) => block.includes('large value') && !block.includes('m999');
    await overwriteBlocks(ports, (blocks) => blocks.filter(({ value }) => isPage(Buffer.from(value))));
    const { machine, losses, close } = await salvageSurvivor(ports, record);
    const present = ['kept', 'deleted'].filter((id) => machine.get(id) !== undefined);
    await close();
    assert.deepEqual([present, losses.sessions, losses.systemRecords], [['kept'], [], 0]);
  });

  it('undoes no logout if the lost index did not track all sessions of a user', async () => {
    const node = await openAtVersion(4);
    const ids = Array.from({ length: limits.sessionsPerUserMax }, (_, index) => `s${index}`);
    node.applyAll(
      1,
      [...ids, 'untracked'].map((id) => store(id, { user: 'ann' })),
    );
    node.done(1, { type: 'delete', ids: ids.slice(1) });
    node.applyAll(1, [store('kept'), store('deleted')]);
    const checkpoint = node.machine.appliedIndex;
    node.done(1, { type: 'delete-by-user', user: 'ann' });
    const { revision } = node.machine.get('untracked') ?? assert.fail();
    node.done(1, { type: 'delete-unchanged', sessions: [{ id: 'untracked', revision }] });
    const logout = effects({ type: 'delete', ids: ['deleted'] });
    assert.ok(logout.type === 'effects');
    node.done(1, { ...logout, revision: node.machine.revision, index: node.machine.appliedIndex + 1 });

    const intact = await directoryOfLog(node.log.entries, [checkpoint], checkpoint - 1);
    // The index follows the two blocks of the sessions.
    for (const block of [2, 3]) {
      const ports = await copyOf(intact);
      await overwriteBlocks(ports, (blocks) => blocks.slice(block, block + 1));
      const { machine, close } = await salvageSurvivor(ports, record);
      const present = ['s0', 'untracked', 'kept', 'deleted'].filter((id) => machine.get(id) !== undefined);
      await close();
      assert.deepEqual(present, ['kept']);
    }
  });
});
