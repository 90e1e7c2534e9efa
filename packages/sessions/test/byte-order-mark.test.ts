// Tier: short
import assert from 'node:assert/strict';
import { type Command, encodeCommandBody, operationCodes } from '@holdfast/protocol';
import { additions, edit, effects } from './collection-harness.ts';
import { audit, openAtVersion, store } from './harness.ts';
import { switchToVersion4 } from './version-switch.ts';

const plain = 'k'.repeat(62);
const marked = `\uFEFF${plain}`;
const deletion = { type: 'delete', ids: [marked] } as const;
const deletions: Readonly<Record<string, Command>> = {
  alone: deletion,
  'in a transaction': { type: 'txn', guards: [], thenDo: [deletion], elseDo: [] },
  'as an effect': effects(deletion),
  'with a scoped token': {
    type: 'scoped-delete',
    prefix: '',
    db: 0,
    users: [],
    operationCode: operationCodes.delete,
    body: encodeCommandBody(deletion),
  },
};

describe('an ID that begins with a byte order mark', () => {
  for (const [how, command] of Object.entries(deletions)) {
    it(`is deleted ${how} from version 4, and loses the mark in an older log`, async () => {
      const node = await openAtVersion(3);
      const remaining = () => {
        node.applyAll(2, [store(plain), store(marked), command]);
        return [plain, marked].filter((id) => node.machine.get(id) !== undefined);
      };
      assert.deepEqual(remaining(), [marked]);
      switchToVersion4(node);
      assert.deepEqual(remaining(), [plain]);
    });
  }

  it('names a list of its own', async () => {
    const node = await openAtVersion(3);
    switchToVersion4(node);
    node.done(2, effects(edit(marked, 'list', null, additions('list', 1))));
    node.done(2, effects(edit(plain, 'list', null, additions('list', 1_000))));
    node.done(2, effects(edit(marked, 'list', marked, additions('list', 1))));
    node.done(2, effects({ type: 'delete', ids: [plain] }));
    while (node.machine.hasGarbage) node.done(3, { type: 'reclaim', pages: 100 });
    assert.ok((node.machine.get(marked)?.collectionBytes ?? 0) < 20);
    await audit(node.machine);
  });
});
