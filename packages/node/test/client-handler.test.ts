import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import {
  clientFeatures,
  decodeResponse,
  type Extensions,
  encodeReadClock,
  limits,
  nodeAuthCode,
  operationCodes,
  verifierOf,
} from '@holdfast/protocol';
import { createHost } from '@holdfast/transport';
import { createDialler } from '@holdfast/transport/dialler';
import { settled } from '../../../test-kit/src/manual-clock.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { bytes } from '../../replica/test/messages.ts';
import type { SimulatedChannel } from '../../simulation/src/host/channel.ts';
import { ClientListener } from '../src/clients/client-listener.ts';
import { code, get, slowlog, status, store, TestClient } from './client-fixtures.ts';
import { clock, connect, dial, emptyStatus, handler, meters, serve, sink, useHandler } from './served-handler.ts';

const token = new TextEncoder().encode('a secret');

describe('client handler', () => {
  useHandler();

  it('welcomes a client with what it needs to begin', async () => {
    serve();
    const { welcome } = await connect();
    assert.equal(welcome?.clusterId, 'cluster');
    assert.equal(welcome?.logTimeMs, 77);
    assert.equal(welcome?.leader, '127.0.0.1:7400');
    assert.deepEqual([welcome?.tokenRequired, welcome?.authCode], [false, null]);
  });

  it('hands writes and queries to the sink in their order', async () => {
    serve();
    const client = await connect();
    await client.send(store(1), get(2), store(3));
    assert.deepEqual(
      sink.submitted.map(({ number, operationCode, query, timeoutMs }) => [
        number,
        operationCode ?? query?.type,
        timeoutMs,
      ]),
      [
        [1, operationCodes.store, 1_000],
        [2, 'get', 500],
        [3, operationCodes.store, 1_000],
      ],
    );
  });

  it('gives each write of a proxy a share of the window, and any other client one share', async () => {
    serve();
    const startedOf = async (extensions: Extensions): Promise<number> => {
      const client = await connect({ extensions: { ...clientFeatures, ...extensions } });
      const before = sink.submitted.length;
      await client.send(store(1), store(2), store(3), store(4));
      return sink.submitted.length - before;
    };
    await withThresholds({ 'frontend.admissionWindow': 1 }, async () => {
      assert.equal(await startedOf({}), 1);
      assert.equal(await startedOf({ proxy: '1.2.0', proxyId: 'not a name' }), 4);
    });
    assert.match(handler.proxies.join(), /^1\.2\.0 \S+ \?$/);
  });

  it('gives a new client the log time of its welcome as creation time, and keeps that of an older one', async () => {
    serve();
    const fresh = await connect();
    await fresh.send(store(1));
    const older = await dial();
    await older.hello({ createdMs: 12, clientId: bytes(16, 5) });
    await older.send(store(8));
    assert.deepEqual(sink.submitted[0]?.identity, {
      clientId: bytes(16),
      createdMs: 77,
      sequence: 1,
      lowestUnanswered: 1,
    });
    assert.deepEqual(sink.submitted[1]?.identity, {
      clientId: bytes(16, 5),
      createdMs: 12,
      sequence: 8,
      lowestUnanswered: 1,
    });
  });

  it('times each request from its frame to its reply, and counts how it ended', async () => {
    serve();
    const client = await connect();
    await client.send(store(1), get(2));
    await clock.pass(7);
    for (const { target, number, query } of sink.submitted) {
      if (query === undefined) target.reply(number, 'store', metadata);
      else target.fail(number, { code: 'NOT_FOUND', id: 'session' });
    }
    await settled();
    const { requests } = meters;
    assert.deepEqual([requests.writes.sumMs, requests.reads.sumMs], [7, 7]);
    const ended = requests.counts().filter(({ count }) => count > 0);
    assert.deepEqual(
      ended.map(({ operation, outcome }) => `${operation} ${outcome}`),
      ['store ok', 'get NOT_FOUND'],
    );
  });

  it('times requests until their replies leave, also those that came after the first reply of the turn', async () => {
    const turn: (() => void)[] = [];
    serve({ soon: (run) => turn.push(run) });
    const client = await connect();
    for (const number of [1, 2]) {
      await clock.pass(4);
      await client.send(get(number));
      sink.submitted.at(-1)?.target.fail(number, { code: 'NOT_FOUND', id: 'session' });
    }
    await clock.pass(5);
    for (const run of turn) run();
    assert.equal(meters.requests.reads.sumMs, 9 + 5);
  });

  it('sends the replies of one turn in one frame, in any order', async () => {
    serve();
    const client = await connect();
    await client.send(store(1), store(2), get(3));
    for (const { target, number, query } of [...sink.submitted].reverse()) {
      if (query === undefined) target.reply(number, 'store', metadata);
      else target.fail(number, { code: 'NOT_FOUND', id: 'session' });
    }
    await settled();
    assert.equal(client.replyFrames, 1);
    assert.deepEqual(
      client.replies.map(({ number }) => number),
      [3, 2, 1],
    );
    assert.equal(code(client.replies[0]), 'NOT_FOUND');
    const [, second] = client.replies;
    assert.ok(second?.ok);
    assert.deepEqual(decodeResponse('store', second.body), metadata);
  });

  for (const [what, request, expected] of [
    ['a bad id', store(1, { id: '' }), 'VALIDATION'],
    ['a negative time to live', store(1, { ttlMs: -1 }), 'VALIDATION'],
    ['too much data', store(1, { data: bytes(8 * 1_048_576 + 1) }), 'TOO_LARGE'],
    ['a body that is none', { ...store(1), body: bytes(5, 0xc1) }, 'VALIDATION'],
    ['no sequence', { ...store(1), sequence: 0, lowestUnanswered: 0 }, 'VALIDATION'],
    ["a command of the cluster's own", { ...store(1), operationCode: operationCodes.expire }, 'NOT_SUPPORTED'],
    ['an unknown operation', { ...get(1), operationCode: 127 }, 'NOT_SUPPORTED'],
  ] as const) {
    it(`answers a request with ${what} at once, and the others as usual`, async () => {
      serve();
      const client = await connect();
      // As after an extended handshake.
      for (const end of [client.channel, (client.channel as SimulatedChannel).far])
        end.frameBytesMax = limits.frameBytesMax;
      await client.send(request, { ...get(2), number: 2 });
      assert.equal(code(client.replies[0]), expected);
      assert.equal(client.isClosed, false);
      assert.deepEqual(
        sink.submitted.map(({ number }) => number),
        [2],
      );
    });
  }

  it('answers each request once, and no longer when the client is gone', async () => {
    serve();
    const client = await connect();
    await client.send(store(1), store(2));
    const [first, second] = sink.submitted;
    first?.target.reply(1, 'store', metadata);
    first?.target.fail(1, { code: 'INTERNAL', problem: 'twice' });
    await settled();
    assert.equal(client.replies.length, 1);
    client.channel.abort(new Error('gone'));
    await settled();
    second?.target.reply(2, 'store', metadata);
    await settled();
    assert.equal(client.replies.length, 1);
    assert.equal(handler.connections, 0);
  });

  it('refuses more than 4,096 open requests of one client', async () => {
    serve();
    const client = await connect();
    await client.send(...Array.from({ length: 4_100 }, (_, i) => get(i)));
    assert.equal(sink.submitted.length, 4_096);
    assert.deepEqual(client.replies.map(code), ['OVERLOADED', 'OVERLOADED', 'OVERLOADED', 'OVERLOADED']);
    sink.submitted[0]?.target.fail(0, { code: 'NOT_FOUND', id: 'x' });
    await client.send(get(9_000));
    assert.equal(sink.submitted.length, 4_097, 'a response frees capacity');
  });

  it('refuses more than 16 MiB of open requests of one client', async () => {
    serve();
    const client = await connect();
    for (let i = 1; i <= 17; i++) await client.send(store(i, { data: bytes(1_048_576) }));
    assert.equal(sink.submitted.length, 1, 'the others wait for capacity in the window');
    assert.equal(handler.openRequests, 15);
    assert.deepEqual(client.replies.map(code), ['OVERLOADED', 'OVERLOADED']);
  });

  it('does not read from a client that does not read, and bounds what waits for it', async () => {
    serve();
    const client = await connect();
    await client.send(...Array.from({ length: 100 }, (_, i) => get(i)));
    client.channel.pause();
    const data = bytes(1_000_000);
    for (const { target, number } of sink.submitted) target.reply(number, 'get', { id: 's', data, metadata });
    await settled();
    await client.send(get(500));
    assert.equal(sink.submitted.length, 100, 'nothing more is read');
    client.channel.resume();
    await settled();
    const responded = client.replies.filter(({ ok }) => ok).length;
    assert.ok(responded >= 15 && responded <= 19, `${responded} answers of 1 MB were kept`);
    assert.equal(client.replies.length, 100, 'the others were refused, not lost');
    assert.equal(sink.submitted.length, 101, 'read again');
  });

  it('does not read from a proxy that leaves its clock frames unread', async () => {
    serve();
    const proxy = await connect({ extensions: { ...clientFeatures, proxy: '1.0.0' } });
    await proxy.send(get(1), get(2), get(3), get(4));
    proxy.channel.pause();
    // Clock frames are tiny, so other replies fill most of the 4 MiB that may wait.
    const data = bytes(1_048_576 - 512);
    for (const { target, number } of sink.submitted) target.reply(number, 'get', { id: 's', data, metadata });
    await settled();
    await proxy.send(get(5));
    assert.equal(sink.submitted.length, 5, 'the other replies do not stop the reading');
    for (let i = 0; i < 2_048; i++) proxy.channel.send(encodeReadClock());
    await proxy.send(get(6));
    assert.equal(sink.submitted.length, 5, 'nothing more is read');
    proxy.channel.resume();
    await settled();
    assert.equal(sink.submitted.length, 6, 'read again');
  });

  it('splits replies of one turn that do not fit one frame', async () => {
    serve();
    const client = await connect();
    await client.send(...Array.from({ length: 6 }, (_, i) => get(i)));
    const data = bytes(1_000_000);
    for (const { target, number } of sink.submitted) target.reply(number, 'get', { id: 's', data, metadata });
    await settled();
    assert.equal(client.replies.filter(({ ok }) => ok).length, 6);
    assert.ok(client.replyFrames >= 2);
  });

  it('refuses the client of another cluster', async () => {
    serve();
    const client = await dial();
    await client.hello({ clusterId: 'other' });
    assert.deepEqual(client.refused, { code: 'WRONG_CLUSTER', expected: 'other', actual: 'cluster' });
    assert.equal(client.isClosed, true);
  });

  it('refuses a client older than 0.11.0 with a final error that names the step', async () => {
    serve();
    const first = await dial();
    await first.hello({ nonce: bytes(32) });
    const tenth = await connect({ extensions: { memberUpdates: true, largeFrames: true, adviceNotices: true } });
    for (const { refused, welcome, isClosed } of [first, tenth]) {
      assert.deepEqual([refused?.code, welcome, isClosed], ['UPGRADE_REQUIRED', undefined, true]);
      assert.match(JSON.stringify(refused), /older than 0\.11\.0: upgrade this one/);
    }
  });

  describe('with a token', () => {
    it('serves a client from another machine that proves it', async () => {
      serve({ token, loopback: false });
      const client = await connect({ secret: token });
      const expected = nodeAuthCode(verifierOf(token), client.transcript ?? assert.fail());
      assert.deepEqual(client.welcome?.authCode, expected, 'the node proves itself too');
      await client.send(get(1));
      assert.equal(sink.submitted.length, 1);
    });

    it('refuses a wrong auth code', async () => {
      serve({ token, loopback: false });
      const client = await connect({ secret: bytes(8) });
      assert.equal(client.refused?.code, 'NOT_AUTHORISED');
    });

    it('refuses requests before the auth code', async () => {
      serve({ token, loopback: false });
      const client = await connect({ extensions: undefined });
      await client.send(get(1));
      assert.equal(sink.submitted.length, 0);
      assert.equal(client.isClosed, true);
    });

    it('requires no token from local clients, but refuses a wrong one', async () => {
      serve({ token });
      const client = await connect();
      await client.send(get(1));
      assert.equal(sink.submitted.length, 1);
      assert.equal((await connect({ secret: bytes(8) })).refused?.code, 'NOT_AUTHORISED');
    });
  });

  it('serves no other machine without a token', async () => {
    serve({ loopback: false });
    const client = await connect();
    assert.equal(client.refused?.code, 'NOT_AUTHORISED');
  });

  it('closes a channel that is silent for five seconds, sends noise, or uses a number twice', async () => {
    serve();
    const silent = await dial();
    await clock.pass(5_100);
    assert.equal(silent.isClosed, true);
    const noisy = await connect();
    noisy.channel.send(bytes(50, 4));
    await settled();
    assert.equal(noisy.refused?.code, 'UPGRADE_REQUIRED');
    const confused = await connect();
    await confused.send(get(1), get(1));
    assert.equal(confused.refused?.code, 'VALIDATION');
  });

  it('accepts large frames only from authenticated clients', async () => {
    serve();
    const host = await createHost({ listen: '127.0.0.1:0' });
    new ClientListener(host).open((channel) => handler.accept(channel));
    const dialler = createDialler();
    const dialHost = async () =>
      new TestClient(await dialler.dial(host.address ?? '', '/holdfast/client/1', { peerId: host.peerId }));
    try {
      const outsider = await dialHost();
      outsider.channel.send(bytes(5_000));
      while (!outsider.isClosed) await sleep(2);
      assert.equal(outsider.refused, undefined, 'it was not even read');
      const client = await dialHost();
      await client.hello();
      while (client.welcome === undefined) await sleep(2);
      await client.send(store(1, { data: bytes(100_000) }));
      while (sink.submitted.length === 0) await sleep(2);
    } finally {
      await dialler.close();
      await host.close();
    }
  });

  it('refuses more than a thousand clients, and notifies all when the node stops', async () => {
    serve();
    const first = await connect();
    for (let i = 1; i < 1_000; i++) await dial();
    const surplus = await connect();
    await surplus.send(get(1), status(2));
    assert.deepEqual(surplus.replies.map(code), ['OVERLOADED']);
    assert.equal(surplus.refused?.code, 'OVERLOADED');
    handler.close();
    await settled();
    assert.equal(first.refused?.code, 'NOT_READY');
    assert.equal(handler.connections, 0);
  });

  it('with 1,000 clients an operator still sees the status; each has a minute, and idle ones are evicted', async () => {
    serve();
    for (let i = 0; i < 1_000; i++) await connect();
    const operator = await connect();
    await operator.send(status(1));
    assert.equal(sink.submitted.at(-1)?.query?.type, 'status');
    sink.submitted.at(-1)?.target.reply(1, 'status', emptyStatus);
    await settled();
    assert.equal(operator.replies[0]?.ok, true);
    await operator.send(slowlog(2));
    assert.equal(sink.submitted.at(-1)?.query?.type, 'slowlog');
    const idle: TestClient[] = [];
    for (let i = 0; i < 17; i++) idle.push(await connect());
    assert.deepEqual(
      [operator, ...idle].flatMap((client, at) => (client.refused === undefined ? [] : [at])),
      [1, 2],
    );
    assert.equal(handler.connections, 1_016);
    await clock.pass(60_000);
    assert.equal(operator.refused?.code, 'OVERLOADED');
    assert.equal(handler.connections, 1_000);
  });
});
