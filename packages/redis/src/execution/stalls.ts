/** Bulk writes may block the leader for longer than the election timeout, after it has warned its followers. */
import type { StateView } from '@holdfast/protocol';

/** The time limit of such a write, in Raft ticks. Warned followers wait for at least 50. */
export const stallTicksMax = 30;

/** The leader waits until its warning has been sent, and then executes the unit again. */
export class StallNoticePending extends Error {
  readonly sent: Promise<void>;

  constructor(sent: Promise<void>) {
    super('followers must be warned first');
    this.sent = sent;
  }
}

/**
 * Returns whether the unit may run for `stallTicksMax`.
 * @throws {StallNoticePending}
 */
export function requestStall({ leader }: StateView): boolean {
  const result = leader?.requestStall() ?? false;
  if (result instanceof Promise) throw new StallNoticePending(result);
  return result;
}
