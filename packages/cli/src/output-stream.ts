import { escapeUnicodeControls } from './format.ts';
import type { OutputStream } from './io.ts';

/** Error codes that mean that the reader closed the stream. Any other error means that output was lost. */
const readerGone = new Set(['EPIPE', 'EIO', 'ECONNRESET', 'ERR_STREAM_DESTROYED']);

export interface ProcessOutput extends OutputStream {
  /** Waits until the output is flushed or the reader is gone. Resolves to the error message if output was lost. */
  end(): Promise<string | undefined>;
}

/** Wraps a stream so that writes never throw: a node must not die because the reader of its log did. */
export function outputOf(stream: NodeJS.WriteStream): ProcessOutput {
  let failure: Error | undefined;
  stream.on('error', (error) => {
    failure ??= error;
  });
  return {
    isTTY: stream.isTTY === true,
    get isGone() {
      return failure !== undefined;
    },
    get backlogBytes() {
      return stream.writableLength;
    },
    write: (chunk) => {
      if (failure !== undefined) return;
      stream.write(stream.isTTY && typeof chunk === 'string' ? escapeUnicodeControls(chunk) : chunk);
    },
    caughtUp: async () => {
      if (failure === undefined) await flushed(stream);
    },
    end: async () => {
      if (failure === undefined) await flushed(stream);
      const code = failure !== undefined && 'code' in failure ? String(failure.code) : '';
      return failure === undefined || readerGone.has(code) ? undefined : failure.message;
    },
  };
}

/** Waits for earlier writes by queueing an empty one. The `drain` event would fire only if the buffer had filled. */
function flushed(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    // The callback also runs after an error, which the `error` listener in `outputOf` records.
    stream.write('', () => setImmediate(resolve));
  });
}
