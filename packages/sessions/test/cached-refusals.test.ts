// Tier: short
import assert from 'node:assert/strict';
import { type Command, retryRules } from '@holdfast/protocol';
import { audit, openAtVersion, store } from './harness.ts';

const begin = (restoreId: string): Command => ({ type: 'restore-begin', restoreId, mode: 'merge', deletedAfter: null });

function request(command: Command, sequence: number) {
  return { command, identity: { clientId: new Uint8Array(16).fill(7), createdMs: 1, sequence, lowestUnanswered: 1 } };
}

describe('the refusals that the client table keeps', () => {
  it("do not depend on the clients' retry rules", async () => {
    const node = await openAtVersion(4);
    node.done(2, begin('first'));
    const { OVERLOADED } = retryRules;
    Object.assign(retryRules, { OVERLOADED: { ...OVERLOADED, retry: 'no' } });
    try {
      const refused = request(begin('second'), 1);
      assert.equal(node.failed(3, refused).code, 'OVERLOADED');
      assert.equal(node.machine.replyTo(refused.identity), undefined);
    } finally {
      Object.assign(retryRules, { OVERLOADED });
    }
  });
});

describe('a temporary refusal that version 3 has kept', () => {
  it('does not block the retry after the switch to version 4, and leaves the other replies', async () => {
    const node = await openAtVersion(3);
    node.done(2, begin('first'));
    const before = request(store('a', { ifAbsent: true }), 1);
    const refused = request(begin('second'), 2);
    const after = request(store('b', { ifAbsent: true }), 3);
    const replies = [before, refused, after].map((each) => node.apply(3, each));
    node.done(4, { type: 'restore-drop', restoreId: 'first' });
    assert.equal(node.failed(5, refused).code, 'OVERLOADED');
    node.done(6, { type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: 4 });
    node.done(6, { type: 'set-version', version: 4 });
    assert.equal(node.machine.replyTo(refused.identity), undefined);
    const accepted = node.apply(7, refused);
    assert.equal(accepted.ok, true);
    assert.deepEqual(
      [before, refused, after].map((each) => node.apply(8, each)),
      [replies[0], accepted, replies[2]],
    );
    await audit(node.machine);
  });
});
