/** Bulk writes may block the leader for longer than the election timeout, after it has warned its followers. */
import { Threshold } from '@holdfast/base';
import type { RequestService } from '@holdfast/frontend';
import { type StateView, scan, tooManyItems } from '@holdfast/protocol';

/** A command or transaction with this many arguments is a bulk write. */
export const bulkArguments = new Threshold('redis.bulkArguments', 4_000, [4, 12]);
/**
 * A request with more than `BULK_VALUES_FACTOR * bulkArguments` values is slow to decode, so the node first warns its
 * clients.
 */
const BULK_VALUES_FACTOR = 8;
/** A conservative decoding speed, even for a busy node. */
const DECODED_BYTES_PER_MS = 1_024;
/**
 * Before a long local read, a node warns its clients that it may block for this long. It allows for the read's time
 * limit, one command that overruns it, and the reply.
 */
export const LOCAL_STALL_MS = 3_000;

/** The extended time limit once followers are warned, in Raft ticks. They start no election for at least 50 ticks. */
export const STALL_TICKS_MAX = 30;

/** Interrupts a command until the leader has warned its followers of a stall. The command is then executed again. */
export class StallNoticePending extends Error {
  readonly sent: Promise<void>;

  constructor(sent: Promise<void>) {
    super('followers must be warned first');
    this.sent = sent;
  }
}

/**
 * Warns the followers that the leader may block. Returns whether the command may run for `STALL_TICKS_MAX`.
 * @throws {StallNoticePending}
 */
export function requestStall({ leader }: StateView): boolean {
  const result = leader?.requestStall() ?? false;
  if (result instanceof Promise) throw new StallNoticePending(result);
  return result;
}

/** Whether a request has so many values that decoding it could make the node appear dead. */
export function isSlowToDecode(encoded: Uint8Array): boolean {
  const itemsMax = BULK_VALUES_FACTOR * bulkArguments.value;
  return encoded.length > itemsMax && scan(encoded, { depthMax: 5, itemsMax }) === tooManyItems(itemsMax);
}

/**
 * Warns clients that the node may block, then runs `step`. Clients suspend failure detection for the announced time, so
 * that time is kept proportional to the size of `encoded`.
 */
export function afterNotice<T>({ state }: RequestService, encoded: Uint8Array, step: () => T | Promise<T>): Promise<T> {
  return state.announceStall(Math.min(LOCAL_STALL_MS, Math.ceil(encoded.length / DECODED_BYTES_PER_MS))).then(step);
}
