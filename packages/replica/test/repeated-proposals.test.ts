// Tier: short
import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { createdInFuture, decodeBatch, type Failure } from '@holdfast/protocol';
import { Proposals } from '../src/writes/proposals.ts';
import { bytes } from './messages.ts';
import { RecordingTarget } from './recording-target.ts';

/** What the caller is told when the state machine refuses the first of `copies` copies of a write. */
function outcomeOf(failure: Failure, copies: number): string {
  const payloads: Uint8Array[] = [];
  const target = new RecordingTarget();
  const proposals = new Proposals({
    self: { nodeId: 3, incarnation: 77 },
    nowMs: () => 0,
    logTimeMs: () => 0,
    isBusy: () => true,
    activeVersion: () => 1,
    versionOf: () => 1,
    propose(payload) {
      payloads.push(payload);
      return 'forwarded';
    },
    wake: () => {},
    writeParts: new Meters(() => 0).writeParts,
    committedAtMs: () => 0,
  });
  const identity = { clientId: bytes(16, 1), createdMs: 5, sequence: 1, lowestUnanswered: 1 };
  proposals.submit(identity, 1, bytes(10), 1_000, target, 1);
  proposals.flush();
  while (payloads.length < copies) proposals.onLeader();
  const { header, commands } = decodeBatch(payloads[0] ?? assert.fail());
  proposals.onApplied(header, [{ ok: false, failure }], commands);
  return target.outcome(1);
}

describe('a write that was proposed to two leaders', () => {
  const overloaded: Failure = { code: 'OVERLOADED', problem: 'the window is full' };

  it('has an unknown outcome after a refusal that the other copy may not meet', () => {
    for (const failure of [
      overloaded,
      { code: 'NOT_SUPPORTED', problem: 'too new' } as const,
      createdInFuture(70_000),
    ]) {
      assert.deepEqual([outcomeOf(failure, 1), outcomeOf(failure, 2)], [failure.code, 'OUTCOME_UNKNOWN']);
    }
  });

  it('ends with a refusal that the cluster remembers', () => {
    assert.equal(outcomeOf({ code: 'CONFLICT', id: 'a', currentRevision: 1 }, 2), 'CONFLICT');
  });
});
