// Tier: short
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { localPrincipal, Requester, Sender } from '@holdfast/frontend';
import type { Failure, Operation, ReplyTarget } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { encodeDeferral, encodeOutput } from '../src/execution/codec.ts';
import { OutcomeUnknown, withoutRetry } from '../src/execution/problems.ts';
import type { Outcome } from '../src/execution/unit.ts';
import { ok, ReplyError } from '../src/protocol/reply.ts';
import { testDispatcher } from './test-dispatcher.ts';
import { environment, unitsOf } from './test-units.ts';

describe('Redis writes that the cluster does not simply apply', () => {
  function submit(lines: readonly string[], respond: (target: ReplyTarget) => void): Promise<readonly Outcome[]> {
    const replica = testService({
      submitQuery: () => assert.fail('no query is sent'),
      submitWrite: (_identity, _code, _body, _timeoutMs, target) => respond(target),
    });
    const requester = new Requester(replica, localPrincipal('test'));
    const units = unitsOf(requester, lines);
    return new Promise((done) =>
      testDispatcher(setImmediate, environment).submit({ requester, units, sizeBytes: 0, done }),
    );
  }

  it('are acknowledged only once deferred effects have been applied', async () => {
    const responses = ['retry', 'retry', 'applied'];
    const outcomes = await submit(['SET a 1', 'SET b 1'], (target) =>
      target.reply(0, 'effects' as Operation, { outcome: responses.shift(), output: new Uint8Array(0) }),
    );
    assert.deepEqual([outcomes, responses], [[{ reply: ok }, { reply: ok }], []]);
  });

  it('name the limit of the state machine that they exceed', async () => {
    const failure = { code: 'TOO_LARGE', what: 'the stored data', sizeBytes: 9, sizeBytesMax: 8 } as const;
    const [outcome] = await submit(['INCR a'], (target) => target.fail(0, failure));
    assert.match(String(outcome?.reply), /ERR the stored data.*nothing was written/);
  });

  it('do not make a slow script count as fast', async () => {
    const sent: { sizeBytes: number; target: ReplyTarget }[] = [];
    const replica = testService({
      submitQuery: () => assert.fail('no query is sent'),
      submitWrite: (_identity, _code, body, _timeoutMs, target) => void sent.push({ sizeBytes: body.length, target }),
    });
    const requester = new Requester(replica, localPrincipal('test'));
    const [dispatcher, units] = [testDispatcher(queueMicrotask, environment), unitsOf(requester, ['EVAL return 1'])];
    for (let run = 0; run < 5; run += 1) dispatcher.submit({ requester, units, sizeBytes: 0, done: () => {} });
    await new Promise(setImmediate);
    const output = encodeOutput([{ reply: 1 }], units, 60);
    sent[0]?.target.reply(0, 'effects' as Operation, { outcome: 'applied', output });
    await new Promise(setImmediate);
    sent[1]?.target.fail(0, { code: 'VALIDATION', problem: 'refused', hint: '' });
    await new Promise(setImmediate);
    // The third request still has one script, and the others wait for their turn.
    assert.deepEqual(
      sent.map(({ sizeBytes }) => sizeBytes),
      Array(3).fill(sent[0]?.sizeBytes),
    );
  });

  it('leave their clients waiting until the leader has executed one of their commands', async () => {
    /** Two clients share a request, which is answered after 600 ms, and close after 1 s. */
    async function areLateAfter(output: Uint8Array): Promise<boolean[]> {
      const time = new ManualClock();
      const sent: ReplyTarget[] = [];
      const replica = testService(
        {
          submitQuery: () => assert.fail('no query is sent'),
          submitWrite: (_identity, _code, _body, _timeoutMs, target) => void sent.push(target),
        },
        { clock: time },
      );
      const dispatcher = testDispatcher(queueMicrotask, environment);
      const senders = [1, 2].map(() => new Sender(replica.pauses, time.monotonicMs()));
      for (const sender of senders) {
        const requester = new Requester(replica, localPrincipal('test'), 3_000, sender);
        dispatcher.submit({ requester, units: unitsOf(requester, ['INCR a']), sizeBytes: 0, done() {} });
      }
      await new Promise(setImmediate);
      await time.pass(600);
      sent[0]?.reply(0, 'effects' as Operation, { outcome: 'applied', output });
      await new Promise(setImmediate);
      await time.pass(400);
      for (const sender of senders) sender.onClose(time.monotonicMs(), false);
      return senders.map((sender) => sender.isLate(time.monotonicMs()));
    }
    assert.deepEqual(await areLateAfter(encodeDeferral(0, 1_048_576)), [true, true]);
    assert.deepEqual(await areLateAfter(encodeOutput([{ reply: 1 }], [])), [false, true]);
    assert.deepEqual(await areLateAfter(encodeOutput([{ reply: 1 }, { reply: 2 }], [])), [false, false]);
  });

  it('are not repeated if their reply was dropped', async () => {
    let requests = 0;
    const [outcome] = await submit(['INCR a'], (target) => {
      requests += 1;
      target.fail(0, { code: 'RESULT_DROPPED', problem: 'dropped' });
    });
    assert.ok(outcome?.reply instanceof OutcomeUnknown);
    assert.equal(requests, 1);
  });
});

