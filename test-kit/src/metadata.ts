import type { SessionMetadata } from '../../packages/protocol/src/index.ts';

/** The metadata of a session without a user or an expiry. */
export const metadata: SessionMetadata = {
  createdAt: 1,
  lastAccessedAt: 2,
  expiresAt: null,
  ttlMs: null,
  sizeBytes: 3,
  accessCount: 0,
  lifetimeMs: null,
  revision: 4,
  user: null,
  tags: [],
};
