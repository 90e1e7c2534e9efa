import { Threshold } from '@holdfast/base';
import { RequestError } from '@holdfast/protocol';
import type { LogIndex, Term } from '@holdfast/raft';
import type { LogEntry, SessionMachine } from '@holdfast/sessions';
import type { Log } from '@holdfast/storage';

/** The size limit of one log read. A single entry may exceed it. */
const SLICE_BYTES = 262_144;
const sliceEntries = new Threshold('replica.backupSliceEntries', 1_000, [1, 8]);
const nothing = new Uint8Array(0);

/** Identifies an entry and, by Raft's log matching property, all entries before it. */
export interface LogPosition {
  readonly index: LogIndex;
  readonly term: Term;
}

export interface AppliedLogPorts {
  readonly log: Pick<Log, 'firstIndex' | 'term' | 'entries'>;
  readonly machine: () => Pick<SessionMachine, 'appliedIndex'>;
  /** Fetches entries from another member's `AppliedLog.serve`. @throws {RequestError} BACKUP_GAP */
  readonly fetchEntries: (after: LogPosition, indexMax: LogIndex) => Promise<readonly LogEntry[]>;
}

/** Reads applied log entries for incremental backups. */
export class AppliedLog {
  readonly #ports: AppliedLogPorts;

  constructor(ports: AppliedLogPorts) {
    this.#ports = ports;
  }

  /**
   * Yields the entries that follow `after`, in slices, up to `indexMax`, which must be applied here. Entries that this
   * node has compacted are fetched from another member.
   * @throws {RequestError} BACKUP_GAP if no member supplies them, or `after` belongs to another history
   */
  async *read(after: LogPosition, indexMax: LogIndex): AsyncGenerator<readonly LogEntry[]> {
    let position = after;
    do {
      const slice = this.#own(position, indexMax) ?? (await this.#ports.fetchEntries(position, indexMax));
      const last = slice.at(-1);
      if (last === undefined) return;
      yield slice;
      position = last;
    } while (position.index < indexMax);
  }

  /**
   * Returns the next slice of entries that follow `after`, for another member.
   * @throws {RequestError} BACKUP_GAP; NOT_READY if they are not applied here yet
   */
  serve(after: LogPosition, indexMax: LogIndex): readonly LogEntry[] {
    const appliedMax = Math.min(indexMax, this.#ports.machine().appliedIndex);
    if (after.index >= appliedMax) {
      throw new RequestError({ code: 'NOT_READY', problem: `this node has not applied entry ${after.index + 1} yet` });
    }
    const entries = this.#own(after, appliedMax);
    if (entries === undefined) throw gap(`this node no longer has log entry ${after.index + 1}`);
    return entries;
  }

  /** Undefined if the local log no longer reaches back to `after`. */
  #own(after: LogPosition, indexMax: LogIndex): readonly LogEntry[] | undefined {
    const { log } = this.#ports;
    const { index } = after;
    if (index < log.firstIndex() - 1) return undefined;
    if (log.term(index) !== after.term)
      throw gap(`log entry ${index} of this cluster does not match the last entry of the backup`);
    const high = (sliceEntries.isExceededBy(indexMax - index) ? index + sliceEntries.value : indexMax) + 1;
    return log.entries(index + 1, high, SLICE_BYTES)?.map((entry) => ({
      index: entry.index,
      term: entry.term,
      // Backups exclude the membership, so a membership change keeps only its index and term.
      payload: entry.type === 'EntryNormal' ? entry.data : nothing,
    }));
  }
}

export function gap(problem: string): RequestError {
  return new RequestError({ code: 'BACKUP_GAP', problem });
}
