// Tier: short
import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import {
  decodeBatch,
  operationCodes,
  type RequestIdentity,
  type WriteSender,
  type WriteValidity,
} from '@holdfast/protocol';
import type { Reply } from '@holdfast/sessions';
import { Proposals } from '../src/writes/proposals.ts';
import { bytes } from './messages.ts';
import { RecordingTarget } from './recording-target.ts';

const self = { nodeId: 3, incarnation: 77 };

function identity(sequence: number): RequestIdentity {
  return { clientId: bytes(16, 1), createdMs: 5, sequence, lowestUnanswered: 1 };
}

function ok(response = {}): Reply {
  return { ok: true, operation: 'store', answer: response };
}

describe('proposals that are sent more than once', () => {
  let nowMs: number;
  let proposed: ReturnType<typeof decodeBatch>[];
  let isBusy: boolean;
  let target: RecordingTarget;
  let proposals: Proposals;

  beforeEach(() => {
    nowMs = 0;
    proposed = [];
    isBusy = true;
    target = new RecordingTarget();
    proposals = new Proposals({
      self,
      nowMs: () => nowMs,
      logTimeMs: () => 70_000 + nowMs,
      isBusy: () => isBusy,
      activeVersion: () => 1,
      versionOf: () => 1,
      propose: (payload) => {
        proposed.push(decodeBatch(payload));
        return 'forwarded';
      },
      wake: () => {},
      writeParts: new Meters(() => nowMs).writeParts,
      committedAtMs: () => nowMs,
    });
  });

  /** Entry `n` of those proposed was committed, and is applied here. */
  function apply(n: number, replies?: Reply[]): void {
    const { header, commands } = proposed[n] ?? assert.fail(`only ${proposed.length} were proposed`);
    proposals.onApplied(header, replies ?? commands.map(() => ok()), commands);
  }

  for (const copy of [0, 1]) {
    it(`get their own replies from copy ${copy} if the leader has appended a command to their executions`, () => {
      const completed = new Map<number, object>();
      const reply = (number: number, _operation: string, response: object) => void completed.set(number, response);
      for (const [number, timeoutMs] of [1_000, 1_000, 3_000, 3_000].entries())
        proposals.submit(identity(number), operationCodes.execute, bytes(10), timeoutMs, { reply, fail() {} }, number);
      proposals.flush();
      nowMs = 1_000;
      proposals.onLeader();
      const { header, commands } = proposed[copy] ?? assert.fail();
      const logged = [...commands, { identity: undefined, operationCode: operationCodes.access, body: bytes(1) }];
      const replies = logged.map((command) => ok({ sequence: command.identity?.sequence }));
      proposals.onApplied(header, replies, logged);
      assert.deepEqual(Object.fromEntries(completed), { 2: { sequence: 2 }, 3: { sequence: 3 } });
    });
  }

  it('tell a sender how long its own write has waited, not its batch', () => {
    const waitsMs: unknown[] = [];
    const validity: WriteSender['validity'] = (atMs, _leaderSinceMs, _graceMs, waitedMs) => {
      waitsMs.push(waitedMs);
      return atMs + 1_000;
    };
    for (nowMs of [0, 30_000]) {
      const waiter = { sender: { validity }, sinceMs: nowMs, reply() {}, fail() {} };
      proposals.submit(identity(1 + nowMs), 1, bytes(10), 60_000, waiter, 1);
    }
    proposals.flush();
    assert.deepEqual(waitsMs, [30_000, 0]);
  });

  describe('with a sender', () => {
    let validity: WriteValidity;
    const sequences = () => proposed.map(({ commands }) => commands.map((command) => command.identity?.sequence));
    const responses = (...names: string[]): Reply[] => names.map((name) => ok({ name }));
    let completed: object[];

    beforeEach(() => {
      [validity, completed] = [950, []];
      const sender = { validity: () => validity };
      const fail: RecordingTarget['fail'] = (number, failure) => target.fail(number, failure);
      const reply = (_number: number, _operation: string, response: object) => void completed.push(response);
      proposals.submit(identity(1), 1, bytes(10), 3_000, { sender, fail, reply }, 1);
      proposals.submit(identity(2), 1, bytes(10), 3_000, { fail, reply }, 2);
    });

    it('expire when the sender says', () => {
      proposals.flush();
      assert.equal(proposed[0]?.header.timeMs, 70_950);
    });

    it('are not proposed once the client has given up', () => {
      validity = 'never';
      proposals.flush();
      assert.deepEqual([sequences(), target.outcome(1)], [[[2]], 'UNREACHABLE']);
    });

    for (const copy of [0, 1]) {
      it(`are left out of later copies, and the others get their own replies from copy ${copy}`, () => {
        proposals.flush();
        validity = 'never';
        proposals.onLeader();
        assert.deepEqual([sequences(), target.outcome(1)], [[[1, 2], [2]], 'TIMEOUT']);
        apply(copy, responses('first', 'second').slice(copy));
        assert.deepEqual([completed, proposals.sizeBytes], [[{ name: 'second' }], 0]);
      });
    }

    it('wait while the sender is unsure, without delaying the others', () => {
      validity = 'later';
      proposals.flush();
      validity = 3_000;
      proposals.onTick();
      isBusy = false;
      proposals.flush();
      assert.deepEqual(sequences(), [[2], [1]]);
    });

    it('go to a new leader as soon as the sender is sure', () => {
      proposals.flush();
      validity = 'later';
      proposals.onLeader();
      assert.equal(proposed.length, 1);
      validity = 3_000;
      proposals.onTick();
      assert.equal(proposed.length, 2);
    });
  });
});
