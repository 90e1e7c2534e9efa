import type { Message } from './schema.ts';

export interface Method<Request, Response> {
  readonly request: Message<Request>;
  readonly response: Message<Response>;
  /** How long to wait for the response. */
  readonly timeoutMs: number;
}

/** The settings needed to dial one kind of stream between nodes. */
export interface Endpoint {
  /** The libp2p protocol ID. */
  readonly id: string;
  readonly dialTimeoutMs: number;
  /** Overrides the transport's frame limit. The server applies it only to callers that are cluster members. */
  readonly frameBytesMax?: number;
}

export type Callers = 'anyone' | 'members';

/** An endpoint whose streams begin with a request. */
export interface Protocol<Request, C extends Callers = 'anyone'> extends Endpoint {
  readonly callers: C;
  readonly request: Message<Request>;
  /** How long a server waits for that request. */
  readonly requestTimeoutMs: number;
  /** Concurrent inbound streams. Members and other callers are counted separately. */
  readonly streamsMax: number;
  /** Whether a caller beyond `streamsMax` receives OVERLOADED. Otherwise its stream is reset. */
  readonly reportsOverload?: boolean;
  /** Encodes an error for the caller. Returning undefined resets the stream instead. */
  readonly refuse: (error: unknown) => Uint8Array | undefined;
}
