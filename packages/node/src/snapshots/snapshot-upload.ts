import { crc32 } from 'node:zlib';
import type { NodeId } from '@holdfast/raft';
import { PeerError, type ServedSnapshot } from '@holdfast/replica';
import type { RpcStream } from '../rpc/stream.ts';
import type { RateLimiter } from './rate-limiter.ts';
import { chunkHead, snapshotFooter, snapshotFrames, snapshotReceived } from './snapshot-frames.ts';

/** The upload pauses while the stream's send queue holds more than this. */
const QUEUED_BYTES_MAX = 1_048_576;
/** The limit on unacknowledged chunks, which are retained to be resent if the stream breaks. */
const WINDOW_CHUNKS = 16;
/** The stream is abandoned if the receiver makes no progress for this long. */
const STALL_MS = 30_000;

/**
 * One outgoing snapshot. Chunks read from the storage engine are retained until the receiver acknowledges them, so that
 * a new stream can resume where the old one broke.
 */
export class SnapshotUpload {
  readonly id: number;
  readonly to: NodeId;
  readonly state: ServedSnapshot;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #window: Uint8Array[] = [];
  /** Number of the first chunk in the window; those before have arrived. */
  #received = 0;
  #sizeBytes = 0;
  #checksum = 0;
  #isRead = false;
  #isReleased = false;
  #streaming: Promise<void> = Promise.resolve();
  #stream: RpcStream | undefined;

  constructor(id: number, to: NodeId, state: ServedSnapshot) {
    this.id = id;
    this.to = to;
    this.state = state;
    this.#chunks = state.chunks[Symbol.asyncIterator]();
  }

  get isIdle(): boolean {
    return this.#stream === undefined;
  }

  /**
   * Aborts any earlier stream, and sends the chunks starting at index `from`. Resolves when the receiver has them all.
   * @throws {PeerError} REFUSED if `from` is outside the retained window; MALFORMED; STALLED; CLOSED
   */
  sendOn(stream: RpcStream, from: number, limiter: RateLimiter): Promise<void> {
    this.#stream?.abort(new PeerError('CLOSED', 'the snapshot transfer moved to another stream'));
    this.#stream = stream;
    const streaming = this.#streaming
      .then(() => this.#send(stream, from, limiter))
      .finally(() => {
        if (this.#stream === stream) this.#stream = undefined;
      });
    this.#streaming = streaming.catch(() => {});
    return streaming;
  }

  /** Releases the storage engine's snapshot. Nothing can be sent afterwards. */
  async release(): Promise<void> {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#stream?.abort(new PeerError('CLOSED', 'the snapshot is no longer available'));
    await this.#streaming;
    await this.#chunks.return?.();
    await this.state.release();
  }

  async #send(stream: RpcStream, from: number, limiter: RateLimiter): Promise<void> {
    if (this.#isReleased || from < this.#received || from > this.#received + this.#window.length) {
      throw new PeerError('REFUSED', `cannot resume the snapshot transfer at chunk ${from}`);
    }
    this.#acknowledge(from);
    const receiveAck = (frame: Uint8Array) => this.#acknowledge(snapshotReceived.decode(frame));
    for (let next = from; ; next += 1) {
      for (let frame = stream.take(); frame !== undefined; frame = stream.take()) receiveAck(frame);
      while (this.#window.length >= WINDOW_CHUNKS && next === this.#received + this.#window.length) {
        receiveAck(await stream.next(STALL_MS));
      }
      const chunk = this.#window[next - this.#received] ?? (await this.#read());
      if (chunk === undefined) break;
      await limiter.spend(chunk.length);
      stream.sendBytes(chunkHead, chunk);
      await stream.drained(QUEUED_BYTES_MAX, STALL_MS);
    }
    const chunks = this.#received + this.#window.length;
    stream.send(snapshotFooter, { chunks, sizeBytes: this.#sizeBytes, checksum: this.#checksum });
    for (;;) {
      const frame = await stream.next(STALL_MS);
      if (frame[0] === snapshotFrames.done) return;
      receiveAck(frame);
    }
  }

  async #read(): Promise<Uint8Array | undefined> {
    if (this.#isRead) return undefined;
    const { done, value } = await this.#chunks.next();
    if (done === true) {
      this.#isRead = true;
      return undefined;
    }
    this.#sizeBytes += value.length;
    this.#checksum = crc32(value, this.#checksum);
    this.#window.push(value);
    return value;
  }

  #acknowledge(received: number): void {
    if (received > this.#received + this.#window.length)
      throw new PeerError('MALFORMED', `unexpected acknowledgement of chunk ${received}`);
    this.#window.splice(0, Math.max(0, received - this.#received));
    this.#received = Math.max(this.#received, received);
  }
}
