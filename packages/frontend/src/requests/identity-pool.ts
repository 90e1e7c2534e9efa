import { Threshold } from '@holdfast/base';
import { ClientIdentity, EarlierIdentity, type Identity, parseRequestId } from '@holdfast/client/internal';
import { CLIENT_ID_BYTES, limits, timeouts } from '@holdfast/protocol';

/** Client IDs per token. Each allows 1,024 writes in flight, so together they can fill a node's proposal queue. */
const IDENTITIES_MAX = 8;
const quietMs = new Threshold('frontend.quietMs', timeouts.quietClientMs, [50, 5_000]);

interface PoolPorts {
  readonly randomBytes: (size: number) => Uint8Array;
  readonly birthTimeMs: () => number;
}

/** The client identity and sequence number by which the cluster deduplicates the attempts of one write. */
export interface Ticket {
  readonly identity: Identity;
  readonly sequence: number;
}

class PooledIdentity extends ClientIdentity {
  usedAtMs: number | undefined;
}

/**
 * Pools the client IDs that deduplicate the writes of HTTP and Redis callers. Tokens share no client IDs, because a
 * caller can read the client ID from a request ID, and could use it to reach another token's cached replies.
 */
export class IdentityPools {
  readonly #ports: PoolPorts;
  readonly #pools = new Map<string, { identities: PooledIdentity[]; usedAtMs: number }>();

  constructor(ports: PoolPorts) {
    this.#ports = ports;
  }

  /**
   * Numbers a new write. Returns undefined if each of the token's client IDs has reached its limit on writes in flight
   * or on cached response bytes.
   */
  begin(token: string, keptBytesMax: number | undefined, nowMs: number): Ticket | undefined {
    const pool = this.#pools.get(token) ?? this.#create(token, nowMs);
    pool.usedAtMs = nowMs;
    for (let i = 0; i < IDENTITIES_MAX; i += 1) {
      let identity = pool.identities[i];
      // Replace a client ID that has long been idle. The cluster forgets idle IDs, and if it did so between two
      // attempts of a write, the write's outcome would be unknown.
      if (identity === undefined || quietMs.isReachedBy(nowMs - (identity.usedAtMs ?? nowMs)))
        identity = this.#newIdentity();
      identity.usedAtMs = nowMs;
      pool.identities[i] = identity;
      const sequence = identity.begin(keptBytesMax);
      if (sequence !== undefined) return { identity, sequence };
    }
    return undefined;
  }

  /**
   * Rebuilds the ticket of an earlier write from its request ID, which any node may have issued.
   * @throws {RequestError} VALIDATION
   */
  resume(token: string, requestId: string): Ticket {
    const id = parseRequestId(requestId);
    const own = this.#pools.get(token)?.identities.find(({ clientId }) => Buffer.compare(clientId, id.clientId) === 0);
    return { identity: own ?? new EarlierIdentity(id), sequence: id.sequence };
  }

  /** When a client ID was created. Defaults to now for an identity parsed from a request ID that omits that time. */
  createdMs(identity: Identity): number {
    return identity.createdMs ?? this.#ports.birthTimeMs();
  }

  /**
   * Stops using a client ID for new writes.
   * @param createdMs the cluster's time, if it refused the ID as created in the future. The replacement gets this
   *   creation time. If undefined, the replacement is created on demand.
   */
  retire(token: string, identity: Identity, createdMs: number | undefined): void {
    const identities: Identity[] = this.#pools.get(token)?.identities ?? [];
    const at = identities.indexOf(identity);
    if (at < 0) return;
    if (createdMs === undefined) identities.splice(at, 1);
    else identities[at] = this.#newIdentity(createdMs);
  }

  #newIdentity(createdMs = this.#ports.birthTimeMs()): PooledIdentity {
    return new PooledIdentity(this.#ports.randomBytes(CLIENT_ID_BYTES), createdMs);
  }

  /** Creates a token's pool, and drops idle pools, such as those of revoked tokens. */
  #create(token: string, nowMs: number) {
    for (const [name, { usedAtMs }] of this.#pools)
      if (nowMs - usedAtMs > limits.clientIdleMs) this.#pools.delete(name);
    const pool = { identities: [] as PooledIdentity[], usedAtMs: nowMs };
    this.#pools.set(token, pool);
    return pool;
  }
}
