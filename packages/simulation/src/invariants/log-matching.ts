import { crc32 } from 'node:zlib';
import type { Entry, LogIndex, Term } from '@holdfast/raft';
import { Violation } from './violation.ts';

/** Identifies the entry at one index and term, and its predecessor. */
interface EntryDigest {
  readonly previousTerm: Term;
  readonly checksum: number;
}

/**
 * Log matching (Raft paper §5.3): an index and term determine an entry and its predecessor. By induction, two logs that
 * agree at one index agree at all earlier ones.
 */
export class LogMatching {
  readonly #digests = new Map<number, EntryDigest>();

  appended(nodeId: number, entries: readonly Entry[], previousTerm: Term): void {
    let previous = previousTerm;
    for (const entry of entries) {
      const { index, term, data } = entry;
      const checksum = crc32(data, entry.type.length);
      const key = keyOf(index, term);
      const known = this.#digests.get(key);
      if (known === undefined) this.#digests.set(key, { previousTerm: previous, checksum });
      else if (known.previousTerm !== previous || known.checksum !== checksum) {
        throw new Violation(
          'log matching',
          `node ${nodeId} appends entry ${index}/${term} after one of term ${previous} with checksum ${checksum}; ` +
            `elsewhere it follows term ${known.previousTerm} and has checksum ${known.checksum}`,
        );
      }
      previous = term;
    }
  }
}

function keyOf(index: LogIndex, term: Term): number {
  return term * 2 ** 32 + index;
}
