import { excerpt, invalid, limits } from '@holdfast/protocol';

/** Identifies a write. Its text form is `HEX:CREATED:SEQUENCE`, or `HEX:SEQUENCE` if the creation time is unknown. */
export interface RequestId {
  readonly clientId: Uint8Array;
  /**
   * When the client ID was created, on the cluster's clock. Without it, a retry is safe only while the cluster
   * remembers the ID.
   */
  readonly createdMs: number | undefined;
  readonly sequence: number;
}

/** @throws {RequestError} VALIDATION */
export function parseRequestId(text: string): RequestId {
  const match = typeof text === 'string' ? /^([0-9a-f]{32})(?::(\d{1,16}))?:(\d{1,16})$/i.exec(text) : null;
  const [, hex = '', created, digits] = match ?? [];
  const sequence = Number(digits);
  const createdMs = created === undefined ? undefined : Number(created);
  if (match === null || !Number.isSafeInteger(sequence) || sequence < 1 || !Number.isSafeInteger(createdMs ?? 0)) {
    throw invalid(
      `${excerpt(String(text), 80)} is not a request id`,
      'use the request id from the OUTCOME_UNKNOWN error: 32 hexadecimal digits and two numbers, separated by colons',
    );
  }
  return { clientId: Uint8Array.from(Buffer.from(hex, 'hex')), createdMs, sequence };
}

export function formatRequestId({ clientId, createdMs, sequence }: RequestId): string {
  const hex = Buffer.from(clientId).toString('hex');
  return createdMs === undefined ? `${hex}:${sequence}` : `${hex}:${createdMs}:${sequence}`;
}

/** The client ID that a connection announces, and the sequence numbers of its writes. */
export interface Identity {
  readonly clientId: Uint8Array;
  /** When the ID was created, on the cluster's clock. Undefined until the first handshake reports the time. */
  createdMs: number | undefined;
  /** The lowest sequence number whose response is still needed. Writes carry it, so the cluster can drop older responses. */
  lowestUnanswered(sequence: number): number;
  /**
   * Allocates the sequence number of a new write. Undefined while the window or the response cache is full.
   * @param cachedBytesMax the most that its response will take in the cluster's cache; undefined if not known in advance
   */
  begin(cachedBytesMax: number | undefined): number | undefined;
  /** The write has its response. `cachedBytes` is that response's size in the cluster's cache until it is discarded. */
  complete(sequence: number, cachedBytes: number): void;
  /** The caller has stopped waiting for the write, whose outcome is unknown. */
  abandon(sequence: number): void;
  /** Whether a write was abandoned, and a retry can still learn its outcome. */
  isAbandoned(sequence: number): boolean;
  /** Moves the lowest unanswered number past an abandoned write. False while an older write is pending. */
  giveUpThrough(sequence: number): boolean;
  /** The cluster has applied a write that carried this lowest unanswered number, and refuses all writes below it. */
  confirm(watermark: number): void;
  /** Whether a write is below the lowest unanswered number, but the cluster may not know that yet. */
  isUnconfirmed(sequence: number): boolean;
  /** Whether the cluster may still apply a write that was abandoned. */
  readonly hasUnfencedWrite: boolean;
  /**
   * Called when a write is refused as OVERLOADED, which may mean that the cluster's response cache is full.
   * @param lowestUnanswered the value that the refused write carried
   */
  refused(lowestUnanswered: number): void;
}

const FREE = 0;
const OPEN = 1;
/** An open write whose response size is unknown. */
const OPEN_UNCOUNTED = 2;
/** The caller gave up, but may retry the request ID, so the response stays cached while there is space. */
const ABANDONED = 3;
const ABANDONED_UNCOUNTED = 4;

/**
 * A new client ID and its window: the sequence numbers from the lowest unanswered write to the newest. The cluster
 * caches the response of each write in the window, for retries. The window holds at most `limits.clientWindow` writes.
 * Responses that can be large, such as those of transactions, may total `limits.clientKeptBytesMax` bytes. If a new
 * write does not fit, the window drops abandoned writes, oldest first. If that is not enough, the write waits.
 */
export class ClientIdentity implements Identity {
  readonly clientId: Uint8Array;
  createdMs: number | undefined;
  #next = 1;
  #lowest = 1;
  #confirmed = 1;
  #lastAbandoned = 0;
  /** Indexed by sequence number modulo the window size. */
  readonly #states = new Uint8Array(limits.clientWindow);
  readonly #cachedBytes = new Uint32Array(limits.clientWindow);
  /** The bytes that the cluster may have cached for the window, excluding responses of unknown size. */
  #cachedBytesSum = 0;

