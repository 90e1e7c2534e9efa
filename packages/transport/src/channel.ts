import type { ByteStream } from './byte-stream.ts';
import { problemOf, TransportError } from './errors.ts';
import { FrameReceiver } from './frame-receiver.ts';
import { FrameSender } from './frame-sender.ts';
import type { Channel, Remote } from './ports.ts';
import { clearInterval, clearTimeout, queueMicrotask, setInterval, setTimeout } from './timers.ts';

/** `close` aborts the channel if the send queue does not shrink for this long. */
const STALLED_MS = 10_000;
/** How long `close` waits for the peer to close its half. */
const FAR_CLOSE_MS = 1_000;

export type ChannelEnds = Required<Pick<Channel, 'remote' | 'selfId'>>;

/** A channel over one stream of bytes: frames with a 4-byte big-endian length. */
export class StreamChannel implements Channel {
  readonly remote: Remote;
  readonly selfId: string;
  onDrain: (() => void) | undefined;
  readonly #stream: ByteStream;
  readonly #frameBytesMax: number;
  readonly #sender: FrameSender;
  readonly #receiver: FrameReceiver;
  #state: 'open' | 'closing' | 'closed' = 'open';
  #onClose: ((error: Error | undefined) => void) | undefined;
  #closeError: Error | undefined;
  #closed: Promise<void> | undefined;
  #settleClosed: (() => void) | undefined;
  #farTimer: NodeJS.Timeout | undefined;

  constructor(stream: ByteStream, { remote, selfId }: ChannelEnds, frameBytesMax: number) {
    this.#stream = stream;
    this.remote = remote;
    this.selfId = selfId;
    this.#frameBytesMax = frameBytesMax;
    this.#sender = new FrameSender(stream, (error) => this.abort(this.#broken(error)));
    this.#sender.onDrain = () => this.onDrain?.();
    this.#receiver = new FrameReceiver(
      stream,
      frameBytesMax,
      (error) => this.abort(error instanceof TransportError ? error : this.#broken(error)),
      () => void this.close(),
    );
    stream.addEventListener('close', ({ error }) => this.#streamClosed(error));
    // The stream may already have closed, in which case the listener above never fires.
    if (stream.status !== 'open') queueMicrotask(() => this.#finish(this.#broken(undefined)));
  }

  get queuedBytes(): number {
    return this.#sender.queuedBytes;
  }

  get frameBytesMax(): number {
    return this.#receiver.reader.frameBytesMax;
  }
  set frameBytesMax(frameBytesMax: number) {
    this.#receiver.reader.frameBytesMax = frameBytesMax;
  }

  get onFrame(): ((frame: Uint8Array) => void) | undefined {
    return this.#receiver.onFrame;
  }
  set onFrame(onFrame: ((frame: Uint8Array) => void) | undefined) {
    this.#receiver.onFrame = onFrame;
  }

  set onPartialFrame(onPartialFrame: ((sizeBytes: number) => void) | undefined) {
    this.#receiver.onPartialFrame = onPartialFrame;
  }

  get onClose(): ((error: Error | undefined) => void) | undefined {
    return this.#onClose;
  }
  set onClose(onClose: ((error: Error | undefined) => void) | undefined) {
    this.#onClose = onClose;
    if (this.#state === 'closed') queueMicrotask(() => this.#notifyClosed());
  }

  /** @throws {TransportError} `FRAME_TOO_LARGE`; nothing is sent then */
  send(...parts: Uint8Array[]): void {
    let length = 0;
    for (const part of parts) length += part.length;
    const sizeBytesMax = Math.max(this.#frameBytesMax, this.frameBytesMax);
    if (length > sizeBytesMax) {
      throw new TransportError({ code: 'FRAME_TOO_LARGE', sizeBytes: length, sizeBytesMax });
    }
    if (this.#state === 'open') this.#sender.send(length, parts);
  }

  widenWindow(): void {
    this.#stream.widenWindow?.();
  }

  pause(): void {
    this.#receiver.pause();
  }

  resume(): void {
    this.#receiver.resume();
  }

  close(): Promise<void> {
    if (this.#state === 'closed') return Promise.resolve();
    if (this.#closed === undefined) {
      this.#closed = new Promise((resolve) => {
        this.#settleClosed = resolve;
      });
      void this.#closeInOrder();
    }
    return this.#closed;
  }

  async #closeInOrder(): Promise<void> {
    this.#state = 'closing';
    let queuedBytes = this.queuedBytes;
    const stalled = setInterval(() => {
      if (this.queuedBytes >= queuedBytes) this.abort(this.#broken(new Error('the connection is no longer writable')));
      queuedBytes = this.queuedBytes;
    }, STALLED_MS);
    try {
      await this.#sender.emptied();
      this.#receiver.stop();
      await this.#stream.close();
    } catch (error) {
      this.abort(this.#broken(error));
    } finally {
      clearInterval(stalled);
    }
    // If the peer's half is still open, wait up to `FAR_CLOSE_MS` for the stream's close event. Do not reset the stream
    // when that time is up, because a peer that reads slowly would lose data.
    if (this.#receiver.farEnded) this.#finish(undefined);
    else if (!this.#isClosed()) this.#farTimer = setTimeout(() => this.#finish(undefined), FAR_CLOSE_MS);
  }

  #isClosed(): boolean {
    return this.#state === 'closed';
  }

  abort(error: Error): void {
    if (this.#state === 'closed') return;
    this.#finish(error);
    try {
      this.#stream.abort(error);
    } catch {
      // The connection is already closed, and so is the stream.
    }
  }

  #streamClosed(error: Error | undefined): void {
    if (error !== undefined) this.#finish(this.#broken(error));
    else if (this.#state === 'closing') this.#finish(undefined);
    // If the peer has not closed its half gracefully, the connection was lost. If it has, `#receiver` closes the
    // channel after delivering the last frame.
    else if (!this.#receiver.farEnded) this.#finish(this.#broken(undefined));
  }

  #broken(cause: unknown): TransportError {
    const detail = cause === undefined ? '' : `: ${problemOf(cause)}`;
    return new TransportError({
      code: 'ABORTED',
      problem: `the connection to ${this.remote.address} was lost${detail}`,
    });
  }

  #finish(error: Error | undefined): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#closeError = error;
    clearTimeout(this.#farTimer);
    this.#sender.stop();
    this.#receiver.stop();
    this.#settleClosed?.();
    this.#notifyClosed();
  }

  #notifyClosed(): void {
    const onClose = this.#onClose;
    this.#onClose = undefined;
    onClose?.(this.#closeError);
  }
}
