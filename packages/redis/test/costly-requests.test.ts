// Tier: short
import assert from 'node:assert/strict';
import type { Requester } from '@holdfast/frontend';
import { type Failure, RequestError, type StateView } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { Call } from '../src/commands/call.ts';
import { executableOf } from '../src/commands/table.ts';
import { Transaction } from '../src/connection/transaction.ts';
import { Abort, WorkTimeExceeded } from '../src/execution/interruptions.ts';
import { OutcomeUnknown } from '../src/execution/problems.ts';
import { executeRun } from '../src/execution/run.ts';
import { executeOnLeader } from '../src/execution/run-dispatcher.ts';
import type { Unit } from '../src/execution/unit.ts';
import { WRITTEN_KEYS_MAX } from '../src/protocol/limits.ts';
import type { Reply } from '../src/protocol/reply.ts';
import { encodeText } from '../src/values/text-value.ts';
import { testAccess } from './test-dispatcher.ts';

let nowMs = 0;
const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs });
const principal = { name: '', role: 'root', address: '' };
const service = { clock, meter: testService().meter };
const environment = { random: () => 0, subscriberCount: () => 0, info: () => '' };

function callOf(name: string, keys: readonly string[], methods: Partial<Requester> = {}): Call {
  const requester = { service, principal, ...methods } as unknown as Requester;
  const args = [name, ...keys].map((word) => Buffer.from(word));
  return new Call(requester, executableOf(Buffer.from(name)), args, keys, 0);
}

function unitOf(...calls: Call[]): Unit {
  return { calls, watched: calls.length > 1 ? [] : undefined, version: 2 };
}

function replyTo(unit: Unit, view: object): unknown {
  return executeRun([unit], { view: view as StateView, clock, environment }, ([outcome]) => outcome?.reply);
}

describe('a Redis read', () => {
  const keys = Array.from({ length: WRITTEN_KEYS_MAX + 1 }, (_, i) => `k${i}`);
  const viewTaking = (readMs: number) => ({
    read: () => {
      nowMs += readMs;
      return null;
    },
  });

  it('is refused before its reply is encoded, if that repeats a large value too often', () => {
    const found = { metadata: {}, data: encodeText(Buffer.alloc(8_000_000, 'x')) };
    const transaction = unitOf(...new Array(40).fill(callOf('get', ['k'])));
    for (const unit of [unitOf(callOf('mget', new Array(40).fill('k'))), transaction]) {
      const reply = replyTo(unit, { read: () => found });
      assert.ok(reply instanceof Abort);
      assert.match(reply.message, /reply exceeds/);
    }
  });

  it('of many keys ends before the election timeout', () => {
    for (const name of ['mget', 'exists']) {
      const startMs = nowMs;
      assert.ok(replyTo(unitOf(callOf(name, keys)), viewTaking(0.04)) instanceof WorkTimeExceeded);
      assert.ok(nowMs - startMs < 400);
    }
  });

  it('of many keys gets more time on the leader', () => {
    const view = { ...viewTaking(0.04), leader: { requestStall: () => true } };
    assert.equal(replyTo(unitOf(callOf('exists', keys)), view), 0);
  });
});

describe('the connection commands of a transaction', () => {
  function finish(count: number, run: () => Reply): Promise<Reply> {
    const transaction = new Transaction(0);
    for (let i = 0; i < count; i += 1) transaction.add(run, 10);
    const after = (_: number, resume: () => void) => void setImmediate(resume);
    return transaction.finish([], { monotonicMs: () => nowMs, after } as unknown as ManualClock);
  }

  it('stop once their replies are too large', async () => {
    const replies = (await finish(100, () => Buffer.alloc(1_048_576))) as Reply[];
    assert.equal(replies.length, 100);
    assert.equal(replies.filter((reply) => !(reply instanceof Error)).length, 4);
  });

  it('let other clients run in between', async () => {
    let count = 0;
    const seen = new Promise<number>((resolve) => setImmediate(() => resolve(count)));
    await finish(100, () => {
      nowMs += 10;
      return ++count;
    });
    assert.ok((await seen) < 10);
  });
});

describe('a Redis write that the leader does not answer', () => {
  function attempt(name: string, failure: object): ReturnType<typeof executeOnLeader> {
    const call = callOf(name, ['k'], {
      request: () => Promise.reject(new RequestError(failure as Failure)),
      delete: async (ids) => ids.length,
    });
    return executeOnLeader(testAccess, call.requester, [unitOf(call)]);
  }

  it('uses the reserve for deletions if the queue is full and it is a DEL', async () => {
    const full = { code: 'OVERLOADED', problem: 'full' };
    assert.deepEqual(await attempt('del', full), [{ reply: 1 }]);
    await assert.rejects(attempt('incr', full), { code: 'OVERLOADED' });
  });

  it('runs in steps if it is a DEL beyond the work budget', async () => {
    const costly = { code: 'TOO_LARGE', what: 'the stored data', sizeBytes: 2, sizeBytesMax: 1 };
    assert.deepEqual(await attempt('del', costly), [{ reply: 1 }]);
  });

  it('has an unknown outcome, and is not repeated, if its result was dropped', async () => {
    await assert.rejects(attempt('incr', { code: 'RESULT_DROPPED' }), OutcomeUnknown);
  });
});
