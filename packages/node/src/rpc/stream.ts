import { type Clock, PeerError, type Timer } from '@holdfast/replica';
import type { Channel } from '@holdfast/transport';
import type { Method } from './protocol.ts';
import type { Message } from './schema.ts';

/** The channel is paused when this many received bytes are unread. */
const RECEIVED_BYTES_MAX = 1_048_576;

interface Waiting {
  readonly resolve: (frame: Uint8Array) => void;
  readonly reject: (error: PeerError) => void;
  readonly timer: Timer;
}

/**
 * Messages on a channel, with timeouts and backpressure. It takes over the channel's callbacks. At most one call of
 * `next` and one of `drained` may be pending.
 */
export class RpcStream {
  readonly channel: Channel;
  readonly #clock: Clock;
  readonly #signal: AbortSignal | undefined;
  readonly #onAbort = (): void => this.abort(new PeerError('CLOSED', 'the request was aborted'));
  readonly #frames: Uint8Array[] = [];
  #receivedBytes = 0;
  #waiting: Waiting | undefined;
  #end: PeerError | undefined;
  #checkDrain: (() => void) | undefined;

  constructor(channel: Channel, clock: Clock, signal?: AbortSignal) {
    this.channel = channel;
    this.#signal = signal;
    this.#clock = clock;
    channel.onFrame = (frame) => this.#received(frame);
    channel.onDrain = () => this.#checkDrain?.();
    channel.onClose = (error) => this.#finish(new PeerError('CLOSED', error?.message ?? 'closed by the peer'));
    signal?.addEventListener('abort', this.#onAbort);
    if (signal?.aborted === true) this.#onAbort();
  }

  /** @throws {RequestError} the peer's refusal, or a malformed response @throws {PeerError} as `next` */
  call<Q, R>(method: Method<Q, R>, request: Q, timeoutMs = method.timeoutMs): Promise<R> {
    this.send(method.request, request);
    return this.receive(method.response, timeoutMs);
  }

  send<T>(message: Message<T>, value: T): void {
    this.sendBytes(message.encode(value));
  }

  sendBytes(...parts: Uint8Array[]): void {
    this.channel.send(...parts);
  }

  async receive<T>(message: Message<T>, timeoutMs: number): Promise<T> {
    return message.decode(await this.next(timeoutMs));
  }

  /**
   * Releases the channel for direct use after a handshake. The caller must set the channel's callbacks before yielding
   * to the event loop.
   * @throws {PeerError} if the channel has closed, or if the peer sent more before the handshake was complete
   */
  detach(): Channel {
    if (this.#end !== undefined) throw this.#end;
    if (this.#frames.length > 0) throw new PeerError('MALFORMED', 'unexpected frame during the handshake');
    this.#finish(new PeerError('CLOSED', 'the channel was handed over'));
    this.channel.onFrame = undefined;
    this.channel.onDrain = undefined;
    this.channel.onClose = undefined;
    return this.channel;
  }

  /** Removes and returns the oldest unread frame, without waiting. Undefined if there is none. */
  take(): Uint8Array | undefined {
    const frame = this.#frames.shift();
    if (frame === undefined) return undefined;
    this.#receivedBytes -= frame.length;
    if (this.#receivedBytes < RECEIVED_BYTES_MAX / 2) this.channel.resume();
    return frame;
  }

  /**
   * The next frame.
   * @throws {PeerError} STALLED after `timeoutMs`, CLOSED once the channel is closed and every frame of it was taken
   */
  next(timeoutMs: number): Promise<Uint8Array> {
    const frame = this.take();
    if (frame !== undefined) return Promise.resolve(frame);
    if (this.#end !== undefined) return Promise.reject(this.#end);
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(timeoutMs, () => {
        this.#waiting = undefined;
        reject(new PeerError('STALLED', `no data received for ${timeoutMs} ms`));
      });
      this.#waiting = { resolve, reject, timer };
    });
  }

  /**
   * Resolves when at most `queuedBytes` wait to be sent.
   * @throws {PeerError} STALLED if the queue does not shrink for `stallMs`; CLOSED
   */
  drained(queuedBytes: number, stallMs: number): Promise<void> {
    if (this.#end !== undefined) return Promise.reject(this.#end);
    if (this.channel.queuedBytes <= queuedBytes) return Promise.resolve();
    return new Promise((resolve, reject) => {
      let last = this.channel.queuedBytes;
      let lastAtMs = this.#clock.monotonicMs();
      let timer: Timer;
      const finish = (settle: () => void): void => {
        timer.cancel();
        this.#checkDrain = undefined;
        settle();
      };
      const check = (): void => {
        const end = this.#end;
        const now = this.channel.queuedBytes;
        const nowMs = this.#clock.monotonicMs();
        if (end !== undefined) finish(() => reject(end));
        else if (now <= queuedBytes) finish(resolve);
        else if (now < last) {
          last = now;
          lastAtMs = nowMs;
        } else if (nowMs - lastAtMs >= stallMs) {
          finish(() => reject(new PeerError('STALLED', `sending stalled for ${stallMs} ms`)));
        }
      };
      const poll = (): void => {
        timer = this.#clock.after(Math.min(stallMs, 500), () => {
          poll();
          check();
        });
      };
      poll();
      this.#checkDrain = check;
    });
  }

  /** Sends the queued frames, then closes. Pending calls reject with CLOSED. */
  async close(): Promise<void> {
    if (this.#end !== undefined) return;
    await this.channel.close();
    this.#finish(new PeerError('CLOSED', 'closed locally'));
  }

  abort(error: PeerError): void {
    if (this.#end !== undefined) return;
    this.#finish(error);
    this.channel.abort(error);
  }

  #received(frame: Uint8Array): void {
    const waiting = this.#waiting;
    if (waiting !== undefined) {
      this.#waiting = undefined;
      waiting.timer.cancel();
      waiting.resolve(frame);
      return;
    }
    this.#frames.push(frame);
    this.#receivedBytes += frame.length;
    if (this.#receivedBytes >= RECEIVED_BYTES_MAX) this.channel.pause();
  }

  #finish(error: PeerError): void {
    if (this.#end !== undefined) return;
    this.#end = error;
    this.#signal?.removeEventListener('abort', this.#onAbort);
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.timer.cancel();
    waiting?.reject(error);
    this.#checkDrain?.();
  }
}
