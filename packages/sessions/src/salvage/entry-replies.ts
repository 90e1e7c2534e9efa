import { type Command, cachedBytesMaxOf, type RequestIdentity } from '@holdfast/protocol';
import { entryReplyBytes } from '../clients/client-table.ts';
import { namedIds } from '../commands/named-ids.ts';

/** An upper bound on a reply, without its IDs and the part that `cachedBytesMaxOf` covers. */
const REPLY_BYTES_MAX = 4_096;

/**
 * A client's writes are refused once its replies in one log entry reach a limit. A replay does not know the reply of a write
 * that it skips, so it bounds their total.
 */
export class EntryReplies {
  readonly #bytesMax = new Map<string, number>();
  readonly #withSkipped = new Set<string>();

  /** Counts the next command of the entry. Returns whether a skipped write's reply may have caused its refusal. */
  add(identity: RequestIdentity | undefined, command: Command): boolean {
    if (identity === undefined) return false;
    const name = identity.clientId.join();
    const before = this.#bytesMax.get(name) ?? 0;
    const variableBytes = Buffer.byteLength(namedIds(command).join('')) + (cachedBytesMaxOf(command) ?? Infinity);
    this.#bytesMax.set(name, before + REPLY_BYTES_MAX + variableBytes);
    return this.#withSkipped.has(name) && entryReplyBytes.isReachedBy(before);
  }

  noteSkipped(identity: RequestIdentity | undefined): void {
    if (identity !== undefined) this.#withSkipped.add(identity.clientId.join());
  }
}
