// Tier: short
import assert from 'node:assert/strict';
import { type Command, encodeCommandBody, limits, operationCodes, versionNeededBy } from '@holdfast/protocol';
import { openAtVersion, store } from './harness.ts';

const revoke = (prefix: string): Command => ({ type: 'revoke-sessions', user: 'u', prefix });
const scoped = (prefix: string, command: Command): Command => ({
  type: 'scoped-delete',
  prefix,
  db: 0,
  users: [],
  operationCode: operationCodes[command.type],
  body: encodeCommandBody(command),
});

describe("revoking a user's sessions", () => {
  it('deletes those with the prefix under one revision, whatever their size', async () => {
    const node = await openAtVersion(4);
    const data = new Uint8Array(limits.endedBytesPerCommandMax);
    for (const id of ['a:1', 'a:2', 'a:3', 'b:1']) node.done(1, store(id, { user: 'u', data }));
    node.done(1, store('a:4', { user: 'other' }));
    const { revision } = node.machine;
    assert.deepEqual(node.done(1, revoke('a:')), { deleted: 3, left: 0 });
    assert.equal(node.machine.revision, revision + 1);
    const kept = ['a:1', 'a:2', 'a:3', 'a:4', 'b:1'].filter((id) => node.machine.get(id) !== undefined);
    assert.deepEqual(kept, ['a:4', 'b:1']);
  });

  it('stays in the scope of a token', async () => {
    const node = await openAtVersion(4);
    for (const id of ['a:1', 'b:1']) node.done(1, store(id, { user: 'u' }));
    assert.deepEqual(node.done(1, scoped('a:', revoke('b:'))), { deleted: 0, left: 0 });
    assert.deepEqual(node.done(1, scoped('a:', revoke(''))), { deleted: 1, left: 0 });
    assert.notEqual(node.machine.get('b:1'), undefined);
  });

  it('needs version 4, also from a scoped token', async () => {
    const node = await openAtVersion(3);
    for (const command of [revoke(''), scoped('a:', revoke(''))]) {
      assert.equal(versionNeededBy(operationCodes[command.type], encodeCommandBody(command)), 4);
      assert.equal(node.failed(1, command).code, 'NOT_SUPPORTED');
    }
  });
});
