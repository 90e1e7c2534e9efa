// Tier: short
import assert from 'node:assert/strict';
import { useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { SessionStore, type SessionStoreOptions } from '../src/index.ts';

const fieldsOf = (count: number, value: unknown) =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`f${i}`, value]));

describe('sessions of web frameworks', () => {
  const nodes = useVirtualNodes();
  let count = 0;
  const open = (options: Partial<SessionStoreOptions> = {}) => {
    const told: unknown[] = [];
    const store = new SessionStore({
      ...nodes.options,
      prefix: `kept${++count}:`,
      onSaved: (saved) => told.push(saved),
      ...options,
    });
    return { store, told };
  };
  const read = async (store: SessionStore) => (await store.read('s')) ?? assert.fail('no session');

  describe('with unusual and very many fields', () => {
    const long = 'x'.repeat(513);

    for (const [what, kept] of [
      ['half an emoji, as text and as the name of a field', { q: '🎉'.slice(0, 1), ['🎉'.slice(1)]: 1 }],
      ['a key __proto__ in a request body', JSON.parse('{"body":{"__proto__":{"a":1}},"__proto__":2}')],
      ['lists nested 200 deep', { deep: JSON.parse(`${'['.repeat(200)}${']'.repeat(200)}`) }],
      ['a name of 513 characters', { [long]: 1 }],
      ['1,500 fields', fieldsOf(1_500, 'a')],
    ] as const) {
      it(`${what}: kept by the first save and by later ones, and can be removed`, async () => {
        const { store, told } = open();
        const expected = (more: object) => JSON.stringify({ ...more, ...(kept as object) });
        await store.save('s', { user: 'ann', ...(kept as object) }, null);
        let session = await read(store);
        assert.equal(JSON.stringify(session.fields), expected({ user: 'ann' }));
        const emptied = await store.save('s', { user: 'ann' }, null, session.baseline);
        assert.deepEqual((await read(store)).fields, { user: 'ann' });
        // From what the save left, as a second save of the same request.
        await store.save('s', { user: 'ann', ...(kept as object) }, null, emptied);
        session = await read(store);
        assert.equal(JSON.stringify(session.fields), expected({ user: 'ann' }));
        await store.save('s', { ...session.fields, user: 'bob' }, null, session.baseline);
        assert.equal(JSON.stringify((await read(store)).fields), expected({ user: 'bob' }));
        assert.deepEqual(told, []);
      });
    }

    it('1,500 changed fields: what another request saved meanwhile stays, and a logout wins', async () => {
      const { store, told } = open();
      await store.save('s', { user: 'ann', n: 1 }, 60_000);
      const [mine, other] = [await read(store), await read(store)];
      await store.save('s', { user: 'ann', n: 2, cart: ['book'] }, 60_000, other.baseline);
      const saved = await store.save('s', { user: 'ann', n: 3, ...fieldsOf(1_500, 1) }, 60_000, mine.baseline);
      assert.deepEqual((await read(store)).fields, { user: 'ann', n: 3, cart: ['book'], ...fieldsOf(1_500, 1) });
      assert.deepEqual(told, [{ id: 's', conflicts: 1, isDropped: false }]);
      await store.destroy('s');
      assert.equal(await store.save('s', { ...fieldsOf(1_500, 2) }, 60_000, saved), undefined);
      assert.equal(await store.read('s'), undefined);
    });

    it('1,500 changed fields at once by two requests: both are kept, or one is refused', async () => {
      for (const conflict of ['merge', 'reject', 'last-write'] as const) {
        const { store } = open({ conflict });
        await store.save('s', { user: 'ann' }, null);
        const { baseline } = await read(store);
        const saves = await Promise.allSettled(
          ['a', 'b'].map((value) =>
            store.save('s', { user: 'ann', ...fieldsOf(1_500, value), [value]: 1 }, null, baseline),
          ),
        );
        const { fields } = await read(store);
        assert.equal(saves.filter(({ status }) => status === 'rejected').length, conflict === 'reject' ? 1 : 0);
        assert.equal(Number('a' in fields) + Number('b' in fields), conflict === 'merge' ? 2 : 1, conflict);
      }
    });
  });
});
