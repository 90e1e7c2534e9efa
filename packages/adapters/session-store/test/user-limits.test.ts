// Tier: short
import assert from 'node:assert/strict';
import type { UserLimit } from '@holdfast/protocol';
import { useVirtualNodes, type VirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { SaveChain, SessionStore, type SessionStoreOptions } from '../src/index.ts';

const single: UserLimit = { sessions: 1, whenFull: 'drop-oldest' };
/** Spans the round trips of a login. */
const delaysMs = Array.from({ length: 40 }, (_, step) => step / 2);

function open(nodes: VirtualNodes, prefix: string, options: Partial<SessionStoreOptions> = {}): SessionStore {
  return new SessionStore({ ...nodes.options, prefix, user: (session) => session.user as string, ...options });
}

describe('a device limit in one of two applications that share users', () => {
  const nodes = useVirtualNodes();

  for (const format of ['fields', 'json'] as const) {
    it(`never evicts the other application's concurrent login, in the format ${format}`, async () => {
      const [shop, blog] = [open(nodes, 'shop:', { userLimit: single, format }), open(nodes, 'blog:')];
      for (const delayMs of delaysMs) {
        const user = `ann-${delayMs}`;
        await shop.save(`${user}-old`, { user }, null);
        const toBlog = nodes.sleep(delayMs).then(() => blog.save(user, { user }, null));
        await Promise.all([shop.save(user, { user }, null), toBlog]);
        assert.deepEqual([await shop.ids(user), await blog.ids(user)], [[user], [user]]);
      }
    });
  }

  it("is not raised by the other application's concurrent logout", async () => {
    const [shop, blog] = [
      open(nodes, 'shop:', { userLimit: { sessions: 1, whenFull: 'reject' } }),
      open(nodes, 'blog:'),
    ];
    for (const delayMs of delaysMs) {
      const user = `ann-${delayMs}`;
      await blog.save(user, { user }, null);
      const logins = ['phone', 'laptop'].map((device) => shop.save(`${user}-${device}`, { user }, null));
      await Promise.allSettled([...logins, nodes.sleep(delayMs).then(() => blog.destroy(user))]);
      assert.equal((await shop.ids(user)).length, 1);
    }
  });
});

describe('a login with a device limit', () => {
  const nodes = useVirtualNodes({ nodes: 3 });

  it("evicts only the store's own sessions", async () => {
    const [shop, blog] = [open(nodes, 'shop:', { userLimit: single }), open(nodes, 'blog:')];
    await blog.save('blog', { user: 'ann' }, null);
    for (const id of ['phone', 'laptop']) await shop.save(id, { user: 'ann' }, null);
    assert.deepEqual([await shop.ids(), await blog.ids()], [['laptop'], ['blog']]);
  });

  it('fails no login whose connection breaks', async () => {
    const shop = open(nodes, 'shop:', { userLimit: single });
    await shop.save('phone', { user: 'ann' }, null);
    nodes.setLinks('requests', 'stalled');
    const login = shop.save('laptop', { user: 'ann' }, null);
    await nodes.sleep(20);
    const { network } = nodes.cluster.world;
    for (const { name } of nodes.cluster.machines) network.setLink('client', name, 'broken');
    await nodes.sleep(20);
    nodes.setLinks('requests', 'open');
    await login;
    assert.deepEqual(await shop.ids(), ['laptop']);
  });

  it('repeats a login with an unknown outcome without undoing its logout', async () => {
    const shop = open(nodes, 'shop:', { userLimit: single, timeoutMs: 200 });
    const other = open(nodes, 'shop:', { client: nodes.connect() });
    const outcomes = new Set<boolean>();
    await shop.read('any');
    for (const delayMs of delaysMs) {
      const user = `ann-${delayMs}`;
      const chain = new SaveChain(user);
      const stalled = nodes.sleep(delayMs).then(() => nodes.setLinks('replies', 'stalled'));
      const [login] = await Promise.allSettled([shop.save(user, { user }, null, chain), stalled]);
      nodes.setLinks('replies', 'open');
      await nodes.sleep(200);
      const wasStored = await other.tryDestroy(user);
      if (login.status === 'rejected') outcomes.add(wasStored);
      await shop.save(user, { user, cart: 1 }, null, chain);
      assert.equal((await other.read(user)) === undefined, wasStored, user);
    }
    assert.ok(outcomes.has(true), 'no login was stored without a reply');
  });

  it('keeps a login ahead of the read or logout that follows it without waiting', async () => {
    const shop = open(nodes, 'shop:', { userLimit: single });
    void shop.save('phone', { user: 'ann' }, null);
    assert.deepEqual((await shop.read('phone'))?.fields, { user: 'ann' });
    const anonymous = await shop.save('laptop', {}, null);
    await Promise.all([shop.save('laptop', { user: 'ann' }, null, anonymous), shop.destroyByUser('ann')]);
    assert.deepEqual(await shop.ids(), []);
  });

  it('creates no session that was destroyed during its first request', async () => {
    const shop = open(nodes, 'shop:', { userLimit: single });
    await Promise.all([shop.save('phone', { user: 'ann' }, null), shop.destroy('phone')]);
    assert.deepEqual(await shop.ids(), []);
  });
});
