// Tier: short
import assert from 'node:assert/strict';
import { decodeValue, encodeValue, limits, patchCommand, saveCommand } from '@holdfast/protocol';
import { BoundaryInputs } from '../../simulation/src/inputs/boundary-inputs.ts';
import { Random } from '../../simulation/src/world/random.ts';
import { type SessionRecord, sessionBatches } from '../src/index.ts';
import { decodeSessionItem } from '../src/snapshots/snapshot-items.ts';
import { audit, each, openAtVersion, openMachine, options, sessionOf, store, takeSnapshot } from './harness.ts';
import { switchToVersion4 } from './version-switch.ts';

describe('records with boundary IDs, labels and field names', () => {
  it('are the same after a restart, in a snapshot and as a restore reads them', async () => {
    for (let seed = 0; seed < 12; seed += 1) {
      const inputs = new BoundaryInputs(new Random(seed, 'records'));
      const node = await openAtVersion(3);
      switchToVersion4(node);
      const ids = inputs.names(6, seed % 2 === 0 ? limits.idBytesMax : limits.userSessionIdBytesMax);
      for (const id of ids) {
        const data = encodeValue(Object.fromEntries(inputs.names(4, 140_000).map((name) => [name, 1])));
        const user = seed % 2 === 0 ? null : inputs.name(limits.userBytesMax);
        node.done(2, store(id, { data, user, tags: inputs.names(limits.tagsMax, limits.tagBytesMax) }));
        const set = Object.fromEntries(inputs.names(3, limits.fieldBytesMax).map((name) => [name, inputs.text(2_048)]));
        node.done(2, saveCommand(id, node.machine.revision, { set }, { conflict: 'last-write' }));
        node.done(2, patchCommand(id, { set: { last: id } }));
        assert.deepEqual(decodeValue(node.machine.get(id)?.data ?? assert.fail()), { ...set, last: id });
      }
      const expected = ids.map((id) => sessionOf(node.machine, id));
      const { chunks } = await takeSnapshot(node.machine);
      for (const copy of [await audit(node.machine), await openMachine(node.engine)]) {
        assert.deepEqual(
          ids.map((id) => sessionOf(copy, id)),
          expected,
        );
      }
      const restored: SessionRecord[] = [];
      for await (const items of sessionBatches(each(chunks), options.hashBytes)) {
        restored.push(...items.map((item) => decodeSessionItem(item, 8, options.hashBytes)));
      }
      assert.deepEqual(
        ids.map((id) => restored.find((record) => record.id === id)),
        expected,
      );
    }
  });
});
