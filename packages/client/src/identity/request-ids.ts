import assert from 'node:assert/strict';
import { CLIENT_ID_BYTES } from '@holdfast/protocol';
import { AbandonedWrites } from '../late-writes/abandoned-writes.ts';
import type { Settings } from '../options.ts';
import type { OpenRequest } from '../requests/open-request.ts';
import { mayHappen } from '../requests/outcome.ts';
import type { Environment } from '../runtime/environment.ts';
import type { ClusterTime } from './cluster-time.ts';
import { ClientIdentity, type Identity } from './identity.ts';
import { IdentityRenewal } from './identity-renewal.ts';

/** Gives a client's writes their request IDs, releases them, and replaces the client ID when it is idle or refused. */
export class RequestIds {
  readonly abandoned: AbandonedWrites;
  readonly #environment: Environment;
  /** Undefined if the client ID is fixed, because it only serves to retry another client's writes. */
  readonly #renewal: IdentityRenewal | undefined;
  #identity: Identity;

  /** @param identity a fixed client ID; default: a new one */
  constructor(settings: Settings, identity: Identity | undefined) {
    this.#environment = settings.environment;
    this.abandoned = new AbandonedWrites(settings.proxy !== undefined);
    this.#identity = identity ?? this.#newIdentity(undefined);
    this.#renewal = identity === undefined ? new IdentityRenewal(settings.environment.steadyMs) : undefined;
  }

  /** The client ID for new writes. */
  get identity(): Identity {
    return this.#identity;
  }

  /**
   * Numbers a write that has no request ID yet, or was only ever refused under a client ID that has since been replaced.
   * False if it must wait for a sequence number, or for space in the cluster's response cache.
   */
  assign(write: OpenRequest, identity: Identity): boolean {
    dropIdentity(write);
    const sequence = identity.begin(write.cachedBytesMax);
    if (sequence === undefined) return false;
    write.identity = identity;
    write.sequence = sequence;
    write.watermark = identity.lowestUnanswered(sequence);
    return true;
  }

  onApplied(write: OpenRequest): void {
    write.identity?.confirm(write.watermark);
    if (write.isRepeat) this.abandoned.remove(write);
    else this.#renewal?.onUsed();
  }

  /** @param keptBytes the size of the write's response in the cluster's cache */
  onSettled(write: OpenRequest, isUnknown: boolean, keptBytes: number): void {
    if (isUnknown) {
      write.identity?.abandon(write.sequence);
      this.abandoned.add(write);
      this.#renewal?.onAbandoned(write);
    } else if (write.sequence > 0) write.identity?.complete(write.sequence, keptBytes);
  }

  /**
   * Takes a refused client ID from a write, and replaces it unless that has happened already.
   * @param aheadMs how far the ID's creation time was in the future, if it was refused for that
   */
  onRefused(write: OpenRequest, aheadMs: number | undefined): void {
    if (write.identity === this.#identity) {
      this.#identity = this.#newIdentity(aheadMs === undefined ? undefined : (this.#identity.createdMs ?? 0) - aheadMs);
    }
    dropIdentity(write);
  }

  /** Called before writes are sent. */
  renewIfQuiet(open: { values(): Iterable<OpenRequest> }, time: ClusterTime): void {
    if (this.#renewal?.isDue(open) !== true) return;
    if (this.#identity.createdMs === undefined) this.#renewal.onUsed();
    else this.#identity = this.#newIdentity(time.nowMs());
  }

  /** @param createdMs the ID's creation time; if undefined, the next handshake supplies it */
  #newIdentity(createdMs: number | undefined): Identity {
    this.#renewal?.onUsed();
    return new ClientIdentity(this.#environment.randomBytes(CLIENT_ID_BYTES), createdMs);
  }
}

/** Releases the request ID of a write that certainly had no effect, so that it can be sent as a new write. */
function dropIdentity(request: OpenRequest): void {
  assert(!mayHappen(request), 'a write in doubt keeps its request ID');
  request.identity?.complete(request.sequence, 0);
  request.identity = undefined;
  request.sequence = 0;
}
