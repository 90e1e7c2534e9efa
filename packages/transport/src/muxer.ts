/** yamux, with two changes that rely on its internals. */
import { type YamuxMuxerInit, yamux } from '@libp2p/yamux';

/** Internals of a yamux stream's receive window. */
interface StreamInternals {
  recvWindow: number;
  readonly maxStreamWindowSize: number;
  /** Raises the receive window to its maximum. This module adds the method. */
  widenWindow?(): void;
}

interface MuxerInternals {
  _newStream(...args: unknown[]): StreamInternals;
  send(frame: unknown): boolean;
}

type MuxerFactory = ReturnType<ReturnType<typeof yamux>>;

export function muxerFactory(options: YamuxMuxerInit): MuxerFactory {
  const factory = yamux(options)();
  return {
    protocol: factory.protocol,
    createStreamMuxer(connection) {
      const muxer = factory.createStreamMuxer(connection);
      const internals = muxer as unknown as MuxerInternals;
      const [newStream, send] = [internals._newStream.bind(muxer), internals.send.bind(muxer)];
      internals._newStream = (...args) => withWidenWindow(newStream(...args));
      // Drop a frame that the connection can no longer take, instead of throwing `StreamStateError`. yamux opens a stream
      // in a microtask, where no caller could catch that, and `Connection.abort` and `Stream.resume` write frames too.
      // Every stream still learns of the lost connection from the connection's `close` event.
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
}

/**
 * yamux grows a window only if it is used up within a few round trips, as timed on an idle connection. A busy node
 * never reads that fast, so callers must be able to grow it.
 */
function withWidenWindow(stream: StreamInternals): StreamInternals {
  stream.widenWindow = () => {
    stream.recvWindow = stream.maxStreamWindowSize;
  };
  return stream;
}
