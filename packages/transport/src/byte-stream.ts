/** An ordered duplex byte stream to a peer. Implemented by libp2p's streams and `SocketStream`. */
export interface ByteStream {
  readonly status: string;
  /** `readable` or `paused`. Any other value means that reading has ended. */
  readonly readStatus: string;
  /** Bytes accepted by `send` and not yet sent. */
  readonly writeBufferLength: number;
  readonly writableNeedsDrain: boolean;
  addEventListener<Name extends keyof ByteStreamEvents>(name: Name, listener: Listener<Name>): void;
  /**
   * Returns false if the caller should wait for `drain`, but still accepts the bytes. A closed stream throws or drops
   * them.
   */
  send(bytes: Uint8Array): boolean;
  /** Combines all sends until `uncork` into one write, on streams that would write each separately. */
  cork?(): void;
  uncork?(): void;
  /** On a multiplexed stream, raises the receive window to its maximum. */
  widenWindow?(): void;
  pause(): void;
  resume(): void;
  /** Closes the writing direction once all data is sent. */
  close(): Promise<void>;
  /** Closes both directions immediately. */
  abort(error: Error): void;
}

export interface ByteStreamEvents {
  readonly message: { readonly data: Uint8Array | Iterable<Uint8Array> };
  /** The stream is ready for more data. */
  readonly drain: unknown;
  /** The peer will send nothing more. */
  readonly remoteCloseWrite: unknown;
  /** No more data will be delivered. */
  readonly end: unknown;
  readonly close: { readonly error?: Error | undefined };
}

export type Listener<Name extends keyof ByteStreamEvents> = (event: ByteStreamEvents[Name]) => void;
