/** Exceptions that end a whole command, transaction or script. Scripts cannot catch them. */
import { ReplyError } from '../protocol/reply.ts';

/** Unlike other errors, an abort discards the earlier writes of its transaction or script. */
export class Abort extends ReplyError {}

/**
 * Bulk work or a CPU-starved script timed out. A local read is then repeated on the leader, which can allow more time
 * after warning its followers that heartbeats may pause.
 */
export class WorkTimeExceeded extends Abort {}

/** An abort that has nothing to do with the time, size or memory that its script or transaction takes. */
export class Refusal extends Abort {}

/** Refuses a write that adds data while the cluster lacks disk space or memory. */
export class ClusterFull extends Refusal {}

/** Stops a write that turns out to be large (`sizeBytes`). The sending node or proxy queues it behind other large writes. */
export class AdmissionNeeded extends Abort {
  readonly sizeBytes: number;

  constructor(sizeBytes: number) {
    super('ERR the write must wait for other large writes');
    this.sizeBytes = sizeBytes;
  }
}

export interface Listing {
  /** Equal searches have the same name, so that a result can be reused. */
  readonly name: string;
  readonly prefixes: readonly string[];
  readonly matches: (id: string) => boolean;
}

/** Listing keys is asynchronous. The leader does it, and then runs the command again. */
export class ListingNeeded extends Error {
  readonly listing: Listing;

  constructor(listing: Listing) {
    super('keys must be listed first');
    this.listing = listing;
  }
}
