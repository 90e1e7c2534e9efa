import type { Command, TxnOperation } from '@holdfast/protocol';
import type { SessionMachine } from '../session-machine.ts';

/**
 * Tracks how far a replay's revisions may lag the original ones: by up to `max`, because each skipped write may have
 * incremented the revision. A write that is conditional on a revision may then have a different outcome.
 */
export class RevisionDrift {
  max = 0;
  readonly #machine: SessionMachine;
  /** Up to this revision, the replay's revisions equal the original ones. */
  #lastExact = Number.POSITIVE_INFINITY;
  /** By session ID: the first revision above `#lastExact` at which it was written. */
  readonly #firstInexact = new Map<string, number>();

  constructor(machine: SessionMachine) {
    this.#machine = machine;
  }

  widen(revisions = 1): void {
    this.#lastExact = Math.min(this.#lastExact, this.#machine.revision);
    this.max += revisions;
  }

  noteWritten(id: string): void {
    const revision = this.#machine.get(id)?.revision ?? 0;
    if (revision > this.#lastExact && !this.#firstInexact.has(id)) this.#firstInexact.set(id, revision);
  }

  /** Whether the lag makes it impossible to compare a revision in a logged command with `own`, one from the replay. */
  isAmbiguous(logged: number | null, own = 0): boolean {
    return logged !== null && Math.min(logged, own) > this.#lastExact && logged <= own + this.max;
  }

  /**
   * Whether the lag could change the command's outcome.
   * @param written in a transaction, the revision that its earlier operations may have given to a session
   */
  affects(command: Command | TxnOperation, written?: number): boolean {
    const check = (id: string, logged: number | null) =>
      this.isAmbiguous(logged, written ?? this.#machine.get(id)?.revision);
    switch (command.type) {
      case 'txn':
        return (
          command.guards.some((guard) => guard.type === 'revision' && check(guard.id, guard.revision)) ||
          [...command.thenDo, ...command.elseDo].some((part) => this.affects(part, this.#machine.revision + 1))
        );
      case 'delete-unchanged':
        return command.sessions.some(({ id, revision }) => check(id, revision));
      case 'load-members':
        return (
          check(command.id, command.ifRevision) || (!!command.base && check(command.base.id, command.base.revision))
        );
      case 'save': {
        const { id, baseRevision, ownChanges, policy } = command;
        // A save fails if the session was created after `baseRevision`, the revision that the client read. That can
        // happen only if its ID was reused.
        const isReused = (this.#machine.get(id)?.createdRevision ?? 0) > (this.#firstInexact.get(id) ?? Infinity);
        if (policy !== 'reject' && !isReused && written === undefined) return false;
        return check(id, baseRevision) || ownChanges.some(({ revision }) => check(id, revision));
      }
      default:
        return 'ifRevision' in command && check(command.id, command.ifRevision);
    }
  }
}
