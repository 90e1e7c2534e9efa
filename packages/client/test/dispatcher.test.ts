// Tier: short
import assert from 'node:assert/strict';
import { createdInFuture, encodeErrorFrame, encodeQuery, type Failure, timeouts } from '@holdfast/protocol';
import { formatRequestId } from '../src/identity/identity.ts';
import type { Client, RequestOptions } from '../src/index.ts';
import { proxyOption, settingsOf } from '../src/options.ts';
import { Dispatcher } from '../src/requests/dispatcher.ts';
import { OpenRequest } from '../src/requests/open-request.ts';
import { GracefulAbort } from '../src/requests/signal-watch.ts';
import type { Outcome } from './fake-node.ts';
import { VirtualClient } from './virtual-client.ts';

const noQuorum: Failure = { code: 'NO_QUORUM', problem: 'no leader' };
const notReady: Failure = { code: 'NOT_READY', problem: 'starting' };
const overloaded: Failure = { code: 'OVERLOADED', problem: 'full' };
const timeout: Failure = { code: 'TIMEOUT', timeoutMs: 1 };
const expired: Failure = { code: 'CLIENT_EXPIRED' };
const forbidden: Failure = { code: 'FORBIDDEN', problem: 'no', hint: '' };
const revoked: Failure = { code: 'NOT_AUTHORISED', problem: 'revoked', hint: '' };
const missing: Failure = { code: 'NOT_FOUND', id: 'k' };
const message = { database: 0, isSharded: false, channel: Uint8Array.of(1), message: Uint8Array.of(2) };
const calls = {
  read: (client: Client) => client.get('k'),
  write: (client: Client) => client.store('k', 1),
  removal: (client: Client) => client.execute({ type: 'remove-member', nodeId: 1 }),
  batch: (client: Client) =>
    client.execute({ type: 'redis-publish-batch', publisher: new Uint8Array(16), first: 1, messages: [message] }),
};

