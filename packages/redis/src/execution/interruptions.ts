/** Exceptions that end a whole command, transaction or script. Scripts cannot catch them. */
import { ReplyError } from '../protocol/reply.ts';

/** Unlike other errors, an abort discards the earlier writes of its transaction or script. */
export class Abort extends ReplyError {}

/**
 * Bulk work or a CPU-starved script timed out. A local read is then repeated on the leader, which can allow more time
 * after warning its followers that heartbeats may pause.
 */
export class WorkTimeExceeded extends Abort {}

/** Refuses a write that adds data while the cluster lacks disk space or memory. */
export class ClusterFull extends Abort {}

/** Refuses a conditional write that would create a key which a policy keeps deleted. */
export class KeyStaysDeleted extends Abort {}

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
