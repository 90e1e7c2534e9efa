// Tier: short
/** When the dispatcher sends a request, and on which connection. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { mock } from 'node:test';
import { limits } from '@holdfast/protocol';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { Connection } from '../src/connections/connection.ts';
import { ReadyQueue } from '../src/overload/ready-queue.ts';
import { Dispatcher } from '../src/requests/dispatcher.ts';
import { OpenRequest } from '../src/requests/open-request.ts';
import { VirtualClient } from './virtual-client.ts';

describe("a client's dispatcher", () => {
  let test: VirtualClient;
  beforeEach(() => {
    test = new VirtualClient({ timeoutMs: 5_000 });
  });
  afterEach(() => mock.reset());
  const write = (id = 'k', options = {}) => test.client.store(id, 1, options);

  /** Returns the client's dispatcher, after a first write. */
  async function connect(): Promise<Dispatcher> {
    const { mock: submit } = mock.method(Dispatcher.prototype, 'submit');
    await test.outcome(write());
    return submit.calls[0]?.this as Dispatcher;
  }

  it('sends writes to a new leader b, and reads to a', async () => {
    await connect();
    for (const node of [test.b, test.a]) node.sendLeader('b:1');
    for (const id of ['x', 'y', 'z']) await test.outcome(write(id));
    await test.outcome(test.client.get('k'));
    assert.deepEqual(test.trace.slice(-2), ['b 1:4', 'a 1:0']);
    test.script.push('silence', 'silence');
    await test.outcome(Promise.all([write(), test.client.get('x', { stale: true })]), 200);
    assert.ok(test.a.probes > 0 && test.b.probes > 0, 'both silent nodes are probed');
  });

  it('does not dial the leader without leaderWrites', async () => {
    test = new VirtualClient({ leaderWrites: false });
    test.a.leader = 'b:1';
    for (const id of ['x', 'y', 'z']) await test.outcome(write(id));
    assert.deepEqual([test.a.got.length, test.b.hellos.length], [3, 0]);
  });

  it('leaves a drained node at once, but continues a backup there', async () => {
    await connect();
    test.script.push('silence');
    await test.outcome(test.client.execute({ type: 'backup-begin', since: null }), 0);
    test.a.advise('draining');
    await test.clock.pass(0);
    test.script.push('silence');
    await test.outcome(Promise.all([test.client.execute({ type: 'backup-end', backupId: 'b' }), test.client.get('k')]));
    assert.deepEqual(
      test.got.slice(2).map(({ node, request }) => `${node} ${request.type}`),
      ['a backup-end', 'b get'],
    );
  });

  it("extends the default timeout to suit the node's election timeout", async () => {
    test.a.extensions = { electionTimeoutMs: 1_000 };
    assert.equal((await connect()).defaultTimeoutMs, 7_000);
  });

  it('sends what waits behind a full channel as soon as that has drained', async () => {
    const dispatcher = await connect();
    const isFree = mock.getter(Connection.prototype, 'isFree', () => false);
    const waiting = write();
    assert.equal(await test.outcome(waiting, 0), 'pending');
    isFree.mock.restore();
    dispatcher.onDrain();
    assert.equal(await test.outcome(waiting, 0), 'ok');
  });

  it('dials for as long as any request waits, and no longer', async () => {
    for (const node of [test.a, test.b]) node.refusal = { code: 'NOT_READY', problem: 'starting' };
    void Promise.allSettled([test.client.get('x', { timeoutMs: 10 }), test.client.get('y', { timeoutMs: 500 })]);
    await test.clock.pass(100);
    test.a.hellos.length = 0;
    const dials = async (withinMs: number) => test.clock.pass(withinMs).then(() => test.a.hellos.splice(0).length > 0);
    assert.deepEqual([await dials(400), await dials(1_000)], [true, false]);
  });

  it('holds a deletion, but no retry, until it can fence an abandoned write', async () => {
    test.script.push('silence', 'silence');
    await test.outcome(Promise.all([test.client.deleteByUser('ann'), write('k', { timeoutMs: 10 })]), 10);
    const deletion = test.client.delete('k');
    assert.equal(await test.outcome(deletion, 0), 'pending');
    test.script.push({ answer: { deleted: 0, left: 0 } });
    test.a.breakAll();
    assert.deepEqual([await test.outcome(deletion, 0), test.got.at(-1)?.wire.lowestUnanswered], ['ok', 4]);
  });

  it('lets no small cached response overtake a large one, except in a retry', async () => {
    const dispatcher = await connect();
    const { body } = test.got[0]?.wire ?? assert.fail();
    const submit = (share: number) =>
      dispatcher.submit(
        new OpenRequest('store', body, [], 80, () => ({}), false, share * limits.clientKeptBytesMax),
        undefined,
      );
    test.script.push({ code: 'TIMEOUT', timeoutMs: 1 });
    const calls = [0.25, 0.5, 0.5, 0, 0.125].map(submit);
    const outcomes = () => Promise.all(calls.map((call) => test.outcome(call, 0)));
    assert.deepEqual(await outcomes(), ['pending', 'ok', 'pending', 'ok', 'pending']);
    assert.equal(await test.outcome(Promise.all(calls), 20), 'ok');
  });

  it('counts the response of a take by its real size', async () => {
    const dispatcher = await connect();
    test.script.push('silence', { answer: { id: 'x', data: test.client.encodeValue('x'.repeat(100)), metadata } });
    await test.outcome(Promise.all([write(), test.client.take('x')]), 0);
    const { body } = test.got[0]?.wire ?? assert.fail();
    const large = new OpenRequest('store', body, [], 80, () => ({}), false, limits.clientKeptBytesMax - 100);
    assert.equal(await test.outcome(dispatcher.submit(large, undefined), 0), 'pending');
  });

  it("keeps an abandoned take's response through an election", async () => {
    test.script.push('silence', { code: 'NO_QUORUM', problem: 'no leader' });
    await test.outcome(test.client.take('x', { timeoutMs: 10 }));
    assert.deepEqual([await test.outcome(write()), test.got[2]?.wire.lowestUnanswered], ['ok', 1]);
  });

  it('forgets a request and its signal when the session is missing or the reply is unreadable', async () => {
    const dispatcher = await connect();
    const { signal } = new AbortController();
    test.script.push({ code: 'NOT_FOUND', id: 'k' });
    await test.outcome(test.client.get('k', { signal }), 0);
    const unreadable = new OpenRequest(
      'get',
      test.got[1]?.wire.body ?? assert.fail(),
      [],
      80,
      () => assert.fail(),
      false,
      0,
    );
    assert.equal(await test.outcome(dispatcher.submit(unreadable, signal), 0), 'ERR_ASSERTION');
    assert.deepEqual([dispatcher.isIdle, getEventListeners(signal, 'abort')], [true, []]);
  });

  it('tells the queue of writes about replies, timeouts, and the writes that wait for their session', async () => {
    const [replies, timeouts] = (['onReply', 'onOverdue'] as const).map(
      (name) => mock.method(ReadyQueue.prototype, name).mock,
    );
    await connect();
    const queue = replies?.calls[0]?.this as ReadyQueue;
    test.script.push('silence');
    void Promise.allSettled([
      write('k', { timeoutMs: 20 }),
      test.client.get('k'),
      test.client.get('k', { timeoutMs: 10 }),
      write('k', { timeoutMs: 10 }),
      write(),
    ]);
    for (const blocked of [2, 1, 0]) {
      assert.equal(queue.blocked, blocked);
      await test.clock.pass(10);
    }
    assert.equal(timeouts?.callCount(), 3);
  });
});