describe('a client in virtual time', () => {
  let test: VirtualClient;
  beforeEach(() => {
    test = new VirtualClient();
  });
  const write = (id = 'k', options?: RequestOptions) => test.client.store(id, 1, options);
  const firstRequestId = () =>
    formatRequestId({
      clientId: test.got[0]?.hello.clientId ?? assert.fail(),
      createdMs: test.a.logTimeMs,
      sequence: 1,
    });

  /** Starts a call that the node does not answer. */
  async function held(call: Promise<unknown>): Promise<() => Promise<string>> {
    test.script.push('silence');
    assert.equal(await test.outcome(call, 0), 'pending');
    return () => test.outcome(call, 0);
  }

  async function connectToLeader(): Promise<void> {
    for (const node of [test.a, test.b]) node.leader = 'b:1';
    for (const id of ['x', 'y']) await test.outcome(write(id));
    test.got.length = 0;
  }

  describe('retries', () => {
    // Each case gives the call, the nodes' replies to its attempts, how it ends, and a trace of the attempts. In a trace,
    // `b 3:1` is an attempt at node b, under the client's third client ID, with sequence number 1. A request that needs
    // no deduplication has sequence number 0.
    const cases: readonly [keyof typeof calls, Outcome[], outcome: string, trace: string][] = [
      ['read', [missing], 'ok', 'a 1:0'],
      ['read', [expired], 'CLIENT_EXPIRED', 'a 1:0'],
      ['read', ['silence'], 'TIMEOUT', 'a 1:0'],
      ['read', [timeout, overloaded, 'silence'], 'OVERLOADED', 'a 1:0, a 1:0, a 1:0'],
      ['write', [missing], 'NOT_FOUND', 'a 1:1'],
      ['write', [noQuorum, noQuorum], 'ok', 'a 1:1, a 1:1, b 1:1'],
      ['write', [notReady], 'ok', 'a 1:1, b 1:1'],
      ['write', [overloaded, forbidden], 'FORBIDDEN', 'a 1:1, a 1:1'],
      ['write', [timeout, forbidden], 'OUTCOME_UNKNOWN after FORBIDDEN', 'a 1:1, a 1:1'],
      ['write', [timeout, missing], 'NOT_FOUND', 'a 1:1, a 1:1'],
      ['write', [timeout, expired], 'OUTCOME_UNKNOWN after CLIENT_EXPIRED', 'a 1:1, a 1:1'],
      ['write', [expired, 'silence'], 'OUTCOME_UNKNOWN', 'a 1:1, a 2:1'],
      ['write', [expired, expired, expired], 'NOT_READY', 'a 1:1, a 2:1, b 3:1'],
      ['removal', [overloaded, 'silence'], 'TIMEOUT', 'a 1:0, a 1:0'],
      ['batch', [timeout, forbidden], 'TIMEOUT', 'a 1:0, a 1:0'],
    ];
    for (const [name, script, outcome, trace] of cases) {
      it(`a ${name} that meets ${script.map((step) => Object(step).code ?? step)} until it ends with ${outcome}`, async () => {
        test.script.push(...script);
        const lastsToDeadline = script.includes('silence') || outcome === 'NOT_READY';
        assert.deepEqual(
          [await test.outcome(calls[name](test.client), lastsToDeadline ? 80 : 60), test.trace.join(', ')],
          [outcome, trace],
        );
      });
    }

    it('all waiting requests together, after a growing pause', async () => {
      test.script.push(overloaded, overloaded, overloaded);
      await test.outcome(Promise.all([write('x'), write('y')]));
      assert.deepEqual(
        test.got.map(({ atMs }) => atMs),
        [0, 0, 20, 20, 60],
      );
    });

    it('on the same connection after occasional refusals, or if it knows no other node', async () => {
      for (const [nodes, failure] of [
        ['a:1,b:1', noQuorum],
        ['a:1', notReady],
      ] as const) {
        test = new VirtualClient({ nodes });
        for (const id of ['x', 'y']) {
          test.script.push(failure);
          await test.outcome(write(id));
        }
        assert.deepEqual([test.a.hellos.length, test.a.got.length], [1, 4]);
      }
    });

    it("through its own node after the leader's first refusal", async () => {
      await connectToLeader();
      test.script.push(noQuorum);
      await test.outcome(write());
      assert.deepEqual(test.trace, ['b 1:3', 'a 1:3']);
    });

    const losses = [
      ['write', undefined, 'ok'],
      ['write', notReady, 'ok'],
      ['write', revoked, 'OUTCOME_UNKNOWN after NOT_AUTHORISED'],
      ['read', revoked, 'NOT_AUTHORISED'],
    ] as const;
    for (const [name, failure, outcome] of losses) {
      it(`${outcome === 'ok' ? 'a' : 'no'} ${name} whose connection ends with ${failure?.code ?? 'a crash'}`, async () => {
        const call = await held(calls[name](test.client));
        if (failure === undefined) test.a.breakAll();
        else test.got[0]?.channel.send(encodeErrorFrame(failure));
        assert.deepEqual([await call(), test.got.length], [outcome, outcome === 'ok' ? 2 : 1]);
      });
    }

    it('a refused password while another node is down, unless it belongs to a proxy', async () => {
      const proxy = { [proxyOption]: {} };
      for (const [options, refusal, outcome] of [
        [{}, revoked, 'pending'],
        [proxy, notReady, 'pending'],
        [proxy, revoked, 'NOT_AUTHORISED'],
      ] as const) {
        test = new VirtualClient(options);
        [test.a.refusal, test.b.refusal] = [refusal, notReady];
        const call = write();
        assert.deepEqual([await test.outcome(call, 1), await test.outcome(call)], [outcome, refusal.code]);
      }
    });
  });

  describe('replaces its client ID', () => {
    it('once for all refused writes, and then cannot resolve a write in doubt', async () => {
      test.script.push(timeout, createdInFuture(400), createdInFuture(400));
      const [doubtful, ...refused] = [write('x'), write('y'), write('z')];
      assert.equal(await test.outcome(Promise.all(refused), 0), 'ok');
      assert.deepEqual([test.trace.slice(3), test.a.hellos.length], [['a 2:1', 'a 2:2'], 1]);
      assert.equal(test.got[3]?.hello.createdMs, test.a.logTimeMs - 400);
      assert.equal(await test.outcome(doubtful, 20), 'OUTCOME_UNKNOWN after TIMEOUT');
      await assert.rejects(doubtful, { failure: { code: 'OUTCOME_UNKNOWN', requestId: firstRequestId() } });
    });

    it("without turning its caller's retry into a new write", async () => {
      test.script.push('silence', overloaded, createdInFuture(1));
      await test.outcome(write());
      assert.equal(
        await test.outcome(Promise.all([write('k', { requestId: firstRequestId() }), write('x')]), 20),
        'OUTCOME_UNKNOWN after OVERLOADED',
      );
    });

    it('on the connection to the leader too', async () => {
      await connectToLeader();
      test.script.push(createdInFuture(1), expired);
      assert.deepEqual(
        [await test.outcome(write()), test.trace.map((line) => line.slice(2))],
        ['ok', ['1:3', '2:1', '3:1']],
      );
      assert.equal(test.got[1]?.node, 'b');
    });

    const halfMs = timeouts.quietClientMs / 2;
    const activities: readonly [string, () => Promise<unknown>, isReplaced: boolean][] = [
      ['a read', () => test.outcome(test.client.get('k'), 0), true],
      [
        'a refused write and a read',
        () => {
          test.script.push(forbidden);
          return test.outcome(
            write().catch(() => test.client.get('k')),
            0,
          );
        },
        true,
      ],
      ['a pending read', () => held(test.client.get('x')), true],
      ['a retry by request ID', () => test.outcome(write('k', { requestId: firstRequestId() }), 0), true],
      ['a write', () => test.outcome(write(), 0), false],
      ['a pending write', () => held(write('x')), false],
    ];
    for (const [name, act, isReplaced] of activities) {
      it(`after four minutes, ${isReplaced ? 'despite' : 'but not after'} ${name} in between`, async () => {
        test.sleptMs += 2 * halfMs;
        await test.outcome(write(), 0);
        test.sleptMs += halfMs;
        await act();
        test.sleptMs += halfMs;
        test.script.push(forbidden);
        for (const id of ['y', 'z']) await test.outcome(write(id), 0);
        assert.match(test.trace.at(-1) ?? '', isReplaced ? /a 2:2/ : /a 1:4/);
      });
    }

    it('only four minutes after the deadline of an abandoned write, which it may have to fence', async () => {
      test.script.push('silence', forbidden);
      for (const sleptMs of [0, timeouts.quietClientMs - 1, 1]) {
        test.sleptMs += sleptMs;
        await test.outcome(write(), sleptMs === 0 ? 80 : 0);
      }
      // Node a gets sequence numbers 1 and 2 under the first client ID, and then 1 under the second.
      assert.deepEqual(test.trace, ['a 1:1', 'a 1:2', 'a 2:1']);
    });
  });

  describe('aborts', () => {
    it('with the reason of the signal, unless a write may have been applied', async () => {
      const controller = new AbortController();
      const { signal } = controller;
      const [sent, queued] = [await held(write('k', { signal })), await held(write('k', { signal }))];
      controller.abort('stop');
      assert.deepEqual(
        [await sent(), await queued(), await test.outcome(write('k', { signal }))],
        ['OUTCOME_UNKNOWN', 'stop', 'stop'],
      );
      assert.deepEqual([test.got.length, test.a.cancellations], [1, 1]);
    });

    for (const [end, outcome] of [
      [undefined, 'ok'],
      [forbidden, 'FORBIDDEN'],
      [overloaded, 'NOT_READY'],
      [expired, 'NOT_READY'],
      ['a crash', 'OUTCOME_UNKNOWN'],
    ] as const) {
      it(`gracefully by awaiting the attempt in flight, here ${Object(end).code ?? end ?? 'a success'}`, async () => {
        const controller = new AbortController();
        const call = await held(write('k', { signal: controller.signal }));
        controller.abort(new GracefulAbort(notReady));
        assert.deepEqual([await call(), test.a.cancellations], ['pending', 1]);
        if (end === 'a crash') test.a.breakAll();
        else test.answer(0, end);
        assert.deepEqual([await call(), test.got.length], [outcome, 1]);
      });
    }

    it('everything when it is closed, and leaves no timer or connection', async () => {
      await connectToLeader();
      test.script.push(overloaded, overloaded);
      const waiting = await held(Promise.all([write('x'), write('y')]));
      await test.outcome(test.client.close(), 0);
      assert.deepEqual([await waiting(), await test.outcome(write(), 0)], ['UNREACHABLE', 'UNREACHABLE']);
      assert.deepEqual([test.clock.pending, test.a.channels.size, test.b.channels.size], [0, 0, 0]);
    });
  });

  it('says why a write was never sent', async () => {
    await held(write('k', { timeoutMs: 1_000 }));
    assert.equal(await test.outcome(write()), 'OVERLOADED');
    test = new VirtualClient();
    test.a.silentHandshake = true;
    assert.equal(await test.outcome(write()), 'UNREACHABLE');
  });

  it('sends a queued request as soon as the one in flight has ended', async () => {
    test = new VirtualClient({ inFlightMax: 1 });
    assert.equal(await test.outcome(Promise.all([test.client.get('x'), test.client.get('y')]), 0), 'ok');
    await held(write('x', { timeoutMs: 10 }));
    assert.equal(await test.outcome(write('y'), 10), 'ok');
  });

  it('limits the number and the size of its pending requests', async () => {
    const body = encodeQuery({ type: 'get', id: 'k', stale: false });
    for (const limit of [{ inFlightMax: 1, waitingMax: 1 }, { openBytesMax: 2 * body.length }]) {
      const dispatcher = new Dispatcher(
        { ...settingsOf(test.options), ...limit },
        undefined,
        test.options.host ?? assert.fail(),
      );
      const read = () =>
        test.outcome(dispatcher.submit(new OpenRequest('get', body, [], 80, () => ({}), false, 0), undefined), 0);
      for (let round = 0; round < 2; round++)
        assert.deepEqual(await Promise.all([read(), read(), read()]), ['ok', 'ok', 'OVERLOADED']);
    }
  });

  it('keeps the response of an abandoned write after a refused retry, and takes no time from it', async () => {
    test.script.push('silence', forbidden, forbidden);
    await test.outcome(write());
    const requestId = firstRequestId();
    for (const options of [{ requestId }, {}, { requestId }]) await test.outcome(write('k', options), 0);
    assert.equal(test.client.clusterNowMs(), test.a.logTimeMs + 80);
    await test.outcome(write(), 0);
    assert.deepEqual(
      test.got.map(({ wire }) => wire.lowestUnanswered),
      [1, 1, 1, 1, 3],
    );
    assert.equal(test.client.clusterNowMs(), 2);
  });

  it("keeps an earlier client's connection until it is idle and another is needed", async () => {
    const retry = (digit: string) => write('k', { requestId: `${digit.repeat(32)}:5:1` });
    await held(retry('1'));
    for (const digit of '2232') {
      assert.equal(await test.outcome(retry(digit), 0), 'ok');
      test.sleptMs += timeouts.quietClientMs;
    }
    assert.deepEqual([test.a.hellos.length, test.a.channels.size], [4, 2]);
    await test.outcome(test.client.close(), 0);
    assert.equal(test.a.channels.size, 0);
  });
});
