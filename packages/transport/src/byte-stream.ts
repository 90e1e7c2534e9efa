/** Ordered bytes in both directions: what a channel is made over. The streams of libp2p are such, and `SocketStream`. */
export interface ByteStream {
  readonly status: string;
  /** `readable`, `paused`, or anything else when nothing comes any more. */
  readonly readStatus: string;
  /** Bytes taken and not yet sent. */
  readonly writeBufferLength: number;
  readonly writableNeedsDrain: boolean;
  addEventListener<Name extends keyof ByteStreamEvents>(name: Name, listener: Listener<Name>): void;
  /** Takes the bytes in any case; false when it wants no more until `drain`. */
  send(bytes: Uint8Array): boolean;
  /** Of a stream that would send each piece by itself: what comes between these two goes as one. */
  cork?(): void;
  uncork?(): void;
  /** Of a stream that shares its connection: lets the far end have as much in transit as possible. */
  widenWindow?(): void;
  pause(): void;
  resume(): void;
  /** Ends this direction, once all is sent. */
  close(): Promise<void>;
  /** Ends both at once. */
  abort(error: Error): void;
}

export interface ByteStreamEvents {
  readonly message: { readonly data: Uint8Array | Iterable<Uint8Array> };
  /** It takes more again. */
  readonly drain: unknown;
  /** The far end sends nothing more. */
  readonly remoteCloseWrite: unknown;
  /** Everything that the far end sent has been handed out. */
  readonly end: unknown;
  readonly close: { readonly error?: Error | undefined };
}

export type Listener<Name extends keyof ByteStreamEvents> = (event: ByteStreamEvents[Name]) => void;
