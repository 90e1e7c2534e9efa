import type { ByteStream } from './byte-stream.ts';
import { FrameQueue } from './frame-queue.ts';
import { queueMicrotask } from './timers.ts';
import { atTurnEnd } from './turn.ts';

/**
 * `onDrain` fires after a flush that leaves less than `DRAIN_BYTES` (half the largest libp2p flow control window)
 * queued, but only if the queue has reached `DRAIN_BYTES_MIN` since `onDrain` last fired.
 */
const DRAIN_BYTES = 524_288;
const DRAIN_BYTES_MIN = 65_536;

/**
 * The writing half of a channel: batches the frames of one event loop turn into a few chunks, and writes them as fast
 * as the stream accepts them. It overshoots the stream's backpressure threshold by at most one chunk.
 */
export class FrameSender {
  readonly #stream: ByteStream;
  readonly #onError: (error: unknown) => void;
  readonly #queue = new FrameQueue();
  #flushScheduled = false;
  /** The peak of `queuedBytes` since `onDrain` was last called. */
  #queuedPeak = 0;
  #stopped = false;
  #onEmpty: (() => void) | undefined;
  onDrain: (() => void) | undefined;

  /** @param onError called if a write throws. The remaining frames stay queued. */
  constructor(stream: ByteStream, onError: (error: unknown) => void) {
    this.#stream = stream;
    this.#onError = onError;
    stream.addEventListener('drain', () => {
      // Let the stream flush its own buffer first, which a libp2p stream does in a microtask queued before this one.
      queueMicrotask(this.#flush);
    });
  }

  get queuedBytes(): number {
    return this.#stopped ? 0 : this.#queue.byteLength + this.#stream.writeBufferLength;
  }

  send(length: number, parts: readonly Uint8Array[]): void {
    this.#queue.push(length, parts);
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    atTurnEnd(this.#flush);
  }

  /** Resolves once the stream has taken everything, or the sender was stopped. */
  async emptied(): Promise<void> {
    this.#flush();
    if (this.#stopped || this.#queue.byteLength === 0) return;
    await new Promise<void>((resolve) => {
      this.#onEmpty = resolve;
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.clear();
    this.#onEmpty?.();
  }

  readonly #flush = (): void => {
    this.#flushScheduled = false;
    if (this.#stopped) return;
    this.#queuedPeak = Math.max(this.#queuedPeak, this.queuedBytes);
    try {
      this.#stream.cork?.();
      while (!this.#stream.writableNeedsDrain) {
        const chunk = this.#queue.take();
        if (chunk === undefined || !this.#stream.send(chunk)) break;
      }
      this.#stream.uncork?.();
    } catch (error) {
      this.#onError(error);
      return;
    }
    if (this.#queue.byteLength === 0) this.#onEmpty?.();
    if (this.#queuedPeak < DRAIN_BYTES_MIN || this.queuedBytes >= DRAIN_BYTES) return;
    this.#queuedPeak = 0;
    this.onDrain?.();
  };
}
