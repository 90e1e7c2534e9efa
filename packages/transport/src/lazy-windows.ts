import type { MessageStream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface';

/** Internals of a yamux stream: its receive window, and how much of it the peer may still use. */
interface YamuxInternals {
  recvWindow: number;
  readonly maxStreamWindowSize: number;
  readonly recvWindowCapacity: number;
  sendWindowUpdate(): void;
  /** Raises the receive window to its maximum. This module adds the method. */
  widenWindow?(): void;
}
interface MuxerInternals {
  _newStream(...args: unknown[]): YamuxInternals;
}

/**
 * Makes yamux send a window update only when half the window is used. By default it sends one for every data frame,
 * which costs a packet per request.
 */
export function withLazyWindows<Muxer extends StreamMuxer>(
  create: () => StreamMuxerFactory<Muxer>,
): () => StreamMuxerFactory<Muxer> {
  return () => {
    const factory = create();
    return {
      protocol: factory.protocol,
      createStreamMuxer(connection: MessageStream): Muxer {
        const muxer = factory.createStreamMuxer(connection);
        const internals = muxer as unknown as MuxerInternals;
        const newStream = internals._newStream.bind(muxer);
        internals._newStream = (...args) => lazy(newStream(...args));
        return muxer;
      },
    };
  };
}

function lazy(stream: YamuxInternals): YamuxInternals {
  const update = stream.sendWindowUpdate.bind(stream);
  let announced = false;
  stream.sendWindowUpdate = () => {
    // Always send the first window update, because it also opens or accepts the stream.
    if (announced && stream.recvWindowCapacity > stream.recvWindow / 2) return;
    announced = true;
    update();
  };
  // yamux grows a window only if it is used up within a few round trips, as timed on an idle connection. A busy node
  // never reads that fast, so this method lets callers grow the window.
  stream.widenWindow = () => {
    stream.recvWindow = stream.maxStreamWindowSize;
  };
  return stream;
}
