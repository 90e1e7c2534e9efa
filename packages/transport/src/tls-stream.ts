import { once } from 'node:events';
import type { TLSSocket } from 'node:tls';
import type { AbortOptions, MessageStream } from '@libp2p/interface';
import { AbstractMessageStream, type SendResult } from '@libp2p/utils';

/** Adapts a TLS socket to the stream interface of libp2p's muxer. */
export class TlsStream extends AbstractMessageStream {
  readonly #socket: TLSSocket;
  readonly #below: MessageStream;
  #belowClosed: Promise<void> | undefined;

  /** @param below the connection whose socket TLS has taken over */
  constructor(socket: TLSSocket, below: MessageStream) {
    const { log, direction, inactivityTimeout, maxReadBufferLength } = below;
    super({ log, direction, inactivityTimeout, maxReadBufferLength });
    this.#socket = socket;
    this.#below = below;
    socket.on('data', (bytes: Uint8Array) => this.onData(bytes));
    socket.on('drain', () => this.safeDispatchEvent('drain'));
    socket.on('error', (error) => below.abort(error));
    socket.on('close', () => void this.#closeBelow());
    below.addEventListener('close', ({ error, local }) => {
      socket.destroy();
      if (error === undefined) this.onTransportClosed();
      else if (local === true) this.abort(error);
      else this.onRemoteReset();
    });
    if (socket.closed) void this.#closeBelow();
  }

  /** Closes the underlying TCP connection, or aborts it if that fails. Never rejects. */
  #closeBelow(): Promise<void> {
    this.#belowClosed ??= this.#below.close().catch((error: Error) => this.#below.abort(error));
    return this.#belowClosed;
  }

  sendData(data: Iterable<Uint8Array>): SendResult {
    let sentBytes = 0;
    for (const chunk of data) {
      sentBytes += chunk.byteLength;
      if (!this.#socket.write(chunk)) return { sentBytes, canSendMore: false };
    }
    return { sentBytes, canSendMore: true };
  }

  sendPause(): void {
    this.#socket.pause();
  }

  sendResume(): void {
    this.#socket.resume();
  }

  sendReset(error: Error): void {
    this.#socket.destroy();
    this.#below.abort(error);
  }

  async close(options?: AbortOptions): Promise<void> {
    if (!this.#socket.closed) {
      this.#socket.destroySoon();
      await once(this.#socket, 'close', { signal: options?.signal });
    }
    await this.#closeBelow();
  }
}