  /** @param createdMs the cluster's current time; default: the time in the next handshake */
  constructor(clientId: Uint8Array, createdMs?: number) {
    this.clientId = clientId;
    this.createdMs = createdMs;
  }

  lowestUnanswered(sequence: number): number {
    return Math.min(this.#lowest, sequence);
  }

  begin(cachedBytesMax: number | undefined): number | undefined {
    while (!this.#hasCapacity(cachedBytesMax ?? 0)) if (!this.#giveUpLowest()) return undefined;
    const sequence = this.#next++;
    this.#states[sequence % limits.clientWindow] = cachedBytesMax === undefined ? OPEN_UNCOUNTED : OPEN;
    this.#count(sequence, cachedBytesMax ?? 0);
    return sequence;
  }

  complete(sequence: number, cachedBytes: number): void {
    if (!this.#isInWindow(sequence)) return;
    this.#states[sequence % limits.clientWindow] = FREE;
    this.#count(sequence, cachedBytes);
    while (this.#lowest < this.#next && this.#states[this.#lowest % limits.clientWindow] === FREE) {
      this.#count(this.#lowest, 0);
      this.#lowest++;
    }
  }

  abandon(sequence: number): void {
    this.#lastAbandoned = Math.max(this.#lastAbandoned, sequence);
    if (!this.#isInWindow(sequence)) return;
    const at = sequence % limits.clientWindow;
    const state = this.#states[at];
    this.#states[at] = state === OPEN_UNCOUNTED || state === ABANDONED_UNCOUNTED ? ABANDONED_UNCOUNTED : ABANDONED;
  }

  isAbandoned(sequence: number): boolean {
    const state = this.#states[sequence % limits.clientWindow];
    return this.#isInWindow(sequence) && (state === ABANDONED || state === ABANDONED_UNCOUNTED);
  }

  giveUpThrough(sequence: number): boolean {
    while (this.#lowest <= sequence) if (!this.#giveUpLowest()) return false;
    return true;
  }

  confirm(watermark: number): void {
    this.#confirmed = Math.max(this.#confirmed, watermark);
  }

  isUnconfirmed(sequence: number): boolean {
    // Whoever sends a request ID carries a watermark within one window of it, so older writes need no confirmation.
    return sequence < this.#lowest && sequence >= Math.max(this.#confirmed, this.#lowest - limits.clientWindow);
  }

  get hasUnfencedWrite(): boolean {
    return this.#lastAbandoned >= this.#confirmed;
  }

  refused(lowestUnanswered: number): void {
    // Ignore the refusal if the window has moved since the write was sent. A whole batch of refused writes should move
    // it only once.
    if (lowestUnanswered < this.#lowest) return;
    if (!this.#hasCapacity(0) || this.#states.includes(ABANDONED_UNCOUNTED)) this.#giveUpLowest();
  }

  /** False once the window has moved past the write. Retrying such a write may fail with CLIENT_EXPIRED. */
  #isInWindow(sequence: number): boolean {
    return sequence >= this.#lowest && sequence < this.#next;
  }

  /** Whether another write fits into the window and the cluster's response cache. */
  #hasCapacity(cachedBytes: number): boolean {
    if (this.#next - this.#lowest >= limits.clientWindow) return false;
    return this.#cachedBytesSum + cachedBytes < limits.clientKeptBytesMax;
  }

  #count(sequence: number, cachedBytes: number): void {
    const at = sequence % limits.clientWindow;
    this.#cachedBytesSum += cachedBytes - (this.#cachedBytes[at] ?? 0);
    this.#cachedBytes[at] = cachedBytes;
  }

  /** Moves the window past its lowest write, whose outcome is then lost. False unless that write was abandoned. */
  #giveUpLowest(): boolean {
    if (!this.isAbandoned(this.#lowest)) return false;
    this.complete(this.#lowest, 0);
    return true;
  }
}

/** The identity of an earlier client, used only to retry its writes by request ID. */
export class EarlierIdentity implements Identity {
  readonly clientId: Uint8Array;
  createdMs: number | undefined;
  readonly hasUnfencedWrite = true;

  constructor({ clientId, createdMs }: RequestId) {
    this.clientId = clientId;
    this.createdMs = createdMs;
  }

  /** Returns the lowest value allowed, so that the cluster keeps every response that the earlier client may still need. */
  lowestUnanswered(sequence: number): number {
    return Math.max(1, sequence - limits.clientWindow + 1);
  }

  begin(): undefined {}

  complete(): void {}

  abandon(): void {}

  isAbandoned(): boolean {
    return false;
  }

  giveUpThrough(): boolean {
    return true;
  }

  confirm(): void {}

  isUnconfirmed(): boolean {
    return false;
  }

  refused(): void {}
}
