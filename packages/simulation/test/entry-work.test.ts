import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { AccessRows, type Command, encodeValue, patchCommand, saveCommand } from '@holdfast/protocol';
import { type Driven, openAtVersion, store } from '../../sessions/test/harness.ts';
import { WorkBound } from '../src/invariants/entry-work.ts';

describe('the bound on the work of an entry', () => {
  let node: Driven;
  beforeEach(async () => {
    node = await openAtVersion(4);
  });

  /** Applies a command under the lowest budgets, and pretends that it took `extraBytes` more. */
  function apply(command: Command, extraBytes = 0): Promise<number> {
    return withThresholds({ 'sessions.entryWorkBytes': 1_024, 'sessions.commandWorkBytes': 8_192 }, () => {
      const { workBytes } = new WorkBound().apply(1, node.machine, node.log.add(1, [command]), (entry) => {
        const applied = node.machine.apply(entry);
        return { ...applied, workBytes: applied.workBytes + extraBytes };
      });
      return workBytes;
    });
  }
  const fieldsOf = (count: number, nameBytes: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, i) => [`${i}`.padEnd(nameBytes, '.'), 1]));

  it('allows one parse of the session that is saved, and not two', async () => {
    const wide = store('s', { data: encodeValue(fieldsOf(520, 3)) });
    const save = saveCommand('s', Number.MAX_SAFE_INTEGER, { set: { a: 1 } }, { conflict: 'last-write' });
    await apply(wide);
    const workBytes = await apply(save);
    assert.ok(workBytes > 160_000);
    await assert.rejects(apply(save, workBytes), /the bound is/);
    await apply(wide);
    await assert.rejects(apply(save, workBytes), /the bound is/);
  });

  it('allows a counted read to rewrite the names of removed fields, and nothing of that size besides', async () => {
    const set = fieldsOf(200, 500);
    // Only during a merge are reads counted in the sessions.
    await apply({ type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: null });
    await apply(store('s', { data: encodeValue({}) }));
    await apply(patchCommand('s', { set }));
    await apply(patchCommand('s', { unset: Object.keys(set) }));
    const { createdRevision } = node.machine.get('s') ?? assert.fail();
    const accesses = AccessRows.of([{ id: 's', createdRevision, count: 1, lastAccessedAt: 1 }]);
    assert.ok((await apply({ type: 'access', accesses })) > 200_000);
    await assert.rejects(apply({ type: 'access', accesses }, 100_000), /the bound is/);
  });
});
