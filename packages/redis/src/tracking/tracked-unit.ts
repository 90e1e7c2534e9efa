import type { Call } from '../commands/call.ts';
import type { ClientSession } from '../connection/client-session.ts';
import { namesScript } from '../execution/slow-units.ts';
import type { Outcome, Unit } from '../execution/unit.ts';
import type { ClientTracker } from './client-tracker.ts';

/** Reports one command's or transaction's reads and writes to its `ClientTracker` once the reply is sent. */
export class TrackedUnit {
  readonly tracking: Unit['tracking'];
  outcome: Outcome | undefined;
  readonly #session: ClientSession;
  readonly #tracksReads: boolean;
  /** The connection's tracker, if the commands may write. */
  readonly #writer: ClientTracker | undefined;

  /**
   * @param hasClientCommand the transaction has a CLIENT command, which runs after its reads but may turn on tracking
   *   or caching for them
   */
  constructor(session: ClientSession, calls: readonly Call[], hasClientCommand: boolean) {
    const { tracker } = session;
    const mayRead = calls.some((call) => call.isRead || namesScript(call));
    this.#session = session;
    this.#tracksReads = mayRead && (hasClientCommand || tracker?.tracksReads === true);
    this.#writer = calls.every(({ isRead }) => isRead) ? undefined : tracker;
    this.#writer?.onWriteQueued();
    if (this.#writer?.options.isNoLoop === true) this.tracking = 'exclusive';
    else if (this.#tracksReads) this.tracking = 'shared';
  }

  readonly onReplied = (): void => {
    const { tracker } = this.#session;
    const reads = this.outcome?.reads;
    const ownRevision = this.tracking === 'exclusive' && reads?.isWritten === true ? reads.revision + 1 : undefined;
    this.#writer?.onWriteReplied(ownRevision);
    // Commands that were refused or aborted report no reads, and their error is not cached.
    if (this.#tracksReads && reads !== undefined)
      tracker?.onReadReplied({ ids: reads.ids, revision: ownRevision ?? reads.revision });
  };
}
