/**
 * Counts the work of a log entry in bytes. Only logical sizes are charged, never time or the state of a cache, so every node
 * counts the same. Replies depend on the count: a change to what is charged needs a new state machine version.
 */
import { Threshold } from '@holdfast/base';
import { limits, type RequestError, sinceVersion, tooLarge } from '@holdfast/protocol';
import type { MachineState } from '../machine-state.ts';
import type { UserIndexes } from '../records/user-indexes.ts';
import type { SessionRecord } from '../types.ts';

export const commandWorkBytes = new Threshold('sessions.commandWorkBytes', limits.commandWorkBytesMax, [8_192, 65_536]);
/** The charge for finding a record, which may read a block. */
export const LOOKUP_BYTES = 1_024;
/** The charge for parsing one value, member or ID, which costs far more than copying its bytes. */
export const PARSE_BYTES = 64;
/** Editing a user's session index that is already loaded costs `index size / USER_INDEX_EDIT_DIVISOR`. */
const USER_INDEX_EDIT_DIVISOR = 8;

export function writtenBytesOf({ id, sizeBytes, fields }: SessionRecord): number {
  let total = id.length + sizeBytes;
  for (const { field } of fields) total += field.length;
  return total;
}

export class WorkMeter {
  /** The work since the current entry began. */
  bytes = 0;
  readonly #state: Pick<MachineState, 'version'>;
  /** The value of `bytes` when the current `bounded` call began. */
  #boundedFrom: number | undefined;
  readonly #chargedUsers = new Set<string>();

  constructor(state: Pick<MachineState, 'version'>) {
    this.#state = state;
  }

  get isEnforced(): boolean {
    return this.#state.version >= sinceVersion.workBudget;
  }

  beginEntry(): void {
    this.bytes = 0;
    if (this.#chargedUsers.size > 0) this.#chargedUsers.clear();
  }

  /**
   * Charges an update of a user's session index: twice its size when a log entry first loads it, then a fraction for
   * each edit in place.
   */
  chargeUserIndex(user: string | null, userIndexes: UserIndexes): void {
    if (user === null) return;
    const sizeBytes = userIndexes.sizeBytesOf(user);
    const isLoaded = this.#chargedUsers.has(user);
    if (!isLoaded) this.#chargedUsers.add(user);
    this.charge(isLoaded ? Math.floor(sizeBytes / USER_INDEX_EDIT_DIVISOR) : 2 * sizeBytes);
  }

  /** @throws {RequestError} TOO_LARGE, only within `bounded` */
  charge(sizeBytes: number): void {
    this.bytes += sizeBytes;
    if (this.#boundedFrom === undefined) return;
    const commandBytes = this.bytes - this.#boundedFrom;
    if (commandWorkBytes.isExceededBy(commandBytes)) throw tooMuchWork(commandBytes);
  }

  /**
   * Runs `action`, which must not change the state, and aborts it if its work exceeds `commandWorkBytes`.
   * @throws {RequestError} TOO_LARGE
   */
  bounded<T>(action: () => T): T {
    if (!this.isEnforced) return action();
    this.#boundedFrom = this.bytes;
    try {
      return action();
    } finally {
      this.#boundedFrom = undefined;
    }
  }
}

export function tooMuchWork(sizeBytes: number): RequestError {
  return tooLarge('the stored data that this transaction reads and writes', sizeBytes, commandWorkBytes.value);
}
