import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { SessionStore } from '../../packages/adapters/session-store/src/index.ts';
import { ClusterProcess } from '../src/cluster-process.ts';

/** Each round has three logins and three logouts. */
const ROUNDS = 170;

describe('racing logins and logouts of one user in two applications', () => {
  let cluster: ClusterProcess;
  let clients: Client[] = [];
  before(async () => {
    cluster = await ClusterProcess.start(3);
    clients = cluster.addresses.map((nodes) => new Client({ nodes, leaderWrites: false, timeoutMs: 30_000 }));
  });
  after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await cluster?.[Symbol.asyncDispose]();
  });

  for (const whenFull of ['drop-oldest', 'reject'] as const) {
    it(`never exceed a limit with ${whenFull}, and never end the other's session`, async () => {
      const user = `ann-${whenFull}`;
      const options = { user: () => user, userLimit: { sessions: 1, whenFull }, timeoutMs: 30_000 };
      const [blog, ...shops] = clients.map(
        (client, index) => new SessionStore({ ...options, client, prefix: index === 0 ? 'blog:' : 'shop:' }),
      );
      const watch = clients[0]!.watch({ user });
      await watch.begin();

      /** Returns how many sessions were refused, or had ended before their logout. */
      async function visit(store: SessionStore, device: number): Promise<number> {
        let lost = 0;
        for (let round = 0; round < ROUNDS; round++) {
          const id = `${device}-${round}`;
          await sleep((round * (device + 1)) % 5);
          await store.save(id, {}, null).catch((error) => assert.equal(error.code, 'USER_LIMIT'));
          if (!(await store.tryDestroy(id))) lost += 1;
        }
        return lost;
      }
      const [ofBlog, ...ofShops] = await Promise.all([blog!, ...shops].map(visit));
      assert.equal(ofBlog, 0);
      assert.ok(Math.max(...ofShops) > 0, "the shop's logins have met its limit");

      await clients[0]!.store(user, {}, { user });
      const live = new Set<string>();
      for await (const { type, id } of watch) {
        if (id === user) break;
        if (type === 'create' && id.startsWith('shop:')) live.add(id);
        if (type === 'delete') live.delete(id);
        assert.ok(live.size <= 1, [...live].join(' '));
      }
    });
  }
});
