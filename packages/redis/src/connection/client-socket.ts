import type { Socket } from 'node:net';
import { type Clock, joinHostPort, withoutIPv4Mapping } from '@holdfast/base';
import type { Sender } from '@holdfast/frontend';
import { READ_AHEAD_BYTES } from '../protocol/limits.ts';
import { RequestReader } from '../protocol/request-reader.ts';

/** With this many bytes of unread replies, no further commands are executed. */
export const UNSENT_BYTES_MAX = 1_048_576;
/**
 * How much input is buffered while the client leaves replies unread. Many clients send a whole pipeline before they
 * read.
 */
const PIPELINE_BYTES_MAX = 256 * 1_048_576;
/**
 * The read-ahead limit after a process pause. It is large, because a client's close becomes visible only after all data
 * in the TCP buffers of both ends has been read.
 */
const CATCH_UP_BYTES_MAX = 16 * 1_048_576;
/** A client that fills the read-ahead buffer and reads nothing for this long is deadlocked, and is disconnected. */
const DEADLOCK_MS = 2_000;

/** Flow control of one connection. Requests that were received remain available after the client has gone. */
export class ClientSocket {
  readonly reader = new RequestReader();
  readonly address: string;
  readonly localAddress: string;
  /** The client has closed at least its sending half of the connection. */
  hasEnded = false;
  isClosed = false;
  readonly #socket: Socket;
  readonly #sender: Sender;
  readonly #clock: Clock;
  /** The input that has arrived since `destroy`. Undefined before that. */
  #discardedBytes: number | undefined;
  #isStalled = false;
  #isReading = false;
  #mayBeCongested = false;

  /** @param onChange called when the socket ends, closes or drains */
  constructor(socket: Socket, sender: Sender, clock: Clock, onData: (sizeBytes: number) => void, onChange: () => void) {
    this.#socket = socket;
    this.#sender = sender;
    this.#clock = clock;
    this.address = joinHostPort(withoutIPv4Mapping(socket.remoteAddress), socket.remotePort ?? 0);
    this.localAddress = joinHostPort(withoutIPv4Mapping(socket.localAddress), socket.localPort ?? 0);
    socket.on('data', (bytes: Buffer) => {
      if (this.#discardedBytes === undefined) {
        this.reader.push(bytes);
        onData(bytes.length);
        return;
      }
      this.#discardedBytes += bytes.length;
      if (this.#discardedBytes > READ_AHEAD_BYTES) socket.destroy();
    });
    socket.on('drain', () => {
      // The client is reading replies, so reset how long it has waited for them. A client that closes after a long wait
      // is assumed to have timed out, and its pending writes are dropped.
      sender.onProgress(clock.monotonicMs());
      onChange();
    });
    socket.on('end', () => {
      this.hasEnded = true;
      if (this.isCongested) sender.onProgress(clock.monotonicMs());
      sender.onClose(clock.monotonicMs(), false);
      onChange();
    });
    socket.on('error', () => socket.destroy());
    socket.on('timeout', () => socket.destroy());
    socket.once('close', () => {
      // A client's own close comes with an `end` or an error.
      if (!this.hasEnded && !socket.errored) sender.onDisconnected();
      this.hasEnded = true;
      this.isClosed = true;
      sender.onClose(clock.monotonicMs(), true);
      onChange();
    });
  }

  get unsentBytes(): number {
    return this.isClosed ? 0 : this.#socket.writableLength;
  }

  get isCongested(): boolean {
    // Checked several times per command. Only a write can cause congestion, so a false result is cached until the next
    // write.
    this.#mayBeCongested &&= this.unsentBytes > UNSENT_BYTES_MAX;
    return this.#mayBeCongested;
  }

  write(bytes: Uint8Array): void {
    if (!this.#socket.destroyed && this.#discardedBytes === undefined) this.#socket.write(bytes);
    this.#mayBeCongested = true;
  }

  /** Pauses or resumes reading from the socket. @param isStarved the connection waits for the rest of a request */
  regulate(isStarved: boolean, isCatchingUp: boolean): void {
    const { isCongested, reader } = this;
    const aheadBytesMax = isCongested ? PIPELINE_BYTES_MAX : isCatchingUp ? CATCH_UP_BYTES_MAX : READ_AHEAD_BYTES;
    // After a process pause, read ahead even before AUTH is verified, to see whether the client has closed.
    const mayReadAhead = reader.isTrusted || (isCatchingUp && !isCongested);
    const hasCapacity = isStarved || (mayReadAhead && reader.waitingBytes < aheadBytesMax);
    if (hasCapacity && !this.#isReading) this.#socket.resume();
    else if (!hasCapacity) this.#socket.pause();
    this.#isReading = hasCapacity;
    const isStalled = isCongested && !hasCapacity;
    if (isStalled !== this.#isStalled) this.#socket.setTimeout(isStalled ? DEADLOCK_MS : 0);
    this.#isStalled = isStalled;
  }

  /**
   * Closes the socket after the replies are sent.
   * @param lingerMs how long it still accepts input. Input to a closed socket causes a TCP reset, at which a client
   *   drops its unread replies, and may resend their commands.
   */
  end(lingerMs = 0): void {
    if (this.#socket.writableEnded || this.#socket.destroyed || this.#discardedBytes !== undefined) return;
    if (lingerMs === 0) this.#socket.destroySoon();
    else this.#socket.end(() => this.#clock.after(lingerMs, () => this.#socket.destroy()));
  }

  /**
   * Drops the input now, and closes the socket when the client's writes have ended. See `Sender.disconnect`.
   * @param onDeferred called if the socket stays open for now. It may return the last bytes to send.
   */
  destroy(onDeferred?: () => Uint8Array | undefined): void {
    this.reader.clear();
    this.#discardedBytes ??= 0;
    // Only closing the socket frees unsent replies.
    if (this.unsentBytes > 0) this.#socket.destroy();
    // Read on, to notice if the client gives up meanwhile.
    else this.#socket.resume();
    this.#sender.disconnect(() => this.#socket.destroy());
    const bytes = this.#socket.destroyed || this.#socket.writableEnded ? undefined : onDeferred?.();
    if (bytes !== undefined) this.#socket.write(bytes);
  }
}
