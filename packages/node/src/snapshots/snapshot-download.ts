import { crc32 } from 'node:zlib';
import type { Logger } from '@holdfast/base';
import { problemOf } from '@holdfast/protocol';
import type { NodeId, SnapshotMeta } from '@holdfast/raft';
import { type Clock, type IncomingSnapshot, PeerError, type SnapshotWanted } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { Member } from '../membership/member-directory.ts';
import { connect } from '../rpc/client.ts';
import type { RpcStream } from '../rpc/stream.ts';
import { sleep } from '../rpc/timeout.ts';
import {
  doneFrame,
  failureOf,
  snapshotFooter,
  snapshotFrames,
  snapshotOffer,
  snapshotProtocol,
  snapshotReceived,
} from './snapshot-frames.ts';

/** After this long without a chunk, the transfer resumes on a new stream. */
const STALL_MS = 10_000;
/** How long, and at what interval, to try to resume after a stream breaks. */
const RESUME_MS = 20_000;
const RESUME_AGAIN_MS = 500;
/** How often to acknowledge chunks, which lets the server free them. */
const CHUNKS_PER_ACKNOWLEDGEMENT = 4;

export interface SnapshotDownloadOptions {
  readonly host: Host;
  readonly clock: Clock;
  readonly self: { readonly clusterId: string; readonly nodeId: NodeId; readonly epoch: number };
  readonly log: Logger;
}

/**
 * Starts a download from the first of `sources` that offers the wanted snapshot.
 * @throws {PeerError} the last source's error; CLOSED if there are no sources
 */
export async function fetchSnapshot(
  options: SnapshotDownloadOptions,
  sources: readonly Member[],
  wanted: Pick<SnapshotWanted, 'indexMin' | 'signal'>,
): Promise<IncomingSnapshot & { readonly from: NodeId }> {
  let refusal = new PeerError('CLOSED', 'no member is available to send a snapshot');
  for (const source of sources) {
    const download = new SnapshotDownload(options, source, wanted.indexMin, wanted.signal);
    try {
      const meta = await download.begin();
      return { from: source.nodeId, meta, chunks: download.chunks() };
    } catch (error) {
      download.end();
      refusal = asPeerError(error);
      if (wanted.signal.aborted) throw refusal;
      options.log('debug', 'failed to fetch a snapshot from a member', {
        node: source.nodeId,
        problem: refusal.message,
      });
    }
  }
  throw refusal;
}

/** One incoming snapshot. If its stream breaks, the download resumes at the same chunk on a new stream. */
class SnapshotDownload {
  readonly #options: SnapshotDownloadOptions;
  readonly #source: Member;
  readonly #indexMin: number;
  readonly #signal: AbortSignal;
  #stream: RpcStream | undefined;
  #transferId = 0;
  #received = 0;
  #sizeBytes = 0;
  #checksum = 0;

  constructor(options: SnapshotDownloadOptions, source: Member, indexMin: number, signal: AbortSignal) {
    this.#options = options;
    this.#source = source;
    this.#indexMin = indexMin;
    this.#signal = signal;
  }

  /** @throws {PeerError | RequestError | TransportError} if the source does not offer the snapshot */
  async begin(): Promise<SnapshotMeta> {
    const { transferId, meta } = await this.#open();
    this.#transferId = transferId;
    return meta;
  }

  /** Ends once all chunks have arrived and the checksum matches. @throws {PeerError} if the transfer cannot continue */
  async *chunks(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        let frame: Uint8Array;
        try {
          frame = await this.#current().next(STALL_MS);
        } catch (error) {
          await this.#resume(asPeerError(error));
          continue;
        }
        if (frame[0] === snapshotFrames.footer) {
          this.#finish(frame);
          return;
        }
        if (frame[0] !== snapshotFrames.chunk) throw failureOf(frame);
        const chunk = frame.subarray(1);
        this.#received += 1;
        this.#sizeBytes += chunk.length;
        this.#checksum = crc32(chunk, this.#checksum);
        yield chunk;
        if (this.#received % CHUNKS_PER_ACKNOWLEDGEMENT === 0) this.#current().send(snapshotReceived, this.#received);
      }
    } finally {
      this.end();
    }
  }

  end(): void {
    this.#stream?.abort(new PeerError('CLOSED', 'the snapshot transfer has ended'));
    this.#stream = undefined;
  }

  #current(): RpcStream {
    if (this.#stream === undefined) throw new PeerError('CLOSED', 'the snapshot transfer has ended');
    return this.#stream;
  }

  #finish(frame: Uint8Array): void {
    const stream = this.#current();
    const { chunks, sizeBytes, checksum } = snapshotFooter.decode(frame);
    if (chunks !== this.#received || sizeBytes !== this.#sizeBytes || checksum !== this.#checksum) {
      throw new PeerError(
        'MALFORMED',
        `the snapshot was damaged in transit: received ${this.#received} of ${chunks} chunks`,
      );
    }
    this.#stream = undefined;
    stream.sendBytes(doneFrame);
    void stream.close();
  }

  /** Retries only network failures. A refusal by the source is final. */
  async #resume(broken: PeerError): Promise<void> {
    const { clock, log } = this.#options;
    const untilMs = clock.monotonicMs() + RESUME_MS;
    for (let problem = broken; ;) {
      const mayPass = problem.code === 'CLOSED' || problem.code === 'STALLED';
      if (!mayPass || this.#signal.aborted || clock.monotonicMs() >= untilMs) throw problem;
      this.#stream?.abort(problem);
      await sleep(clock, RESUME_AGAIN_MS);
      try {
        await this.#open();
        log('debug', 'resuming a snapshot transfer', { node: this.#source.nodeId, chunks: this.#received });
        return;
      } catch (error) {
        problem = asPeerError(error);
      }
    }
  }

  async #open() {
    const { host, clock, self } = this.#options;
    this.#stream = await connect({ host, clock, signal: this.#signal }, snapshotProtocol, this.#source);
    this.#stream.channel.widenWindow?.();
    return this.#stream.call(snapshotOffer, {
      clusterId: self.clusterId,
      from: self.nodeId,
      to: this.#source.nodeId,
      epoch: self.epoch,
      indexMin: this.#indexMin,
      transferId: this.#transferId,
      chunks: this.#received,
    });
  }
}

/** Wraps any error that is not a `PeerError` as CLOSED, so that it counts as a broken connection. */
function asPeerError(error: unknown): PeerError {
  if (error instanceof PeerError) return error;
  return new PeerError('CLOSED', problemOf(error), { cause: error });
}
