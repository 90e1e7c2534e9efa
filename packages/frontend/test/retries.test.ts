import assert from 'node:assert/strict';
import {
  bornTooLate,
  type Failure,
  limits,
  type ReplyTarget,
  type RequestError,
  type RequestIdentity,
} from '@holdfast/protocol';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { localPrincipal, Requester, type RequestService } from '../src/index.ts';
import { testService } from './test-service.ts';

const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };
const overloaded: Failure = { code: 'OVERLOADED', problem: 'full' };
const notReady: Failure = { code: 'NOT_READY', problem: 'restarting' };
const noSpace: Failure = { code: 'NO_SPACE', problem: 'full' };
const expired: Failure = { code: 'CLIENT_EXPIRED' };

describe('a request that the node retries', () => {
  let clock: ManualClock;
  let service: RequestService;
  let requester: Requester;
  let attempts: { readonly identity: RequestIdentity; readonly target: ReplyTarget }[];
  /** Returned before anything is proposed. */
  let refusal: Failure | undefined;

  beforeEach(() => {
    [clock, attempts, refusal] = [new ManualClock(), [], undefined];
    service = testService(
      {
        submitQuery: () => {},
        submitWrite(identity, _code, _body, _timeoutMs, target, number) {
          if (refusal === undefined) attempts.push({ identity, target });
          else target.fail(number, refusal);
        },
      },
      { clock },
    );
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

  for (const later of [notReady, overloaded, noSpace, expired]) {
    it(`reports ${later.code} if it was never proposed`, async () => {
      refusal = later;
      const outcome = write();
      await clock.pass(1_000);
      assert.deepEqual(await outcome, later);
    });

    for (const first of [unknown, overloaded]) {
      it(`reports ${later.code} as an unknown outcome after a proposal ended in ${first.code}`, async () => {
        const outcome = write();
        refusal = later;
        await fail(first);
        await clock.pass(1_000);
        assert.equal((await outcome)?.code, 'OUTCOME_UNKNOWN');
      });
    }
  }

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
    await fail(bornTooLate(400));
    assert.equal(new Set(attempts.map(({ identity }) => identity.clientId)).size, 3);
    assert.equal(attempts[2]?.identity.bornMs, 600);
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
