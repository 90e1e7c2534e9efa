import { randomBytes } from 'node:crypto';
import { Client } from '@holdfast/client';
import {
  conformanceCases,
  largeStoreCases,
  outageCases,
} from '../../../packages/adapters/store-conformance/src/index.ts';
import { formatToken, verifierOf } from '../../../packages/protocol/src/index.ts';
import { LocalCluster } from '../../../test-kit/src/local-cluster.ts';
import { adapterStores, type ClosableStore } from './adapter-stores.ts';

describe('stores with a prefix token, on a cluster that demands one', () => {
  const clients = new Map<string, Client>();
  const stores: ClosableStore[] = [];
  let cluster: LocalCluster;

  before(async () => {
    const secret = randomBytes(32);
    cluster = await LocalCluster.start(3, { token: secret, staleReadGraceMs: 60_000 });
    await using root = new Client({ nodes: cluster.addresses, token: secret, timeoutMs: 30_000 });
    for (const name of Object.keys(adapterStores)) {
      const token = formatToken(name, randomBytes(32));
      const rights = { name, role: 'app', prefix: `${name}:`, db: null, validMs: null } as const;
      await root.execute({ type: 'create-token', ...rights, ...verifierOf(Buffer.from(token)) });
      clients.set(name, new Client({ nodes: cluster.addresses, token }));
      await clients.get(name)?.delete(`${name}:warm-up`, { timeoutMs: 30_000 });
    }
  });

  after(async () => {
    for (const store of stores) store.close?.();
    await Promise.all([...clients.values()].map((client) => client.close()));
    await cluster[Symbol.asyncDispose]();
  });

  function open(name: string, timeoutMs: number): ClosableStore {
    const store = adapterStores[name]!({ client: clients.get(name)!, prefix: `${name}:`, timeoutMs });
    stores.push(store);
    return store;
  }

  for (const adapter of Object.keys(adapterStores)) {
    describe(adapter, () => {
      for (const { level, name, run } of [...conformanceCases, ...largeStoreCases]) {
        // The other levels need `touch`, or a store that recognizes the objects that it has returned.
        if (adapter === 'express' || level === 'required' || level === 'optional')
          it(name, () => run(open(adapter, 30_000)));
      }
    });
  }

  for (const { name, run } of outageCases) {
    it(`each ${name}`, async () => {
      const outage = {
        begin: whenAllHaveCalled(clients.size, () => cluster.loseQuorum()),
        end: whenAllHaveCalled(clients.size, () => cluster.restart()),
      };
      // A client that has been idle may have to reconnect, which must not count against the short timeout below.
      for (const [adapter, client] of clients) await client.delete(`${adapter}:warm-up`, { timeoutMs: 30_000 });
      await Promise.all(
        [...clients.keys()].map((adapter) =>
          run(open(adapter, 6_000), outage).catch((cause) => Promise.reject(new Error(adapter, { cause }))),
        ),
      );
    });
  }
});

/** Lets the stores share one outage. */
function whenAllHaveCalled(callers: number, action: () => Promise<void>): () => Promise<void> {
  const waiting: ((done: Promise<void>) => void)[] = [];
  return () =>
    new Promise((resolve) => {
      if (waiting.push(resolve) < callers) return;
      const done = action();
      for (const release of waiting) release(done);
    });
}
