import { integer, integerOrNull, members, type Part, textOrNull, texts } from '../../bytes/parts.ts';

export interface SessionMetadata {
  readonly createdAt: number;
  readonly lastAccessedAt: number;
  /** Milliseconds since 1970 by the cluster's clock, or null for no expiry. */
  readonly expiresAt: number | null;
  /** The sliding time to live, which `store`, `save` and `touch` restart; null if there is none. */
  readonly ttlMs: number | null;
  /** The maximum lifetime, measured from `createdAt`; null if there is none. */
  readonly lifetimeMs: number | null;
  /** Bytes of the data as one msgpack value, before compression and encryption. */
  readonly sizeBytes: number;
  /** Number of reads since creation. Replacing the session does not reset it. */
  readonly accessCount: number;
  /** Changes with the data, TTL, lifetime, user and tags. Reads, and touches that keep the TTL, do not change it. */
  readonly revision: number;
  readonly user: string | null;
  readonly tags: readonly string[];
}

export interface Session {
  readonly id: string;
  /** One msgpack value. Among native operations, only those on individual fields interpret it. */
  readonly data: Uint8Array;
  readonly metadata: SessionMetadata;
}

export const metadata: Part<SessionMetadata> = members({
  createdAt: integer,
  lastAccessedAt: integer,
  expiresAt: integerOrNull,
  ttlMs: integerOrNull,
  lifetimeMs: integerOrNull,
  sizeBytes: integer,
  accessCount: integer,
  revision: integer,
  user: textOrNull,
  tags: texts,
});
