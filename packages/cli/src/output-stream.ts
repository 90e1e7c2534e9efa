/** A stream of this process as commands see it: writing to it never fails. */
import { escapeUnicodeControls } from './format.ts';
import type { OutputStream } from './io.ts';

/** What a reader that went away looks like; anything else means that the result is lost. */
const readerGone = new Set(['EPIPE', 'EIO', 'ECONNRESET', 'ERR_STREAM_DESTROYED']);

export interface ProcessOutput extends OutputStream {
  /** Waits until everything is written, or nobody reads it any more. Resolves to why it could not be written. */
  end(): Promise<string | undefined>;
}

/** Writes that go on when nobody reads any more: a node must not die because its log's reader did. */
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

/** Not `drain`: that comes only after a stream was full. */
function flushed(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    // Also called with an error, which the listener above has heard of.
    stream.write('', () => setImmediate(resolve));
  });
}
