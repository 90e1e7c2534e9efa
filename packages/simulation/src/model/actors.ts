/** Checks that the log names who sent each write that has ended a session, and why, and adds nothing to a plain write. */
import { type Actor, type RequestIdentity, sinceVersion } from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import { show } from './compare.ts';
import { requestIdOf } from './ledger.ts';

const INVARIANT = 'the log names the sender';

export class Actors {
  /** The writes that were logged with an actor that a client had given, and those that lost it before version 10. */
  readonly counts = { namedSenders: 0, unnamedSenders: 0 };
  /** The requests that a replica has received before it applied the switch to version 10. */
  readonly #early = new Set<string>();

  noteSubmission(identity: RequestIdentity, version: number): void {
    if (version < sinceVersion.actors) this.#early.add(requestIdOf(identity));
  }

  /** An earlier release cannot decode an actor. @throws {Violation} */
  checkVersion(identity: RequestIdentity | undefined, version: number): void {
    if (identity?.actor !== undefined && version < sinceVersion.actors)
      throw new Violation(INVARIANT, `${show(identity.actor)} is logged at version ${version}`);
  }

  /** @param senders of all calls that may have sent this write; none if the model does not know them @throws {Violation} */
  checkEnding(identity: RequestIdentity | undefined, senders: readonly Actor[], write: unknown): void {
    if (identity === undefined || senders.length === 0) return;
    const { actor } = identity;
    if (actor === undefined && this.#early.has(requestIdOf(identity))) this.counts.unnamedSenders += 1;
    else if (senders.some(({ by, reason }) => by === actor?.by && reason === actor.reason))
      this.counts.namedSenders += 1;
    else
      throw new Violation(INVARIANT, `${show(write)} is logged with ${show(actor)}; expected one of ${show(senders)}`);
  }

  /** @throws {Violation} */
  checkPlain(identity: RequestIdentity | undefined, write: unknown): void {
    if (identity?.actor !== undefined)
      throw new Violation(INVARIANT, `${show(write)} can end no session, but is logged with ${show(identity.actor)}`);
  }
}
