// Tier: short
import assert from 'node:assert/strict';
import {
  createdInFuture,
  type Failure,
  limits,
  type Operation,
  type ReplyTarget,
  type RequestError,
  type RequestIdentity,
  type RequestSink,
} from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { attachSink, testService } from '../../../test-kit/src/test-service.ts';
import { localPrincipal, Requester, type RequestService } from '../src/index.ts';

const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };
const overloaded: Failure = { code: 'OVERLOADED', problem: 'full' };
const notReady: Failure = { code: 'NOT_READY', problem: 'restarting' };
const noSpace: Failure = { code: 'NO_SPACE', problem: 'full' };
const timeout: Failure = { code: 'TIMEOUT', timeoutMs: 1 };
const forbidden: Failure = { code: 'FORBIDDEN', problem: 'out of scope', hint: '' };
const tooLarge: Failure = { code: 'TOO_LARGE', what: 'the value', sizeBytes: 2, sizeBytesMax: 1 };
const internal: Failure = { code: 'INTERNAL', problem: 'no reply' };
const expired: Failure = { code: 'CLIENT_EXPIRED' };

describe('a request that the node retries', () => {
  let clock: ManualClock;
  let service: RequestService;
  let requester: Requester;
  let attempts: { readonly identity: RequestIdentity; readonly target: ReplyTarget }[];
  /** Returned before anything is proposed. */
  let refusal: Failure | undefined;

  const sink: RequestSink = {
    submitQuery: () => {},
    submitWrite(identity, _code, _body, _timeoutMs, target, number) {
      if (refusal === undefined) attempts.push({ identity, target });
      else target.fail(number, refusal);
    },
  };

  beforeEach(() => {
    [clock, attempts, refusal] = [new ManualClock(), [], undefined];
    service = testService(sink, { clock });
    requester = new Requester(service, localPrincipal('test'), 1_000);
  });

  const write = (requestId?: string): Promise<Failure | undefined> =>
    requester.delete('k', requestId === undefined ? {} : { requestId }).then(
      () => undefined,
      (error: RequestError) => error.failure,
    );
  const succeed = (at = -1) => attempts.at(at)?.target.reply(0, 'delete', { deleted: 1, left: 0 });
  async function fail(failure: Failure): Promise<void> {
    attempts.at(-1)?.target.fail(0, failure);
    await clock.pass(100);
  }

  it('keeps its identity until it succeeds', async () => {
    const outcome = write();
    for (const failure of [overloaded, unknown, notReady]) await fail(failure);
    succeed();
    assert.equal(await outcome, undefined);
    assert.deepEqual(
      attempts.map(({ identity }) => identity),
      Array(4).fill(attempts[0]?.identity),
    );
  });

  for (const only of [notReady, overloaded, noSpace, forbidden]) {
    it(`reports ${only.code} if it was never proposed`, async () => {
      refusal = only;
      const outcome = write();
      await clock.pass(1_000);
      assert.deepEqual(await outcome, only);
    });
  }

  for (const later of [notReady, overloaded, noSpace, expired, forbidden, tooLarge]) {
    for (const first of [unknown, timeout, internal]) {
      it(`reports ${later.code} as an unknown outcome after a proposal ended in ${first.code}`, async () => {
        const outcome = write();
        refusal = later;
        await fail(first);
        await clock.pass(1_000);
        assert.equal((await outcome)?.code, 'OUTCOME_UNKNOWN');
      });
    }
  }

  it('reports OVERLOADED if that is what its replica answered to every attempt', async () => {
    const outcome = write();
    await fail(overloaded);
    await clock.pass(1_000);
    await fail(overloaded);
    assert.deepEqual(await outcome, overloaded);
  });

  it('asks again for the result of a write in doubt while the disks are full', async () => {
    const outcome = write();
    for (const failure of [unknown, noSpace]) await fail(failure);
    succeed();
    assert.equal(await outcome, undefined);
  });

  it('submits a deferred write under a new identity, for five seconds', async () => {
    const execution = requester.request({ type: 'execute', commands: 1, reads: 0, input: new Uint8Array(1) });
    const rejected = assert.rejects(execution, { code: 'OVERLOADED' });
    for (let i = 0; i < 10; i += 1) {
      await clock.pass(500);
      attempts.at(-1)?.target.reply(0, 'effects' as Operation, { outcome: 'retry', output: null });
    }
    await rejected;
    assert.deepEqual([attempts.length, attempts.at(-1)?.identity.sequence], [10, 10]);
  });

  it('can be repeated with its request id, and its reply stays cached until then', async () => {
    const outcome = write();
    await clock.pass(1_000);
    await fail(unknown);
    const failure = await outcome;
    assert.equal(failure?.code, 'OUTCOME_UNKNOWN');
    void write();
    assert.equal(attempts[1]?.identity.lowestUnanswered, 1);
    void write(failure.requestId);
    assert.deepEqual(attempts[2]?.identity, attempts[0]?.identity);
  });

  it('takes a new client id when the old one has expired or is from the future', async () => {
    void write();
    await fail(expired);
    await fail(createdInFuture(400));
    assert.equal(new Set(attempts.map(({ identity }) => identity.clientId)).size, 3);
    assert.equal(attempts[2]?.identity.createdMs, 600);
  });

  it('does not use a client id that was created while the node was starting', async () => {
    attachSink(service, sink, () => (refusal === undefined ? 5_000_000 : 0));
    refusal = notReady;
    void write();
    await clock.pass(200);
    refusal = undefined;
    await clock.pass(200);
    void write();
    assert.deepEqual(
      attempts.map(({ identity }) => identity.createdMs),
      [5_000_000, 5_000_000],
    );
  });

  it('renews an expired client id until its deadline, and then asks its caller to retry', async () => {
    const outcome = write();
    for (let i = 0; i < 4; i += 1) await fail(expired);
    assert.equal(attempts.length, 5);
    await clock.pass(590);
    await fail(expired);
    assert.equal((await outcome)?.code, 'NOT_READY');
  });

  it('reports that an earlier attempt was applied, although its result was dropped', async () => {
    const dropped: Failure = { code: 'RESULT_DROPPED', problem: 'applied' };
    const outcome = write();
    for (const failure of [unknown, dropped]) await fail(failure);
    assert.deepEqual([await outcome, attempts.length], [dropped, 2]);
  });

  it('stays within the windows of its client ids, and waits when all are full', async () => {
    const capacity = 8 * limits.clientWindow;
    for (let i = 0; i <= capacity; i += 1) void write();
    succeed(1);
    await clock.pass(100);
    assert.equal(attempts.length, capacity);
    succeed(0);
    await clock.pass(200);
    assert.deepEqual([attempts.length, attempts.at(-1)?.identity.lowestUnanswered], [capacity + 1, 3]);
  });

  it('ends when the node has stopped', async () => {
    const outcome = write();
    service.close();
    await fail(notReady);
    assert.deepEqual([await outcome, clock.pending], [notReady, 0]);
  });

  it('times out if it is a scan that takes too long', async () => {
    const rejected = assert.rejects(requester.count(), { code: 'TIMEOUT' });
    await clock.pass(2_000);
    await rejected;
  });
});
