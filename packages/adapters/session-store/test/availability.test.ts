import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Failure, RequestError } from '@holdfast/protocol';
import { metadata } from '../../../../test-kit/src/metadata.ts';
import { SessionStore, type StoreClient } from '../src/index.ts';

const noQuorum: Failure = { code: 'NO_QUORUM', problem: 'no majority answers' };

describe('a session store during an outage', () => {
  let failure: Failure | undefined;
  let scope: string;
  let sent: string[];
  let events: boolean[];
  let client: StoreClient;
  let store: SessionStore;

  beforeEach(() => {
    [failure, scope, sent, events] = [noQuorum, 'sess:', [], []];
    const send = (name: string) => async (id: string, options?: { stale?: boolean }) => {
      sent.push(name);
      if (!id.startsWith(scope)) throw new RequestError({ code: 'FORBIDDEN', problem: 'out of scope', hint: '' });
      if (failure !== undefined && options?.stale !== true) throw new RequestError(failure);
      return { id, metadata };
    };
    client = {
      ...Object.fromEntries(['getRaw', 'meta', 'save', 'touch', 'delete'].map((name) => [name, send(name)])),
      store: send('store'),
      listAll: () => ({ next: () => send('list')(scope) }),
      decodeValue: () => ({ user: 'ada' }),
    } as unknown as StoreClient;
    const onAvailability = (isAvailable: boolean) => events.push(isAvailable);
    store = new SessionStore({ client, onUnavailable: 'stale-read', touchAfterMs: 0, onAvailability });
  });
  afterEach(() => store.close());

  async function nextProbe(): Promise<void> {
    sent = [];
    while (!sent.includes('meta')) await sleep(20);
  }

  for (const prefix of ['sess:', 'sess:eu-']) {
    it(`reports one outage and one recovery with a token for ${prefix}`, async () => {
      scope = prefix;
      await store.read('eu-1');
      await nextProbe();
      assert.deepEqual(events, [false]);
      failure = undefined;
      await nextProbe();
      assert.deepEqual(events, [false, true]);
    });
  }

  it('takes neither a refusal nor a call without a request for a recovery', async () => {
    await store.read('a');
    failure = { code: 'OVERLOADED', problem: 'the client has too many requests' };
    await nextProbe();
    await store.destroyByUser(null as never);
    assert.deepEqual(events, [false]);
  });

  it('reports no second outage for a call that began during the first', async () => {
    await store.read('a');
    let timeOut = (): void => {};
    client.delete = () =>
      new Promise((_, reject) => {
        timeOut = () => reject(new RequestError(noQuorum));
      });
    const late = store.destroy('a');
    failure = undefined;
    await store.save('b', {}, null);
    timeOut();
    await assert.rejects(late);
    assert.deepEqual(events, [false, true]);
  });

  it('skips a touch that is refused for overload only if an outage has been reported meanwhile', async () => {
    const overloaded: Failure = { code: 'OVERLOADED', problem: 'the client has too many requests' };
    failure = overloaded;
    await assert.rejects(store.touch('a', 60_000), { code: 'OVERLOADED' });
    await assert.rejects(store.read('a'), { code: 'OVERLOADED' });
    failure = noQuorum;
    client.touch = async () => {
      await store.read('b');
      throw new RequestError(overloaded);
    };
    await store.touch('a', 60_000);
    assert.deepEqual(events, [false]);
  });

  it('skips touches and saves without changes in stale-read mode, and fails other saves', async () => {
    failure = undefined;
    const { fields, baseline } = (await store.read('a')) ?? assert.fail();
    failure = noQuorum;
    assert.equal(await store.save('a', fields, 60_000, baseline), baseline);
    sent = [];
    assert.equal(await store.save('a', fields, 60_000, baseline), baseline);
    await store.touch('a', 60_000, baseline);
    assert.deepEqual(sent, []);
    await assert.rejects(store.save('a', { user: 'bob' }, 60_000, baseline), { code: 'NO_QUORUM' });
  });
});
