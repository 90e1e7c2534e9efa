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
 * Tracks clients whose deduplication records may be lost. A replay would repeat their retries, or refuse them as
 * expired.
 */
export class LostClients {
  readonly #surviving: ReadonlySet<string>;
  /** No client that was created later can have been in the checkpoint. */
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

  /** A write is new if the log does not have it yet, and it was sent after the reply to a write that the log has. */
  mayRepeat(identity: RequestIdentity, timeMs: number): boolean {
    const { firstSequence, appliedSequence } = this.#see(identity, timeMs);
    return identity.sequence <= appliedSequence || identity.lowestUnanswered <= firstSequence;
  }

  #see({ clientId, sequence }: RequestIdentity, timeMs: number): Seen {
    const name = nameOf(clientId);
    let seen = this.#seen.get(name);
    // The cluster may have forgotten an idle client, and refused it.
    if (seen === undefined || timeMs - seen.timeMs > limits.clientIdleMs) {
      seen = { firstSequence: sequence, appliedSequence: 0, timeMs };
      this.#seen.set(name, seen);
    }
    seen.timeMs = timeMs;
    return seen;
  }
}
