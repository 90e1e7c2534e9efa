// Tier: short
import assert from 'node:assert/strict';
import { ClientIdentity } from '@holdfast/client/internal';
import { createdInFuture, type Failure, type ReplyTarget, storeCommand } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { localPrincipal, type RequestService, Sender } from '../src/index.ts';
import { budgetBytes } from '../src/requests/fair-queue.ts';
import type { Ticket } from '../src/requests/identity-pool.ts';
import { ListenerCall, type ListenerRequest } from '../src/requests/listener-call.ts';
import { payloadBytes } from '../src/requests/retry-loop.ts';

const notReady: Failure = { code: 'NOT_READY', problem: 'restarting' };
const overloaded: Failure = { code: 'OVERLOADED', problem: 'full' };
const timeout: Failure = { code: 'TIMEOUT', timeoutMs: 1 };
const invalid: Failure = { code: 'VALIDATION', problem: 'invalid', hint: '' };
const store = (sizeBytes = 1) => storeCommand('a', new Uint8Array(sizeBytes), {});

describe("the attempts of a listener's request", () => {
  let clock: ManualClock;
  let pausedMs: number;
  let service: RequestService;
  let attempts: { timeoutMs: number; target: ReplyTarget; clientId?: Uint8Array; lowestUnanswered?: number }[];
  let outcomes: string[];
  let logged: string[];
  /** The failures of the next writes, which are refused during their submission. */
  let refusals: Failure[];

  beforeEach(() => {
    [clock, pausedMs, attempts, outcomes, logged, refusals] = [new ManualClock(), 50_000, [], [], [], []];
    service = testService(
      { submitQuery() {}, submitWrite() {} },
      {
        clock: { monotonicMs: () => clock.monotonicMs() + pausedMs, wallMs: () => 0, after: clock.after.bind(clock) },
        log: (level) => logged.push(level),
      },
    );
    service.submitQuery = (_principal, _query, timeoutMs, target) => attempts.push({ timeoutMs, target });
    service.submitWrite = (_principal, identity, _command, timeoutMs, target) => {
      attempts.push({ ...identity, timeoutMs, target });
      for (const refusal of refusals.splice(0, 1)) target.fail(0, refusal);
    };
    service.pauses.start();
  });

  function send(
    request: ListenerRequest = store(),
    options: { sender?: Sender; repeated?: Ticket; timeoutMs?: number; queuedBytes?: number } = {},
  ): void {
    const { sender, repeated, timeoutMs = 8_000, queuedBytes = 0 } = options;
    const target: ReplyTarget = { reply: () => outcomes.push('ok'), fail: (_number, { code }) => outcomes.push(code) };
    const outgoing = new ListenerCall(service.clock, { principal: localPrincipal('test'), sender }, request, target);
    service.route.send(Object.assign(outgoing, { queuedBytes }), timeoutMs, repeated);
  }
  const newSender = () => new Sender(service.pauses, service.clock.monotonicMs());
  const fail = (failure: Failure) => attempts.at(-1)?.target.fail(0, failure);
  const timeoutsMs = () => attempts.map(({ timeoutMs }) => timeoutMs);

  it('get the remaining time, but at most 3 s plus the transfer if the client may give up', () => {
    send({ type: 'time' }, { sender: newSender() });
    send();
    send(store(1_048_576), { sender: newSender() });
    assert.deepEqual(timeoutsMs(), [8_000, 8_000, 3_500]);
  });

  it('back off until no time is left, and leave no doubt about a read', async () => {
    send({ type: 'time' }, { timeoutMs: 70 });
    for (const backoffMs of [10, 20, 0]) {
      fail(timeout);
      await clock.pass(backoffMs);
    }
    assert.deepEqual([timeoutsMs(), outcomes], [[70, 60, 40], ['TIMEOUT']]);
  });

  it('of large writes take turns, however each ends', async () => {
    for (let count = 0; count < 5; count++) send(store(), { queuedBytes: budgetBytes.value, timeoutMs: 400 });
    const ends = [() => attempts[0]?.target.reply(0, 'store', {}), () => fail(invalid), () => fail(notReady)];
    for (const [index, end] of ends.entries()) {
      assert.equal(attempts.length, index + 1);
      end();
    }
    assert.equal(attempts.length, 4);
    await clock.pass(10);
    fail(invalid);
    await clock.pass(190);
    assert.deepEqual([attempts.length, outcomes], [5, ['ok', 'VALIDATION', 'VALIDATION', 'OVERLOADED']]);
  });

  const histories: readonly [name: string, refusals: Failure[], isRepeat: boolean, clientIds: number][] = [
    ['a refusal by a starting node', [notReady], false, 2],
    ['a refusal of the creation time', [createdInFuture(1)], false, 2],
    ['overload', [overloaded], false, 1],
    ['a timeout and a restart', [timeout, notReady], false, 1],
    ["a restart during the caller's own retry", [notReady], true, 1],
  ];
  for (const [name, failures, isRepeat, clientIds] of histories) {
    it(`${clientIds === 1 ? 'keep' : 'change'} the client ID after ${name}`, async () => {
      refusals = [...failures];
      send(store(), isRepeat ? { repeated: { identity: new ClientIdentity(new Uint8Array(16)), sequence: 1 } } : {});
      await clock.pass(100);
      fail(notReady);
      await clock.pass(100);
      assert.equal(new Set(attempts.map(({ clientId }) => clientId)).size, clientIds);
    });
  }

  it("release the cached reply of a refused write, but not of a caller's refused retry", () => {
    refusals = [invalid, invalid, notReady];
    send();
    const repeated = service.identities.begin('local', 0, pausedMs) ?? assert.fail();
    send(store(), { repeated });
    assert.ok(repeated.identity.isAbandoned(2));
    send(store(), { repeated, timeoutMs: 1 });
    assert.deepEqual([attempts[1]?.lowestUnanswered, outcomes], [2, ['VALIDATION', 'VALIDATION', 'OUTCOME_UNKNOWN']]);
  });

  it('release an abandoned reply of unknown size only when the cluster is overloaded', async () => {
    refusals = [timeout, timeout, overloaded];
    send({ type: 'take', id: 'a' }, { timeoutMs: 1 });
    send();
    await clock.pass(100);
    assert.deepEqual(
      attempts.map(({ lowestUnanswered }) => lowestUnanswered),
      [1, 1, 1, 2],
    );
  });

  it('do not begin after a pause that has passed the deadline', async () => {
    refusals = [overloaded];
    send();
    pausedMs += 8_000;
    await clock.pass(10);
    assert.deepEqual([attempts.length, outcomes, logged], [1, ['NOT_READY'], []]);
  });

  it('get back the time of a catch-up only if none was made before it', async () => {
    refusals = [timeout];
    send(store(), { sender: newSender(), timeoutMs: 3_000 });
    pausedMs += 2_000;
    send(store(), { sender: newSender(), timeoutMs: 100 });
    await clock.pass(180);
    assert.deepEqual(timeoutsMs(), [3_000, 100, 820]);
  });

  it('go on for a write in doubt when other clients fail over after a pause', async () => {
    service.pauses.hasPeers = () => true;
    refusals = [timeout];
    send(store(), { sender: newSender() });
    pausedMs += 2_000;
    const gone = newSender();
    for (const sender of [gone, newSender()]) send(store(), { sender });
    gone.onDisconnected();
    await clock.pass(180);
    assert.deepEqual([attempts.length, outcomes, logged], [2, ['UNREACHABLE', 'NOT_READY'], ['warn']]);
  });

  it('are timed by the size of the values that they carry', () => {
    const value = new Uint8Array(10);
    const parts = [store(1), store(2), { type: 'delete', ids: ['a'] }];
    const requests = [
      { type: 'txn', guards: [{ type: 'exists' }, { type: 'field', value }], thenDo: parts, elseDo: parts },
      { type: 'patch', set: [{ value }] },
      { type: 'effects', operations: parts },
      { type: 'execute', input: new Uint8Array(4) },
    ];
    assert.deepEqual((requests as ListenerRequest[]).map(payloadBytes), [16, 10, 3, 4]);
  });
});
