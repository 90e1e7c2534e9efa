import type { CollectionKind, CollectionMember, PolicySettings, Scope } from '@holdfast/protocol';
import { keyOf } from '@holdfast/redis/values';

/** A session in the model. Never changed: a write makes a new one. */
export interface Session {
  /** The value as native clients read it. */
  readonly data: Uint8Array;
  /** Set for a collection that the product stores in pages rather than as one value. */
  readonly tree?: { readonly kind: CollectionKind; readonly members: readonly CollectionMember[] } | undefined;
  readonly createdAt: number;
  readonly expiresAt: number | null;
  readonly ttlMs: number | null;
  readonly lifetimeMs: number | null;
  readonly user: string | null;
  readonly tags: readonly string[];
  readonly revision: number;
  readonly createdRevision: number;
  /** The revision that last replaced all data. `fieldRevisions` has the revisions of later changes to fields. */
  readonly storedRevision: number;
  readonly fieldRevisions: ReadonlyMap<string, number>;
}

export interface Policy extends PolicySettings {
  readonly droppedTotal: number;
}

interface Time {
  readonly timeMs: number;
  /** Wall clock time minus log time. */
  readonly wallOffsetMs: number;
  /** The state machine version. */
  readonly version: number;
  readonly policies: readonly Policy[];
}

/** The live sessions at one moment. */
export interface State extends Time {
  get(id: string): Session | undefined;
  /** May include the IDs of deleted and expired sessions. */
  ids(): Iterable<string>;
  /** When the session was deleted under a policy, if it has been missing ever since. */
  deletedAt(id: string): number | undefined;
}

/** The index of a state in the history. Each log entry, and each session write in it, adds a state. */
export type Position = number;

/** Every state that the cluster has had. */
export class History {
  readonly #times: Time[] = [{ timeMs: 0, wallOffsetMs: 0, version: 0, policies: [] }];
  readonly #versions = new Map<string, { readonly position: Position; readonly session: Session | undefined }[]>();
  readonly #deletions = new Map<string, { readonly position: Position; readonly deletedAt: number | undefined }[]>();

  get position(): Position {
    return this.#times.length - 1;
  }

  /** @param deletions the new values of `deletedAt`. Storing a session also clears its value. */
  add(
    { timeMs, wallOffsetMs, version, policies }: Time,
    changes: Iterable<readonly [string, Session | undefined]> = [],
    deletions: Iterable<readonly [string, number | undefined]> = [],
  ): void {
    this.#times.push({ timeMs, wallOffsetMs, version, policies });
    for (const [id, deletedAt] of deletions) this.#setDeletedAt(id, deletedAt);
    for (const [id, session] of changes) {
      if (session !== undefined) this.#setDeletedAt(id, undefined);
      const versions = this.#versions.get(id) ?? [];
      versions.push({ position: this.position, session });
      this.#versions.set(id, versions);
    }
  }

  /** @param earliestMs expiry is evaluated at this log time, if it is later than the state's own */
  at(position: Position = this.position, earliestMs = 0): State {
    const time = this.#times[position] as Time;
    const timeMs = Math.max(time.timeMs, earliestMs);
    return {
      timeMs,
      wallOffsetMs: time.wallOffsetMs,
      version: time.version,
      policies: time.policies,
      get: (id) => {
        const session = this.#versions.get(id)?.findLast((version) => version.position <= position)?.session;
        return isLive(session, timeMs) ? session : undefined;
      },
      ids: () => this.#versions.keys(),
      deletedAt: (id) => {
        const isStored = this.#versions.get(id)?.findLast((version) => version.position <= position)?.session;
        return isStored ? undefined : this.#deletions.get(id)?.findLast((each) => each.position <= position)?.deletedAt;
      },
    };
  }

  /** Whether the session was written, or expired, at a position in the range (`after`, `upTo`]. */
  hasChanged(id: string, after: Position, upTo: Position): boolean {
    const last = this.#versions.get(id)?.findLast(({ position }) => position <= upTo);
    return after < upTo && ((last?.position ?? 0) > after || this.at(after).get(id) !== this.at(upTo).get(id));
  }

  /** Whether any version of this session that was current at or after position `after` has expired. */
  hasExpired(id: string, after: Position): boolean {
    const versions = this.#versions.get(id) ?? [];
    return versions.some(({ session }, at) => {
      const end = versions[at + 1]?.position ?? this.position;
      return session !== undefined && end >= after && !isLive(session, (this.#times[end] as Time).timeMs);
    });
  }

  /** The sessions that have expired before anything replaced them. */
  *expired(): Generator<readonly [id: string, session: Session]> {
    for (const [id, versions] of this.#versions) {
      for (const [at, { session }] of versions.entries()) {
        const { timeMs } = this.#times[versions[at + 1]?.position ?? this.position] as Time;
        if ((session?.expiresAt ?? Number.POSITIVE_INFINITY) <= timeMs) yield [id, session as Session];
      }
    }
  }

  #setDeletedAt(id: string, deletedAt: number | undefined): void {
    const deletions = this.#deletions.get(id) ?? [];
    if (deletions.at(-1)?.deletedAt === deletedAt) return;
    deletions.push({ position: this.position, deletedAt });
    this.#deletions.set(id, deletions);
  }
}

export function isLive(session: Session | undefined, timeMs: number): session is Session {
  return session !== undefined && (session.expiresAt === null || session.expiresAt > timeMs);
}

/** Deliberately shares no code with the product's scope check, which is under test. */
export function isWithin(scope: Scope | undefined, id: string): boolean {
  return scope === undefined || keyOf(scope.db, id)?.indexOf(scope.prefix) === 0;
}
