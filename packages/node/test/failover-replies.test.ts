import assert from 'node:assert/strict';
import { localPrincipal, Requester } from '@holdfast/frontend';
import type { Failure, Operation, ReplyTarget, RequestIdentity, RequestSink } from '@holdfast/protocol';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { Failover } from '../src/requests/failover.ts';

const complete = { outcome: 'applied', output: new Uint8Array(1_000) };
const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };
const overloaded: Failure = { code: 'OVERLOADED', problem: 'full' };
const notProposed: Failure = { code: 'NO_QUORUM', problem: 'no leader' };

type Step = readonly [from: 'local' | 'peer', result: Failure | { outcome: string }];

/** What the caller gets if the local attempt times out with `ifCut`, and the open one ends just before 3 s have passed. */
async function resultsOf(ifCut: Failure, [from, result]: Step, hasPeer = true): Promise<object[]> {
  const clock = new ManualClock();
  const attempts = new Map<Step[0], ReplyTarget>();
  let identity: RequestIdentity | undefined;
  const sink = (name: Step[0]): RequestSink => ({
    submitQuery: () => assert.fail('no query was sent'),
    submitWrite(given, _code, _body, timeoutMs, target) {
      identity ??= given;
      assert.deepEqual(given, identity);
      attempts.set(name, target);
      clock.after(timeoutMs, () => attempts.delete(name) && target.fail(0, ifCut));
    },
  });
  const failover = new Failover({
    clock,
    log: () => {},
    local: { ...sink('local'), submitView: () => assert.fail('no view was read') },
    remote: { sink: hasPeer ? sink('peer') : undefined, connect: () => Promise.resolve() },
    isEnabled: () => hasPeer,
    probe: () => new Promise(() => {}),
  });
  const results: object[] = [];
  const caller: ReplyTarget = {
    reply: (_number, _operation, response) => results.push(response),
    fail: (_number, failure) => results.push(failure.code === 'OUTCOME_UNKNOWN' ? unknown : failure),
  };
  const service = testService(undefined, { clock });
  service.attach({ local: failover, failover, state: service.state, birthTimeMs: () => 0 });
  const request = { type: 'execute', commands: 1, reads: 0, input: new Uint8Array(100) } as const;
  new Requester(service, localPrincipal('test'), 3_000).send(request, caller);
  await clock.pass(2_000);
  await clock.pass(995);
  assert.deepEqual([...attempts.keys()], [from]);
  if ('code' in result) attempts.get(from)?.fail(0, result);
  else attempts.get(from)?.reply(0, 'effects' as Operation, result);
  await settled();
  return results;
}

describe('a slow Redis write', () => {
  it('is cut short, and gets its replies from a peer under the same request ID', async () => {
    assert.deepEqual(await resultsOf(unknown, ['peer', complete]), [complete]);
  });

  it('keeps its first attempt on a node without peers', async () => {
    assert.deepEqual(await resultsOf(unknown, ['local', notProposed], false), [notProposed]);
  });

  it('is reported as not written only if that holds for both attempts', async () => {
    assert.deepEqual(await resultsOf(notProposed, ['peer', notProposed]), [notProposed]);
    assert.deepEqual(await resultsOf(notProposed, ['peer', unknown]), [unknown]);
    assert.deepEqual(await resultsOf(unknown, ['peer', notProposed]), [unknown]);
    assert.deepEqual(await resultsOf(notProposed, ['peer', overloaded]), [unknown]);
  });
});

describe('failover to a peer', () => {
  it('ends even if the node was not ready when a probe failed', async () => {
    const clock = new ManualClock();
    const local: RequestSink = {
      submitQuery: () => assert.fail('no query was sent'),
      submitWrite: (_identity, _code, _body, _timeoutMs, target) => target.fail(0, notProposed),
    };
    let state: 'lagging' | 'not ready' | 'healthy' = 'lagging';
    const failover = new Failover({
      clock,
      log: () => {},
      local: { ...local, submitView: () => assert.fail('no view was read') },
      remote: { sink: local, connect: () => Promise.resolve() },
      isEnabled: () => state !== 'not ready',
      probe: () => (state === 'healthy' ? Promise.resolve() : Promise.reject(new Error(state))),
    });
    failover.submitWrite({} as RequestIdentity, 0, new Uint8Array(), 1_000, { reply() {}, fail() {} }, 0);
    await settled();
    assert.equal(failover.isForwarding, true);
    state = 'not ready';
    await clock.pass(1_000);
    state = 'healthy';
    await clock.pass(1_000);
    assert.equal(failover.isForwarding, false);
  });
});
