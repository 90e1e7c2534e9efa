// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Failure, type FieldChanges, RequestError } from '@holdfast/protocol';
import { metadata } from '../../../../test-kit/src/metadata.ts';
import { SaveChain, SaveChains, SessionStore, type SessionStoreOptions, type StoreClient } from '../src/index.ts';

describe('a failed logout', () => {
  it('a save that waits does not bring a destroyed session back when a second destroy fails', async () => {
    const failure = new RequestError({ code: 'NO_QUORUM', problem: 'no majority answers' });
    for (const destroyed of [
      [true, false],
      [false, true],
    ]) {
      const results = [...destroyed];
      let saves = 0;
      const client = {
        store: async () => {
          saves += 1;
          await sleep(10);
          throw failure;
        },
        delete: async () => {
          if (results.shift() !== true) throw failure;
        },
      };
      const store = new SessionStore({ client: client as unknown as StoreClient });
      const chain = new SaveChains().of({}, 's');
      const first = store.save('s', {}, null, chain);
      const waiting = store.save('s', {}, null, chain);
      const destroys = await Promise.allSettled([store.destroy('s'), store.destroy('s')]);
      assert.deepEqual(
        destroys.map(({ status }) => status === 'fulfilled'),
        destroyed,
      );
      await assert.rejects(first, failure);
      assert.equal(await waiting, undefined);
      assert.equal(saves, 1);
      store.close();
    }
  });
});

/** A cluster in memory, whose `store` calls can be made to fail. */
class FakeCluster {
  readonly sessions = new Map<string, unknown>();
  /** For the next `store` calls: the failure, and whether the write is applied nevertheless. */
  readonly faults: { readonly failure: Failure; readonly isApplied?: boolean }[] = [];
  readonly store: SessionStore;

  constructor(options: Partial<SessionStoreOptions> = {}) {
    const { sessions, faults } = this;
    const client = {
      async store(id: string, data: unknown) {
        const fault = faults.shift();
        await sleep(1);
        if (fault === undefined || fault.isApplied === true) sessions.set(id, data);
        if (fault !== undefined) throw new RequestError(fault.failure);
        return metadata;
      },
      async save(id: string, _revision: number, { set }: FieldChanges) {
        if (sessions.has(id)) sessions.set(id, { ...Object(sessions.get(id)), ...set });
        return { metadata: sessions.has(id) ? metadata : null, conflicts: 0 };
      },
      getRaw: async (id: string) => (sessions.has(id) ? { id, data: sessions.get(id), metadata } : undefined),
      decodeValue: (data: unknown) => data,
      delete: async (id: string) => Number(sessions.delete(id)),
      deleteMatching: async () => sessions.clear(),
      async *listAll() {},
    };
    const user = () => 'ada';
    this.store = new SessionStore({ client: client as unknown as StoreClient, prefix: '', user, ...options });
  }
}

const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: 'first' };
const dropped: Failure = { code: 'RESULT_DROPPED', problem: 'applied' };

describe('a new session', () => {
  let cluster: FakeCluster;
  let chain: SaveChain;
  const save = (count: number) => cluster.store.save('s', { count }, null, chain);
  beforeEach(() => {
    cluster = new FakeCluster({ userLimit: { sessions: 1, whenFull: 'drop-oldest' } });
    chain = new SaveChain('s');
  });
  afterEach(() => cluster.store.close());

  const logouts = {
    destroy: (store: SessionStore) => store.destroy('s'),
    destroyByUser: (store: SessionStore) => store.destroyByUser('ada'),
    clear: (store: SessionStore) => store.clear(),
  };
  for (const [name, logOut] of Object.entries(logouts)) {
    describe(`stays deleted after ${name}`, () => {
      it('if its first save is still evicting sessions at the user limit', async () => {
        cluster.faults.push({ failure: { code: 'USER_LIMIT', user: 'ada', sessionsMax: 1 } });
        await Promise.all([save(1), logOut(cluster.store)]);
        assert.equal(cluster.sessions.size, 0);
      });

      for (const failure of [unknown, { code: 'NO_QUORUM', problem: 'no majority answers' } as const]) {
        it(`if it is saved again after ${failure.code}`, async () => {
          cluster.faults.push({ failure });
          await assert.rejects(save(1));
          await logOut(cluster.store);
          assert.equal(await save(2), undefined);
          assert.equal(cluster.sessions.size, 0);
        });
      }
    });
  }

  it('is deleted by destroyByUser if its first save is pending', async () => {
    await Promise.all([save(1), cluster.store.destroyByUser('ada')]);
    assert.equal(cluster.sessions.size, 0);
  });

  it('is not affected by the logout of another session or user', async () => {
    cluster.faults.push({ failure: unknown });
    await assert.rejects(save(1));
    await Promise.all([cluster.store.destroy('other'), cluster.store.destroyByUser('bob')]);
    await save(2);
    assert.deepEqual(cluster.sessions.get('s'), { count: 2 });
  });

  for (const failure of [{ code: 'CLIENT_EXPIRED' } as const, dropped]) {
    describe(`whose first save is repeated and meets ${failure.code}`, () => {
      beforeEach(async () => {
        cluster.faults.push({ failure: unknown, isApplied: true }, { failure });
        await assert.rejects(save(1));
      });

      it('stays deleted after a logout in another process', async () => {
        cluster.sessions.clear();
        assert.deepEqual([await save(2), await save(3)], [undefined, undefined]);
        assert.equal(cluster.sessions.size, 0);
      });

      it('is saved if it exists', async () => {
        await save(2);
        assert.deepEqual(cluster.sessions.get('s'), { count: 2 });
      });
    });
  }

  it('is saved although the reply was dropped', async () => {
    cluster.faults.push({ failure: dropped, isApplied: true });
    assert.notEqual(await save(1), undefined);
  });

  it('stays deleted if its object is saved under another ID in between', async () => {
    const [chains, session] = [new SaveChains(), {}];
    const saveAs = (id: string) => cluster.store.save(id, { id }, null, chains.of(session, id));
    await saveAs('s');
    await saveAs('t');
    await cluster.store.destroy('s');
    await saveAs('s');
    assert.deepEqual([...cluster.sessions.keys()], ['t']);
  });
});

describe('a write whose reply was dropped', () => {
  const writes: Record<string, (store: SessionStore) => Promise<unknown>> = {
    'a first save': (store) => store.save('s', { count: 1 }, null),
    'a later save': async (store) => store.save('s', { count: 1 }, null, (await store.read('s'))?.baseline),
    'a replacement': (store) => store.recreate('s', { count: 1 }, null, 'count', () => true),
  };
  for (const [name, write] of Object.entries(writes)) {
    it(`is not reported as refused if the read after ${name} is`, async () => {
      const refusal = new RequestError({ code: 'OVERLOADED', problem: 'not executed' });
      let isApplied = false;
      const apply = async () => {
        isApplied = true;
        throw new RequestError(dropped);
      };
      const getRaw = async (id: string) => (isApplied ? Promise.reject(refusal) : { id, data: {}, metadata });
      const client = { store: apply, save: apply, txn: apply, getRaw, decodeValue: (data: unknown) => data };
      const store = new SessionStore({ client: client as unknown as StoreClient });
      await assert.rejects(write(store), { code: 'TIMEOUT', cause: refusal });
    });
  }
});
