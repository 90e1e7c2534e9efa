// Tier: short
import assert from 'node:assert/strict';
import { type Command, encodeBatch, encodeCommandBody, MACHINE_VERSION_MAX, operationCodes } from '@holdfast/protocol';
import { PendingWrites } from '../src/writes/pending-writes.ts';

/** Whether the leader may execute Redis commands while this command is in its log, and not yet applied. */
function mayExecuteBehind(command: Command): boolean {
  const header = { originNode: 1, originIncarnation: 1, batchNumber: 1, timeMs: 1 };
  const body = encodeCommandBody(command);
  const commands = [{ identity: undefined, operationCode: operationCodes[command.type], body }];
  const data = encodeBatch(header, commands, MACHINE_VERSION_MAX);
  const entry = { term: 1, index: 1, type: 'EntryNormal', data } as const;
  return new PendingWrites({ term: 1, lastIndex: 1, entriesFrom: () => [entry] }).update(0);
}

describe("the leader's pending writes", () => {
  it('hold Redis commands back behind a cutoff, which may let a deleted key be created again', () => {
    assert.equal(mayExecuteBehind({ type: 'expire', ids: ['a'] }), true);
    assert.equal(mayExecuteBehind({ type: 'drop-tombstones', revision: 1, timeMs: 1 }), false);
  });
});
