import assert from 'node:assert/strict';
import type { Client, RequestOptions } from '@holdfast/client';
import { RequestError } from '@holdfast/protocol';
import type { SessionData } from 'express-session';
import { useVirtualNodes, type VirtualNodes } from '../../../../test-kit/src/stores/virtual-nodes.ts';
import { HoldfastStore } from '../src/index.ts';
import { code, dataAt } from './session-data.ts';

type Fields = SessionData & Record<string, unknown>;

/** How the next write fails: its response is lost, it never arrives, or it is refused. */
type Fate = 'answer-lost' | 'request-lost' | 'forgotten' | 'refused' | undefined;

/** A client whose writes meet what a test wants of them, and which repeats them as the cluster does: once. */
function unreliable(nodes: VirtualNodes, prefix: string) {
  const fates: Fate[] = [];
  const sent: string[] = [];
  const results = new Map<string, Promise<unknown>>();
  const write = async (name: string, call: (options: RequestOptions) => Promise<unknown>, options: RequestOptions) => {
    const { requestId, ...rest } = options;
    sent.push(requestId === undefined ? name : `${name} again`);
    const fate = fates.shift();
    if (fate === 'refused') {
      await nodes.sleep(20);
      throw new RequestError({ code: 'NO_QUORUM', problem: 'none' });
    }
    if (fate === 'forgotten') throw new RequestError({ code: 'CLIENT_EXPIRED' });
    const known = requestId ?? `request-${sent.length}`;
    const result = results.get(known) ?? (fate === 'request-lost' ? undefined : call(rest));
    if (result !== undefined) results.set(known, result);
    if (fate === undefined) return result;
    await result;
    throw new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: known });
  };
  const wrapped = new Proxy(nodes.client, {
    get(target, name) {
      if (name === 'store') {
        return (id: string, value: unknown, options: RequestOptions) =>
          write('store', (rest) => target.store(id, value, rest), options);
      }
      if (name === 'save') {
        return (...[id, revision, changes, options = {}]: Parameters<Client['save']>) =>
          write('save', (rest) => target.save(id, revision, changes, rest), options);
      }
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const open = (options: object = {}) => new HoldfastStore({ ...nodes.options, client: wrapped, prefix, ...options });
  return { fates, sent, open };
}

describe('a save whose outcome is not known', () => {
  const nodes = useVirtualNodes();
  const data = dataAt(nodes.nowMs);
  let count = 0;
  const setUp = (options: object = {}) => {
    const { fates, sent, open } = unreliable(nodes, `unknown-${++count}:`);
    const store = open(options);
    const read = async () => ((await store.get('s')) ?? assert.fail('no session')) as Fields;
    return { fates, sent, store, read };
  };

  it('is resolved before the next, so a reverted field is reverted whether or not the save was applied', async () => {
    for (const fate of ['answer-lost', 'request-lost', 'forgotten'] as const) {
      for (const conflict of ['merge', 'last-write', 'reject'] as const) {
        const { fates, store, read } = setUp({ conflict });
        await store.set('s', data({ seat: 'none' }));
        const mine = await read();
        if (fate === 'forgotten') fates.push('request-lost', 'forgotten');
        else fates.push(fate);
        await assert.rejects(store.set('s', Object.assign(mine, { seat: '12A' })), code('OUTCOME_UNKNOWN'));
        await store.set('s', Object.assign(mine, { seat: 'none' }));
        assert.equal((await read()).seat, 'none', `${fate} ${conflict}`);
      }
    }
  });

  it('does not conflict with later saves of the same request', async () => {
    const { fates, store, read } = setUp({ conflict: 'reject' });
    await store.set('s', data({ n: 0 }));
    const mine = await read();
    fates.push('answer-lost');
    await assert.rejects(store.set('s', Object.assign(mine, { n: 1 })), code('OUTCOME_UNKNOWN'));
    await store.set('s', Object.assign(mine, { n: 2 }));
    assert.equal((await read()).n, 2);
  });

  it('stays unknown until the cluster answers', async () => {
    const { fates, sent, store, read } = setUp();
    await store.set('s', data({ n: 0 }));
    const mine = await read();
    fates.push('answer-lost', 'refused');
    await assert.rejects(store.set('s', Object.assign(mine, { n: 1 })), code('OUTCOME_UNKNOWN'));
    await assert.rejects(store.set('s', Object.assign(mine, { n: 0 })), code('NO_QUORUM'));
    await store.set('s', mine);
    assert.equal((await read()).n, 0);
    assert.deepEqual(sent, ['store', 'save', 'save again', 'save again', 'save']);
  });

  it('does not block later saves if it was refused', async () => {
    const { fates, store, read } = setUp({ conflict: 'reject' });
    await store.set('s', data({ n: 0, other: 0 }));
    const [mine, others] = [await read(), await read()];
    fates.push('request-lost');
    await assert.rejects(store.set('s', Object.assign(mine, { n: 1 })), code('OUTCOME_UNKNOWN'));
    await store.set('s', Object.assign(others, { n: 5 }));
    await store.set('s', Object.assign(mine, { n: 0, other: 1 }));
    const { n, other } = await read();
    assert.deepEqual([n, other], [5, 1]);
  });

  it('does not bring back a new session that another process destroyed', async () => {
    const { fates, store } = setUp();
    const mine = data({ user: 'ada' });
    fates.push('answer-lost');
    await assert.rejects(store.set('s', mine), code('OUTCOME_UNKNOWN'));
    await nodes.client.delete(`unknown-${count}:s`);
    await store.set('s', mine);
    assert.equal(await store.get('s'), null);
  });
});

describe('a new session that is destroyed while its saves are in flight', () => {
  const nodes = useVirtualNodes();
  const data = dataAt(nodes.nowMs);

  it('stays destroyed, though the first of them failed', async () => {
    for (const fate of ['refused', 'request-lost'] as const) {
      const { fates, open } = unreliable(nodes, `${fate}:`);
      const store = open();
      const dropped: string[] = [];
      store.on('dropped', (id: string) => dropped.push(id));
      const mine = data({ user: 'ada' });
      fates.push(fate);
      const first = store.set('s', mine);
      const second = store.set('s', mine);
      await Promise.all([assert.rejects(first), store.destroy('s'), second]);
      assert.equal(await store.get('s'), null);
      assert.deepEqual(dropped, ['s']);
      await store.set('s', data({ user: 'bob' }));
      assert.equal(((await store.get('s')) as Fields | null)?.user, 'bob', 'another session of the same id');
    }
  });
});

describe('the deadline of a touch', () => {
  const nodes = useVirtualNodes();
  const data = dataAt(nodes.nowMs);

  it('includes the wait for an earlier save', async () => {
    const store = new HoldfastStore({ ...nodes.options, timeoutMs: 2_000 });
    await store.set('s', data({ n: 1 }));
    const mine = (await store.get('s')) as Fields;
    nodes.setLinks('requests', 'stalled');
    const startMs = nodes.nowMs();
    void store.set('s', Object.assign(mine, { n: 2 }));
    await assert.rejects(store.touch('s', Object.assign(mine, { cookie: data().cookie })), RequestError);
    assert.ok(nodes.nowMs() - startMs <= 2_002);
  });

  it('includes the read of a session in the json format', async () => {
    const store = new HoldfastStore({ ...nodes.options, format: 'json', timeoutMs: 400 });
    await store.set('s', data());
    assert.ok((await nodes.timeWithOneLateReply(() => store.touch('s', data()), 300)) <= 402);
  });
});
