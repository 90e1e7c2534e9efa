import assert from 'node:assert/strict';
import { type ClientCommand, storeCommand } from '@holdfast/protocol';
import { History } from '../src/model/history.ts';
import { staysDeleted } from '../src/model/policies.ts';
import { PolicyHistory } from '../src/model/policy-history.ts';
import { Write } from '../src/model/session-writes.ts';

const policy = { pattern: '*', db: 0, stayDeletedMs: 600, droppedTotal: 0 };
const store = storeCommand('a', Uint8Array.of(1), {});
const deletion = { type: 'delete', ids: ['a'] } as const;

describe("the model's policies", () => {
  let history: History;
  const run = (command: ClientCommand): void => {
    const write = new Write(history.at(), history.position);
    assert.ok(write.run(command)?.ok);
    history.add(history.at(), write.changes, write.deletions);
  };

  beforeEach('delete a key under a policy, and remove the policy', () => {
    history = new History();
    history.add({ ...history.at(), policies: [policy] });
    run(store);
    run(deletion);
    assert.equal(staysDeleted(history.at(), 'a'), true);
    history.add({ ...history.at(), policies: [] });
  });

  it('forget a deletion once a transaction has created and deleted the key without a policy', () => {
    run({ type: 'txn', guards: [], thenDo: [store, deletion], elseDo: [] });
    history.add({ ...history.at(), policies: [policy] });
    assert.equal(staysDeleted(history.at(), 'a'), false);
  });

  it('forget a deletion whose tombstone outlasted a restore, once the key is deleted without a policy', () => {
    run(store);
    // After a restore, `PolicyHistory.settle` copies the tombstone of a key that is stored again.
    history.add(history.at(), [], [['a', history.at().timeMs]]);
    run(deletion);
    history.add({ ...history.at(), policies: [policy] });
    assert.equal(staysDeleted(history.at(), 'a'), false);
  });

  for (const [title, deletedAt, onNode, expected] of [
    ["move a deletion's time to the creation of a younger session that a restore has skipped", 0, {}, 1_001],
    ['move the time of a deletion that precedes the model too', undefined, {}, 1_001],
    ["accept no other change of a deletion's time by a restore", 0, { deletedAt: 1_002 }, 0],
    ['accept no change for a session that is as old as the deletion', 1_000, {}, 1_000],
    ['accept no loss of a final deletion by that restore', 0, { isFinal: false }, 0],
  ] as const) {
    it(title, () => {
      const policies = new PolicyHistory(history);
      if (deletedAt === undefined) {
        policies.inherit(['a']);
        policies.settle(() => ({ revision: 1, untilMs: 9_000, deletedAt: 0, isFinal: true }));
      } else policies.noteDeletions(new Map([['a', deletedAt]]), 1);
      history.add({ ...history.at(), timeMs: 1_000 });
      run(store);
      const backup = history.position;
      history.add(history.at(), [['a', undefined]], [['a', deletedAt ?? 0]]);
      policies.noteRestore({ mode: 'merge', backup });
      policies.settle(() => ({ revision: 2, untilMs: 9_000, deletedAt: 1_001, isFinal: true, ...onNode }));
      assert.equal(history.at().deletedAt('a'), expected);
    });
  }
});
