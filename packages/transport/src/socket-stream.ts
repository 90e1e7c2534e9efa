import type { Socket } from 'node:net';
import type { ByteStream, ByteStreamEvents, Listener } from './byte-stream.ts';
import { clearTimeout, setTimeout } from './timers.ts';

/** A peer that reads none of its pending data for this long is considered dead. */
const STALLED_MS = 120_000;
/**
 * Once `close` has flushed all writes, how long the peer has to read the remaining data and close too, even if it keeps
 * sending.
 */
const LINGER_MS = 30_000;

/** Adapts a socket to the `ByteStream` of a channel. */
export class SocketStream implements ByteStream {
  readonly #socket: Socket;
  readonly #lingerMs: number;
  #error: Error | undefined;
  #closed: Promise<void> | undefined;

  constructor(socket: Socket, closing = { lingerMs: LINGER_MS }) {
    this.#socket = socket;
    this.#lingerMs = closing.lingerMs;
    // An error without a listener would end the process.
    socket.on('error', (error) => {
      this.#error ??= error;
    });
    // The timeout aborts the socket only if writes are pending. TCP keepalive detects dead peers on idle sockets.
    socket.setTimeout(STALLED_MS);
    socket.on('timeout', () => {
      if (socket.writableLength > 0) this.abort(new Error('the connection is no longer writable'));
    });
  }

  get status(): string {
    return this.#socket.destroyed ? 'closed' : 'open';
  }

  get readStatus(): string {
    if (this.#socket.readableEnded || this.#socket.destroyed) return 'closed';
    return this.#socket.isPaused() ? 'paused' : 'readable';
  }

  get writeBufferLength(): number {
    return this.#socket.writableLength;
  }

  get writableNeedsDrain(): boolean {
    return this.#socket.writableNeedDrain;
  }

  addEventListener<Name extends keyof ByteStreamEvents>(name: Name, listener: Listener<Name>): void;
  addEventListener(
    name: keyof ByteStreamEvents,
    listener: (event: ByteStreamEvents['message' | 'close']) => void,
  ): void {
    if (name === 'message') this.#socket.on('data', (data: Uint8Array) => listener({ data }));
    else if (name === 'close') this.#socket.on('close', () => listener({ error: this.#error }));
    // A socket's `end` event, emitted when all data was read, stands for both `remoteCloseWrite` and `end`.
    else this.#socket.on(name === 'remoteCloseWrite' ? 'end' : name, () => listener({}));
  }

  /** Drops the bytes if the socket is no longer writable, as after the peer has closed. */
  send(bytes: Uint8Array): boolean {
    return this.#socket.writable ? this.#socket.write(bytes) : true;
  }

  cork(): void {
    this.#socket.cork();
  }

  uncork(): void {
    this.#socket.uncork();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  close(): Promise<void> {
    this.#closed ??= new Promise((resolve) => {
      const socket = this.#socket;
      if (socket.destroyed || socket.writableFinished) {
        resolve();
        return;
      }
      socket.once('close', resolve);
      socket.once('finish', () => {
        resolve();
        const timer = setTimeout(() => socket.destroy(), this.#lingerMs);
        timer.unref();
        socket.once('close', () => clearTimeout(timer));
      });
      socket.end();
    });
    return this.#closed;
  }

  abort(error: Error): void {
    this.#error ??= error;
    this.#socket.destroy();
  }
}
