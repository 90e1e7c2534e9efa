import { type Channel, defaultHostLimits, type Remote, TransportError } from '@holdfast/transport';
import type { TcpConnection } from './tcp-connection.ts';

/**
 * As in the real channel, `onDrain` fires when a read leaves less than `DRAIN_BYTES` queued, but only if the queue has
 * reached `DRAIN_BYTES_MIN` since it last fired.
 */
const DRAIN_BYTES_MIN = 65_536;
const DRAIN_BYTES = 524_288;
/** How long `close` waits for the far end to close too. */
const FAR_CLOSE_MS = 1_000;

export interface ChannelPorts {
  readonly nowMs: () => number;
  /** Bytes that the far end accepts before it has read any. The rest counts as queued. */
  readonly windowBytes: () => number;
  /** Called for every frame that arrives. If it returns false, the stream breaks and the frame is not delivered. */
  readonly carry: (frame: Uint8Array) => boolean;
}

/** One end of a stream on a simulated connection. */
export class SimulatedChannel implements Channel {
  readonly remote: Remote;
  readonly selfId: string;
  frameBytesMax = defaultHostLimits.frameBytesMax;
  onDrain: (() => void) | undefined;
  /** The other end; `this` until the peer has accepted the stream. */
  far: SimulatedChannel = this;
  readonly #connection: TcpConnection;
  readonly #ports: ChannelPorts;
  readonly #unsubscribe: () => void;
  readonly #onFinished: () => void;
  readonly #inbox: Uint8Array[] = [];
  #onFrame: Channel['onFrame'];
  #onClose: Channel['onClose'];
  #state: 'open' | 'closing' | 'closed' = 'open';
  #closeError: Error | undefined;
  #closed: Promise<void> | undefined;
  #onClosed: (() => void) | undefined;
  #isPaused = false;
  #hasFarEnded = false;
  #abortedAtMs = -1;
  /** Sent, and not yet read by the far process. */
  #unreadBytes = 0;
  #queuedPeak = 0;

  constructor(connection: TcpConnection, selfId: string, remote: Remote, ports: ChannelPorts, onFinished: () => void) {
    this.selfId = selfId;
    this.remote = remote;
    this.#connection = connection;
    this.#ports = ports;
    this.#onFinished = onFinished;
    // If the peer has closed the stream cleanly, losing the connection must not discard the unread frames.
    this.#unsubscribe = connection.onClose(() => this.#hasFarEnded || this.#finish(this.#lost()));
  }

  get queuedBytes(): number {
    return this.#state === 'closed' ? 0 : Math.max(0, this.#unreadBytes - this.#ports.windowBytes());
  }

  get onFrame(): Channel['onFrame'] {
    return this.#onFrame;
  }

  set onFrame(onFrame: Channel['onFrame']) {
    this.#onFrame = onFrame;
    this.#readSoon();
  }

  get onClose(): Channel['onClose'] {
    return this.#onClose;
  }

  set onClose(onClose: Channel['onClose']) {
    this.#onClose = onClose;
    if (this.#state === 'closed') this.#soon(() => this.#notifyClosed());
  }

  send(...parts: Uint8Array[]): void {
    const frame = joined(parts);
    const sizeBytesMax = Math.max(defaultHostLimits.frameBytesMax, this.frameBytesMax);
    if (frame.length > sizeBytesMax) throw tooLarge(frame, sizeBytesMax);
    // The process may crash between any two frames.
    if (this.#state !== 'open' || !this.#connection.endpoint.incarnation.effect()) return;
    this.#unreadBytes += frame.length;
    this.#queuedPeak = Math.max(this.#queuedPeak, this.queuedBytes);
    const sentAtMs = this.#ports.nowMs();
    this.#connection.send(() => {
      // An abort drops frames sent at the same instant, which a real channel would not have written yet.
      if (sentAtMs !== this.#abortedAtMs) this.far.#receive(frame);
    }, frame.length);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#readSoon();
  }

  close(): Promise<void> {
    this.#closed ??= new Promise((resolve) => {
      this.#onClosed = resolve;
      if (this.#state === 'closed') resolve();
      else this.#closeInOrder();
    });
    return this.#closed;
  }

  abort(error: Error): void {
    if (this.#state === 'closed') return;
    if (this.#state === 'open') this.#abortedAtMs = this.#ports.nowMs();
    const { far } = this;
    if (far !== this) this.#connection.send(() => far.#finish(far.#lost()));
    this.#finish(error);
  }

  #closeInOrder(): void {
    this.#state = 'closing';
    this.#connection.send(() => this.far === this || this.far.#farEnded());
    const finish = () => this.#finish(undefined);
    if (this.#hasFarEnded) this.#soon(finish);
    else this.#connection.endpoint.incarnation.after(FAR_CLOSE_MS, finish);
  }

  #farEnded(): void {
    this.#hasFarEnded = true;
    if (this.#state === 'closing') this.#finish(undefined);
    else this.#read();
  }

  #receive(frame: Uint8Array): void {
    if (this.#state !== 'open') return;
    if (!this.#ports.carry(frame)) {
      this.abort(this.#lost());
      return;
    }
    this.#inbox.push(frame);
    this.#read();
  }

  #readSoon(): void {
    if (this.#inbox.length > 0 || this.#hasFarEnded) this.#soon(() => this.#read());
  }

  #read(): void {
    const { incarnation } = this.#connection.endpoint;
    while (this.#state === 'open' && !this.#isPaused && this.#onFrame !== undefined && incarnation.isAlive) {
      const frame = this.#inbox.shift();
      if (frame === undefined) break;
      this.far.#wasRead(frame.length);
      if (frame.length > this.frameBytesMax) this.abort(tooLarge(frame, this.frameBytesMax));
      else this.#onFrame(frame);
    }
    if (this.#hasFarEnded && this.#inbox.length === 0) void this.close();
  }

  #wasRead(sizeBytes: number): void {
    this.#unreadBytes -= sizeBytes;
    if (this.#queuedPeak < DRAIN_BYTES_MIN || this.queuedBytes >= DRAIN_BYTES) return;
    this.#queuedPeak = 0;
    this.#connection.far.send(() => this.#state === 'closed' || this.onDrain?.());
  }

  #finish(error: Error | undefined): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#closeError = error;
    this.#unsubscribe();
    this.#onClosed?.();
    this.#notifyClosed();
    this.#onFinished();
  }

  #notifyClosed(): void {
    const onClose = this.#onClose;
    this.#onClose = undefined;
    onClose?.(this.#closeError);
  }

  #soon(run: () => void): void {
    void Promise.resolve().then(() => this.#connection.endpoint.incarnation.isAlive && run());
  }

  #lost(): TransportError {
    return new TransportError({ code: 'ABORTED', problem: `the connection to ${this.remote.address} was lost` });
  }
}

function tooLarge({ length }: Uint8Array, sizeBytesMax: number): TransportError {
  return new TransportError({ code: 'FRAME_TOO_LARGE', sizeBytes: length, sizeBytesMax });
}

/** One buffer with the parts of a frame, as a channel delivers it. */
export function joined(parts: readonly Uint8Array[]): Uint8Array {
  let sizeBytes = 0;
  for (const part of parts) sizeBytes += part.length;
  // Use Node's buffer pool, but return a plain Uint8Array: callers expect `slice` to copy, and a Buffer's does not.
  const { buffer, byteOffset } = Buffer.allocUnsafe(sizeBytes);
  const bytes = new Uint8Array(buffer, byteOffset, sizeBytes);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
