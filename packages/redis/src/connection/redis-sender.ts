import type { Clock } from '@holdfast/base';
import type { PauseWatch, Sender } from '@holdfast/frontend';

/** A client that closes its sending half this soon after a command still expects the reply. A later one has given up. */
export const halfCloseMs = 250;
/** The same in ticks of the `PauseWatch`, because a busy node notices the close later than it arrived. */
const HALF_CLOSE_TICKS = 2;
/** Reads this close together share the time of the first, so that a trickle of bytes takes little memory. */
const SAME_READ_MS = 100;

/**
 * Tracks when the commands of a connection were read, and until when its client waited for replies.
 *
 * The end of a bulk load looks like a close. The difference shows only when a reply is written: a client that has gone
 * resets the connection, and the write after that fails. So each write vouches for the time of the one before it.
 */
export class RedisSender implements Sender {
  receivedAtMs = 0;
  waitedUntilMs = Number.POSITIVE_INFINITY;
  /** When the last bytes were read. */
  lastReadAtMs: number;
  /** When the command that was parsed last was read to its end. */
  commandAtMs = 0;
  readonly #clock: Clock;
  readonly #pauses: Pick<PauseWatch, 'ticks'>;
  #lastReadTick = 0;
  /** The reads whose bytes are not all parsed, each with its end in the stream. */
  readonly #reads: { endBytes: number; readonly atMs: number }[] = [];
  #readBytes = 0;
  /** Set while the connection may be half open. */
  #writtenAtMs: number | undefined;

  constructor(clock: Clock, pauses: Pick<PauseWatch, 'ticks'>) {
    this.#clock = clock;
    this.#pauses = pauses;
    this.lastReadAtMs = clock.monotonicMs();
  }

  onRead(sizeBytes: number): void {
    this.lastReadAtMs = this.#clock.monotonicMs();
    this.#lastReadTick = this.#pauses.ticks;
    this.#readBytes += sizeBytes;
    const last = this.#reads.at(-1);
    if (last !== undefined && this.lastReadAtMs - last.atMs < SAME_READ_MS) last.endBytes = this.#readBytes;
    else this.#reads.push({ endBytes: this.#readBytes, atMs: this.lastReadAtMs });
  }

  onParsed(unparsedBytes: number): void {
    const parsedBytes = this.#readBytes - unparsedBytes;
    while ((this.#reads[0]?.endBytes ?? parsedBytes) < parsedBytes) this.#reads.shift();
    this.commandAtMs = this.#reads[0]?.atMs ?? this.lastReadAtMs;
  }

  /** The next command ends in bytes that are still to come. */
  onStarved(): void {
    this.#reads.length = 0;
  }

  onEnd(): void {
    const nowMs = this.#clock.monotonicMs();
    const isPrompt =
      nowMs - this.lastReadAtMs <= halfCloseMs || this.#pauses.ticks - this.#lastReadTick <= HALF_CLOSE_TICKS;
    this.#writtenAtMs = isPrompt ? nowMs : undefined;
    this.waitedUntilMs = this.#writtenAtMs ?? Number.NEGATIVE_INFINITY;
  }

  onWrite(): void {
    if (this.#writtenAtMs === undefined) return;
    this.waitedUntilMs = this.#writtenAtMs;
    this.#writtenAtMs = this.#clock.monotonicMs();
  }

  /** The client has read a backlog of replies. */
  onDrain(): void {
    if (this.#writtenAtMs === undefined) return;
    this.#writtenAtMs = this.#clock.monotonicMs();
    this.waitedUntilMs = this.#writtenAtMs;
  }

  onClose(): void {
    this.#writtenAtMs = undefined;
    this.waitedUntilMs = Number.NEGATIVE_INFINITY;
  }
}
