import { createHash } from 'node:crypto';
import type { SessionFields } from './options.ts';

/** One of a user's sessions, for a page of their devices. */
export interface Device {
  /** Identifies the session for `destroyDevice`. Unlike a session ID, it is no credential, so a page may show it. */
  readonly id: string;
  /** Whether it has the session ID that was passed to `devices`. */
  readonly isCurrent: boolean;
  readonly createdAt: Date;
  /** Nodes record reads in batches, so this can be some seconds behind. */
  readonly lastUsedAt: Date;
  /** The session, with whatever the login has stored about the browser. It is empty if the store cannot decode it. */
  readonly fields: SessionFields;
}

/** @param id the session's ID in the cluster */
export function deviceIdOf(id: string): string {
  return createHash('sha256').update(`device:${id}`).digest('hex').slice(0, 32);
}
