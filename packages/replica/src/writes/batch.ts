/** The commands that become one log entry, and who waits for them. */
import type { BatchCommand, Failure, ReplyTarget } from '@holdfast/protocol';

/** Who waits for one command. */
export interface Waiter {
  readonly target: ReplyTarget;
  readonly number: number;
  readonly deadlineMs: number;
  /** From then on, its command must not enter the log. */
  readonly expiresAtMs: number;
}

export interface Batch {
  readonly number: number;
  commands: BatchCommand[];
  /** Index-aligned with `commands`; undefined once answered. */
  waiters: (Waiter | undefined)[];
  sizeBytes: number;
  /** Of the state machine, that its commands need. */
  version: number;
  /** When its first command came. */
  readonly openedAtMs: number;
  earliestDeadlineMs: number;
  /** The earliest of its commands, including those that were answered: every copy of a batch has the same commands. */
  expiresAtMs: number;
  /** When it was last handed to Raft; undefined: never, so nothing of it can be in any log. */
  proposedAtMs: number | undefined;
  /** It is in the log of this node as leader: it cannot get lost on the way, only with the leadership. */
  isAppended: boolean;
  /** How often it was handed to Raft. Each copy may be committed. */
  copies: number;
}

export function lateFailure(batch: Batch, position: number): Failure {
  if (batch.proposedAtMs === undefined) {
    return { code: 'NO_QUORUM', problem: 'timed out waiting for a leader with a quorum; nothing was written' };
  }
  const identity = batch.commands[position]?.identity;
  return {
    code: 'OUTCOME_UNKNOWN',
    requestId: identity === undefined ? '' : `${Buffer.from(identity.clientId).toString('hex')}:${identity.sequence}`,
  };
}
