import { decodeBatch, limits, type RequestIdentity } from '@holdfast/protocol';
import { nameOf } from '../clients/client-record.ts';
import { CREATED_AHEAD_MS } from '../clients/client-table.ts';
import type { LogEntry } from '../types.ts';

/** What the readable log shows of a client. */
interface Seen {
  readonly firstSequence: number;
  /** The highest sequence number that the checkpoint includes. */
  appliedSequence: number;
  timeMs: number;
}

/**
 * Tracks clients whose deduplication records may be lost. Without it, a replay would apply their retries twice, or
 * refuse their writes with CLIENT_EXPIRED.
 */
export class LostClients {
  readonly #surviving: ReadonlySet<string>;
  /** Clients created after this time cannot be in the checkpoint, so their records cannot have been lost. */
  readonly #createdMsMax: number;
  readonly #seen = new Map<string, Seen>();

  /** @param applied the readable entries that the checkpoint includes */
  constructor(surviving: ReadonlySet<string>, checkpointTimeMs: number, applied: Iterable<LogEntry>) {
    this.#surviving = surviving;
    this.#createdMsMax = checkpointTimeMs + CREATED_AHEAD_MS;
    for (const { payload } of applied) {
      const { header, commands } = decodeBatch(payload);
      for (const { identity } of commands) {
        if (identity === undefined || !this.includes(identity)) continue;
        const seen = this.#see(identity, header.timeMs);
        seen.appliedSequence = Math.max(seen.appliedSequence, identity.sequence);
      }
    }
  }

  includes({ createdMs, clientId }: RequestIdentity): boolean {
    return createdMs <= this.#createdMsMax && !this.#surviving.has(nameOf(clientId));
  }

  /**
   * Whether a write may be a retry of a write that the checkpoint includes. It is certainly new only if both hold:
   * - Its sequence number is above all that the readable log shows as applied.
   * - The client sent it after receiving the reply to `firstSequence`, its first write in the readable log.
   */
  mayRepeat(identity: RequestIdentity, timeMs: number): boolean {
    const { firstSequence, appliedSequence } = this.#see(identity, timeMs);
    return identity.sequence <= appliedSequence || identity.lowestUnanswered <= firstSequence;
  }

  #see({ clientId, sequence }: RequestIdentity, timeMs: number): Seen {
    const name = nameOf(clientId);
    let seen = this.#seen.get(name);
    // Start over after a long idle time, since the cluster may have forgotten the client and refused its writes.
    if (seen === undefined || timeMs - seen.timeMs > limits.clientIdleMs) {
      seen = { firstSequence: sequence, appliedSequence: 0, timeMs };
      this.#seen.set(name, seen);
    }
    seen.timeMs = timeMs;
    return seen;
  }
}
