/** Bulk writes may block the leader for longer than the election timeout, after it has warned its followers. */
import { Threshold } from '@holdfast/base';
import type { RequestService } from '@holdfast/frontend';
import { type StateView, scan, tooManyItems } from '@holdfast/protocol';

/** A command or transaction with this many arguments is a bulk write. */
export const bulkArguments = new Threshold('redis.bulkArguments', 4_000, [4, 12]);
/** Decoding needs a stall notice if a request has more values than this multiple of `bulkArguments`. */
const BULK_VALUES_FACTOR = 8;
/** A conservative decoding speed, even for a busy node. */
const DECODED_BYTES_PER_MS = 1_024;
/** Covers the time limit of a local read, the command that exceeds it, and the reply. */
export const LOCAL_STALL_MS = 3_000;

/** The time limit of a bulk write, in Raft ticks. Warned followers wait for at least 50. */
export const STALL_TICKS_MAX = 30;

/** The leader waits until its warning has been sent, and then executes the unit again. */
export class StallNoticePending extends Error {
  readonly sent: Promise<void>;

  constructor(sent: Promise<void>) {
    super('followers must be warned first');
    this.sent = sent;
  }
}

/**
 * Returns whether the unit may run for `STALL_TICKS_MAX`.
 * @throws {StallNoticePending}
 */
export function requestStall({ leader }: StateView): boolean {
  const result = leader?.requestStall() ?? false;
  if (result instanceof Promise) throw new StallNoticePending(result);
  return result;
}

/** Whether encoded units have so many values that decoding them alone could be taken for a freeze. */
export function isSlowToDecode(encoded: Uint8Array): boolean {
  const itemsMax = BULK_VALUES_FACTOR * bulkArguments.value;
  return encoded.length > itemsMax && scan(encoded, { depthMax: 5, itemsMax }) === tooManyItems(itemsMax);
}

/** Runs `step` after announcing a stall. Clients detect no failure meanwhile, so its length depends on the input size. */
export function afterNotice<T>({ state }: RequestService, encoded: Uint8Array, step: () => T | Promise<T>): Promise<T> {
  return state.announceStall(Math.min(LOCAL_STALL_MS, Math.ceil(encoded.length / DECODED_BYTES_PER_MS))).then(step);
}
