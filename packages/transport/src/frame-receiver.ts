import type { ByteStream } from './byte-stream.ts';
import { FrameReader } from './frame-reader.ts';
import { queueMicrotask } from './timers.ts';

/**
 * The reading half of a channel: splits the stream into frames and delivers them. While delivery is paused, so is the
 * stream, whose flow control stops the peer after one more window.
 */
export class FrameReceiver {
  onPartialFrame: ((sizeBytes: number) => void) | undefined;
  readonly #stream: ByteStream;
  readonly reader: FrameReader;
  readonly #onError: (error: unknown) => void;
  readonly #onEnd: () => void;
  #onFrame: ((frame: Uint8Array) => void) | undefined;
  #paused = false;
  #streamPaused = false;
  /** Prevents reentry while delivering frames or resuming the stream. The running call also handles new data. */
  #delivering = false;
  #stopped = false;
  /** The peer has closed its half. `#readEnded` follows when all its data has been read from the stream. */
  #farEnded = false;
  #readEnded = false;

  /**
   * @param onError called if the data is not validly framed
   * @param onEnd called when the peer has closed gracefully and every frame has been delivered
   */
  constructor(stream: ByteStream, frameBytesMax: number, onError: (error: unknown) => void, onEnd: () => void) {
    this.#stream = stream;
    this.reader = new FrameReader(frameBytesMax);
    this.#onError = onError;
    this.#onEnd = onEnd;
    stream.addEventListener('message', ({ data }) => this.#receive(data));
    stream.addEventListener('remoteCloseWrite', () => {
      this.#farEnded = true;
    });
    stream.addEventListener('end', () => {
      this.#readEnded = true;
      this.#continue();
    });
  }

  /** Whether the peer has closed gracefully. Some of its frames may still be undelivered. */
  get farEnded(): boolean {
    return this.#farEnded;
  }

  get onFrame(): ((frame: Uint8Array) => void) | undefined {
    return this.#onFrame;
  }
  set onFrame(onFrame: ((frame: Uint8Array) => void) | undefined) {
    this.#onFrame = onFrame;
    // In a microtask, so that the caller has set its other handlers before the first frame.
    if (onFrame !== undefined) queueMicrotask(() => this.#continue());
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#continue();
  }

  /** Discards buffered and future data, so that only the stream's end is observed. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    if (this.#stream.readStatus === 'paused') this.#resumeStream();
  }

  #held(): boolean {
    return this.#paused || this.#onFrame === undefined;
  }

  #receive(data: Uint8Array | Iterable<Uint8Array>): void {
    if (this.#stopped) return;
    if (data instanceof Uint8Array) this.reader.push(data);
    else for (const chunk of data) this.reader.push(chunk);
    if (!this.#delivering) this.#continue();
  }

  /** Delivers the buffered frames unless paused, pauses or resumes the stream to match, and reports the stream's end. */
  #continue(): void {
    if (this.#delivering || this.#stopped) return;
    this.#delivering = true;
    try {
      this.#deliver();
      if (this.#streamPaused && !this.#held()) {
        // The stream emits its buffered data from inside `resume`. If a frame handler called `pause` at that point, the
        // stream would forget it. Keeping `#delivering` set queues the data, so handlers run only after `resume`
        // returns.
        this.#resumeStream();
        this.#deliver();
      }
    } finally {
      this.#delivering = false;
    }
    if (this.#held()) this.#pauseStream();
    if (!this.#farEnded || !this.#readEnded || this.reader.hasUnread || this.#stopped) return;
    if (this.reader.isWithinFrame) this.#onError(new Error('the peer stopped sending in the middle of a frame'));
    else this.#onEnd();
  }

  #deliver(): void {
    while (!this.#held() && !this.#stopped) {
      let frame: Uint8Array | undefined;
      try {
        frame = this.reader.next();
      } catch (error) {
        this.#onError(error);
        return;
      }
      if (frame === undefined) {
        if (this.reader.partialBytes > 0) this.onPartialFrame?.(this.reader.partialBytes);
        return;
      }
      this.#onFrame?.(frame);
    }
  }

  #pauseStream(): void {
    if (this.#streamPaused || this.#stopped || this.#stream.readStatus !== 'readable') return;
    this.#streamPaused = true;
    this.#stream.pause();
  }

  #resumeStream(): void {
    this.#streamPaused = false;
    try {
      if (this.#stream.readStatus === 'paused') this.#stream.resume();
    } catch {
      // The connection is lost, which the stream's close event reports.
    }
  }
}
