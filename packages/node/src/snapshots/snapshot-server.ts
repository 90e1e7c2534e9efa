import type { Logger } from '@holdfast/base';
import { problemOf, RequestError } from '@holdfast/protocol';
import type { LogIndex, NodeId } from '@holdfast/raft';
import { type Clock, PeerError, type ServedSnapshot, type Timer } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import { RpcServer } from '../rpc/server.ts';
import type { RpcStream } from '../rpc/stream.ts';
import { RateLimiter } from './rate-limiter.ts';
import { type SnapshotRequest, snapshotOffer, snapshotProtocol } from './snapshot-frames.ts';
import { SnapshotUpload } from './snapshot-upload.ts';

/** The limit on concurrent uploads. Each pins a point-in-time view of the storage engine, which costs disk space. */
const UPLOADS_MAX = 2;
/** How long a transfer can be resumed after its stream breaks. */
const LINGER_MS = 30_000;

export interface SnapshotServerOptions {
  readonly host: Host;
  readonly clock: Clock;
  /** 0 <= x < 1. */
  readonly random: () => number;
  readonly self: { readonly clusterId: string; readonly nodeId: NodeId; readonly epoch: number };
  readonly directory: MemberDirectory;
  /** Takes a snapshot of the local state that includes every entry up to `indexMin`. */
  readonly serve: (indexMin: LogIndex) => Promise<ServedSnapshot>;
  /** Bytes a second over all transfers; 0 for no limit. */
  readonly bytesPerSecond: number;
  readonly log: Logger;
}

/** Serves snapshots to other members, whether this node leads or not. */
export class SnapshotServer {
  readonly #options: SnapshotServerOptions;
  readonly #server: RpcServer<SnapshotRequest, 'members'>;
  readonly #limiter: RateLimiter;
  readonly #uploads = new Map<number, SnapshotUpload>();
  readonly #lingering = new Map<number, Timer>();
  /** The number of requested snapshots that the state machine has not provided yet. */
  #preparing = 0;
  #isClosed = false;

  constructor(options: SnapshotServerOptions) {
    this.#options = options;
    this.#limiter = new RateLimiter(options.clock, options.bytesPerSecond);
    this.#server = new RpcServer(snapshotProtocol, {
      ...options,
      checkRecipient: (request) => this.#checkRecipient(request),
      handle: (request, stream, from) => this.#serve(request, stream, from),
      onError(error, _remote, request) {
        // BUSY is not worth a warning, because the requester simply retries, here or at another member.
        const level = error instanceof PeerError && error.code === 'BUSY' ? 'info' : 'warn';
        options.log(level, 'failed to send a snapshot', { node: request?.from ?? null, problem: problemOf(error) });
      },
    });
  }

  start(): void {
    this.#server.start();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#server.close();
    await Promise.all([...this.#uploads.values()].map((upload) => this.#end(upload)));
  }

  #checkRecipient({ clusterId, epoch, to }: SnapshotRequest): void {
    const { self } = this.#options;
    const expect = (what: string, wanted: string | number, actual: string | number): void => {
      if (wanted === actual) return;
      throw new PeerError('REFUSED', `the snapshot request is for ${what} ${wanted}, but reached ${what} ${actual}`);
    };
    expect('cluster', clusterId, self.clusterId);
    expect('recovery epoch', epoch, self.epoch);
    expect('node', to, self.nodeId);
  }

  async #serve(request: SnapshotRequest, stream: RpcStream, caller: Member): Promise<void> {
    const { from, indexMin, transferId, chunks } = request;
    if (from !== caller.nodeId) throw new PeerError('NOT_A_MEMBER', `node ${from} is not a known member`);
    const upload = transferId === 0 ? await this.#begin(from, indexMin) : this.#resumed(from, transferId);
    const { id, state } = upload;
    this.#lingering.get(id)?.cancel();
    this.#lingering.delete(id);
    try {
      stream.send(snapshotOffer.response, { transferId: id, meta: state.meta });
      await upload.sendOn(stream, chunks, this.#limiter);
      await this.#end(upload);
    } catch (error) {
      const isBroken = error instanceof PeerError && (error.code === 'CLOSED' || error.code === 'STALLED');
      if (!isBroken || this.#isClosed) await this.#end(upload);
      else if (upload.isIdle) this.#linger(upload);
      throw error;
    }
  }

  async #begin(to: NodeId, indexMin: LogIndex): Promise<SnapshotUpload> {
    const { serve, random, self } = this.#options;
    // A member that starts a new transfer has abandoned its previous one.
    for (const upload of this.#uploads.values()) if (upload.to === to) await this.#end(upload);
    if (this.#uploads.size + this.#preparing >= UPLOADS_MAX) {
      throw new PeerError('BUSY', `the limit of ${UPLOADS_MAX} concurrent snapshot transfers has been reached`);
    }
    this.#preparing += 1;
    try {
      const state = await serve(indexMin).catch((error: unknown) => {
        if (!(error instanceof RequestError) || error.code !== 'TIMEOUT') throw error;
        throw new PeerError('BUSY', `node ${self.nodeId} has not yet applied log entry ${indexMin}`);
      });
      const upload = new SnapshotUpload(1 + Math.floor(random() * 2 ** 48), to, state);
      this.#uploads.set(upload.id, upload);
      if (!this.#isClosed) return upload;
      await this.#end(upload);
      throw new PeerError('CLOSED', 'the node is stopping');
    } finally {
      this.#preparing -= 1;
    }
  }

  #resumed(by: NodeId, transferId: number): SnapshotUpload {
    const upload = this.#uploads.get(transferId);
    if (upload?.to === by) return upload;
    throw new PeerError('REFUSED', 'the snapshot transfer was aborted');
  }

  #linger(upload: SnapshotUpload): void {
    this.#lingering.get(upload.id)?.cancel();
    this.#lingering.set(
      upload.id,
      this.#options.clock.after(LINGER_MS, () => void this.#end(upload)),
    );
  }

  async #end(upload: SnapshotUpload): Promise<void> {
    this.#uploads.delete(upload.id);
    this.#lingering.get(upload.id)?.cancel();
    this.#lingering.delete(upload.id);
    await upload.release().catch(() => {});
  }
}
