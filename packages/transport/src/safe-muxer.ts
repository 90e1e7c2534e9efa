import type { MessageStream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface';

/** The method through which yamux writes every frame. libp2p's types omit it. */
interface MuxerInternals {
  send(frame: unknown): boolean;
}

/**
 * Makes yamux drop a frame that its connection can no longer take, instead of throwing `StreamStateError`. yamux opens
 * a stream in a microtask, where no caller can catch the error if the connection has closed meanwhile.
 * `Connection.abort` and `Stream.resume` also write frames, and would throw too. Every stream still learns of the lost
 * connection from the connection's `close` event.
 */
export function withSafeWrites<Muxer extends StreamMuxer>(
  create: () => StreamMuxerFactory<Muxer>,
): () => StreamMuxerFactory<Muxer> {
  return () => {
    const factory = create();
    return {
      protocol: factory.protocol,
      createStreamMuxer(connection: MessageStream): Muxer {
        const muxer = factory.createStreamMuxer(connection);
        const internals = muxer as unknown as MuxerInternals;
        const send = internals.send.bind(muxer);
        internals.send = (frame) => {
          try {
            return send(frame);
          } catch {
            return false;
          }
        };
        return muxer;
      },
    };
  };
}
