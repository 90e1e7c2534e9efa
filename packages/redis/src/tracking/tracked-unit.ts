import type { Call } from '../commands/call.ts';
import type { ClientSession } from '../connection/client-session.ts';
import type { Outcome, Unit } from '../execution/unit.ts';
import { ReplyError } from '../protocol/reply.ts';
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
    const mayRead = calls.some(({ isRead, command }) => isRead || command.name === 'eval');
    this.#session = session;
    this.#tracksReads = mayRead && (hasClientCommand || tracker?.tracksReads === true);
    this.#writer = calls.every(({ isRead }) => isRead) ? undefined : tracker;
    this.#writer?.onWriteQueued();
    if (this.#writer?.options.isNoLoop === true) this.tracking = 'exclusive';
    else if (this.#tracksReads) this.tracking = 'shared';
  }

  readonly onReplied = (): void => {
    const { tracker } = this.#session;
    const { reply, reads } = this.outcome ?? {};
    const ownRevision = this.tracking === 'exclusive' && reads?.isWritten === true ? reads.revision + 1 : undefined;
    this.#writer?.onWriteReplied(ownRevision);
    if (!this.#tracksReads || reply === undefined || tracker === undefined) return;
    if (reads !== undefined) tracker.onReadReplied({ ids: reads.ids, revision: ownRevision ?? reads.revision });
    // A leader of an older release does not report what was read.
    else if (!(reply instanceof ReplyError)) tracker.invalidateAll();
  };
}