describe('large writes of many connections', () => {
  /** Twenty large writes and one of 5 kB, each of which the cluster fails. Counts those that it gets at once, and in all. */
  async function refuse(failure: Failure, done: (at: number, reply: string) => void): Promise<number[]> {
    const sent: ReplyTarget[] = [];
    const replica = testService({
      submitQuery: () => assert.fail('no query is sent'),
      submitWrite: (_identity, _code, _body, _timeoutMs, target) => void sent.push(target),
    });
    const requester = new Requester(replica, localPrincipal('test'), 0);
    const dispatcher = testDispatcher(queueMicrotask, environment);
    for (const [i, sizeBytes] of [...Array(20).fill(1_048_576), 5_000].entries()) {
      const units = unitsOf(requester, [`SET k${i} v`]);
      dispatcher.submit({ requester, units, sizeBytes, done: ([outcome]) => done(i, String(outcome?.reply)) });
    }
    await new Promise(setImmediate);
    const atOnce = sent.length;
    for (const target of sent) {
      target.fail(0, failure);
      await new Promise(setImmediate);
    }
    return [atOnce, sent.length];
  }

  it('wait for each other, so that none times out in flight, and small ones pass them', async () => {
    const ended: number[] = [];
    assert.deepEqual(await refuse({ code: 'VALIDATION', problem: 'refused', hint: '' }, (i) => ended.push(i)), [4, 21]);
    assert.deepEqual(ended, [0, 1, 2, 20, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
  });

  it('fail together in an outage', async () => {
    const replies: string[] = [];
    const problem = 'no quorum; nothing was written';
    assert.deepEqual(await refuse({ code: 'NO_QUORUM', problem }, (_, reply) => replies.push(reply)), [4, 4]);
    assert.deepEqual(replies, Array(21).fill(`ReplyError: LOADING ${problem}`));
    const { message } = withoutRetry(new ReplyError(`LOADING ${problem}`));
    assert.equal(message, 'ERR no quorum; nothing was written by this command');
  });

  it('pass large scripts that wait for their turn', async () => {
    const submitWrite = mock.fn();
    const requester = new Requester(
      testService({ submitWrite, submitQuery: () => assert.fail() }),
      localPrincipal('test'),
      0,
    );
    const dispatcher = testDispatcher(queueMicrotask, environment);
    for (const unit of unitsOf(requester, [...Array(20).fill('EVAL return 1'), 'SET k v']))
      dispatcher.submit({ requester, units: [unit], sizeBytes: 1_048_576, done() {} });
    await new Promise(setImmediate);
    assert.equal(submitWrite.mock.callCount(), 2, 'the first script, and SET');
  });
});
