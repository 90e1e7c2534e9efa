// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Failure, RequestError } from '@holdfast/protocol';
import type { ClientApi } from '../src/index.ts';
import { KeyStore } from '../src/index.ts';

describe('the order of calls to a key store', () => {
  let sent: string[];
  let failure: Failure | undefined;
  let store: KeyStore;
  beforeEach(() => {
    sent = [];
    failure = undefined;
    const call = (name: string) => async () => {
      sent.push(name);
      await sleep(1);
      if (failure !== undefined) throw new RequestError(failure);
      sent.push(`${name} ended`);
    };
    const client = { get: call('get'), store: call('put'), delete: call('delete'), deleteMatching: call('clear') };
    store = new KeyStore({ client: client as unknown as ClientApi }, 'key:');
  });

  it('lets no deletion overtake a write that waited for a clearing', async () => {
    for (let ticks = 0; ticks < 8; ticks++) {
      sent.length = 0;
      const cleared = store.clear();
      const put = store.put('a', 1);
      await cleared;
      for (let tick = 0; tick < ticks; tick++) await undefined;
      await Promise.all([put, store.delete('a')]);
      assert.ok(sent.indexOf('put') < sent.indexOf('delete'), `after ${ticks} microtasks: ${sent}`);
    }
  });

  it('clears only after the writes that were called before', async () => {
    await Promise.all([store.put('a', 1), store.clear(), store.put('b', 1), store.clear()]);
    const round = ['put', 'put ended', 'clear', 'clear ended'];
    assert.deepEqual(sent, [...round, ...round]);
  });

  it('reports success for a write or deletion whose reply was dropped', async () => {
    failure = { code: 'RESULT_DROPPED', problem: 'applied' };
    await store.put('a', 1);
    assert.equal(await store.delete('a'), true);
  });
});
