/** Checks that the log names who sent each write that has ended a session, and why, and adds nothing to a plain write. */
import type { Actor, RequestIdentity } from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import { show } from './compare.ts';

const INVARIANT = 'the log names the sender';

export class Actors {
  /** The writes that were logged with an actor that a client had given. */
  readonly counts = { namedSenders: 0 };

  /** @param senders of all calls that may have sent this write; none if the model does not know them @throws {Violation} */
  checkEnding(identity: RequestIdentity | undefined, senders: readonly Actor[], write: unknown): void {
    if (identity === undefined || senders.length === 0) return;
    const { actor } = identity;
    if (!senders.some(({ by, reason }) => by === actor?.by && reason === actor.reason))
      throw new Violation(INVARIANT, `${show(write)} is logged with ${show(actor)}; expected one of ${show(senders)}`);
    this.counts.namedSenders += 1;
  }

  /** @throws {Violation} */
  checkPlain(identity: RequestIdentity | undefined, write: unknown): void {
    if (identity?.actor !== undefined)
      throw new Violation(INVARIANT, `${show(write)} can end no session, but is logged with ${show(identity.actor)}`);
  }
}
