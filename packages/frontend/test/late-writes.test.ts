import assert from 'node:assert/strict';
import type { Clock } from '@holdfast/base';
import { failureOf, type ReplyTarget } from '@holdfast/protocol';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { localPrincipal, Requester, type RequestService } from '../src/index.ts';
import { testService } from './test-service.ts';

describe('a write with a sender', () => {
  let timers: ManualClock;
  /** Time in which no timer ran, and the part of it that was spent computing. */
  let blocked: { elapsedMs: number; cpuMs: number };
  let service: RequestService;
  let attempts: { readonly target: ReplyTarget; readonly timeoutMs: number }[];

  beforeEach(() => {
    [timers, blocked, attempts] = [new ManualClock(), { elapsedMs: 0, cpuMs: 0 }, []];
    const clock: Clock = {
      monotonicMs: () => timers.monotonicMs() + blocked.elapsedMs,
      cpuMs: () => blocked.cpuMs,
      wallMs: () => 0,
      after: (delayMs, run) => timers.after(delayMs, run),
    };
    service = testService(
      { submitQuery() {}, submitWrite: (_id, _code, _body, timeoutMs, target) => attempts.push({ target, timeoutMs }) },
      { clock },
    );
    service.pauses.start();
  });

  function write(ageMs: number, isClosed: boolean) {
    const close = (): void => void Object.assign(sender, { waitedUntilMs: Number.NEGATIVE_INFINITY });
    const sender = { receivedAtMs: service.clock.monotonicMs() - ageMs, waitedUntilMs: Number.POSITIVE_INFINITY };
    if (isClosed) close();
    const deleted = new Requester(service, localPrincipal('test'), 8_000, sender).delete('k');
    return { close, code: deleted.catch((error) => failureOf(error).code) };
  }

  it('is dropped from a backlog only if it is old and its connection has closed', async () => {
    write(3_000, true);
    write(50_000, false);
    assert.deepEqual([await write(3_001, true).code, attempts.length], ['UNREACHABLE', 2]);
  });

  it('waits after a pause until the listeners have read their backlog, and with it any close', async () => {
    let hasBacklog = true;
    service.pauses.waitFor(() => hasBacklog);
    blocked.elapsedMs = 2_000;
    const [abandoned] = [write(0, false), write(0, false)];
    await timers.pass(10_000);
    assert.equal(attempts.length, 0);
    abandoned.close();
    hasBacklog = false;
    await timers.pass(500);
    assert.deepEqual([await abandoned.code, attempts.length], ['UNREACHABLE', 1]);
  });

  it('is not held for good by a flood of connections', async () => {
    service.pauses.waitFor(() => true);
    blocked.elapsedMs = 2_000;
    write(0, false);
    await timers.pass(15_000);
    assert.equal(attempts.length, 1);
  });

  it('is proposed at once after a long computation', () => {
    blocked = { elapsedMs: 5_000, cpuMs: 4_000 };
    write(0, true);
    assert.equal(attempts.length, 1);
  });

  it('is not retried for long after the close, whatever its timeout', async () => {
    const { close, code } = write(0, false);
    close();
    await timers.pass(attempts[0]?.timeoutMs ?? 0);
    attempts[0]?.target.fail(0, { code: 'OUTCOME_UNKNOWN', requestId: '' });
    await timers.pass(100);
    assert.deepEqual([await code, attempts.map(({ timeoutMs }) => timeoutMs)], ['OUTCOME_UNKNOWN', [3_000]]);
  });
});
