// Tier: short
import assert from 'node:assert/strict';
import { storesOf } from '../../../../test-kit/src/stores/stores.ts';
import { useVirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { type SessionFields, SessionStore } from '../src/index.ts';

describe("a user's devices", () => {
  const nodes = useVirtualNodes();
  const open = storesOf(SessionStore, nodes);
  const user = (session: SessionFields) => session.user as string;

  it('cannot be listed or ended without the option user, which would find none', async () => {
    const { store } = open();
    await store.save('phone', { user: 'ann' }, 60_000);
    for (const call of [
      store.destroyByUser('ann'),
      store.devices('ann'),
      store.destroyDevice('ann', 'a'),
      store.ids('ann'),
    ])
      await assert.rejects(call, { code: 'VALIDATION', message: /user option/ });
    assert.deepEqual(await store.ids(), ['phone']);
  });

  for (const options of [{}, { hashIds: true }, { format: 'json' }] as const) {
    it(`are listed without their session IDs, and ended only by their user, with ${JSON.stringify(options)}`, async () => {
      const [{ store }, { store: other }] = [open({ user, ...options }), open({ user, ...options })];
      await store.save('phone', { user: 'ann', agent: 'Phone' }, 60_000);
      await nodes.sleep(10);
      await store.save('laptop', { user: 'ann', agent: 'Laptop' }, 60_000);
      await store.save('desk', { user: 'bob' }, 60_000);
      await other.save('phone', { user: 'ann' }, 60_000);
      const devices = await store.devices('ann', 'laptop');
      assert.deepEqual(
        devices.map(({ fields, isCurrent }) => [fields.agent, isCurrent]),
        [
          ['Phone', false],
          ['Laptop', true],
        ],
      );
      const id = devices[0]?.id ?? '';
      assert.equal(await store.read(id), undefined);
      const refused = [store.destroyDevice('bob', id), store.destroyDevice('', id), other.destroyDevice('ann', id)];
      assert.deepEqual(await Promise.all(refused), [false, false, false]);
      assert.deepEqual([await store.destroyDevice('ann', id), await store.destroyDevice('ann', id)], [true, false]);
      assert.deepEqual([await store.read('phone'), (await store.devices('ann')).length], [undefined, 1]);
      assert.deepEqual(await store.devices(undefined as never), []);
    });
  }

  it('are listed without an access, unlike a read', async () => {
    const { store, metadata } = open({ user });
    await store.save('phone', { user: 'ann' }, 600_000);
    const before = await metadata();
    const lastUseAfter = async (call: () => Promise<unknown>): Promise<number> => {
      await nodes.sleep(30_000);
      await call();
      await nodes.sleep(30_000);
      return Number((await store.devices('ann'))[0]?.lastUsedAt);
    };
    assert.equal(await lastUseAfter(() => store.devices('ann')), before?.lastAccessedAt);
    assert.deepEqual(await metadata(), before);
    assert.ok((await lastUseAfter(() => store.read('phone'))) > Number(before?.lastAccessedAt));
  });
});
