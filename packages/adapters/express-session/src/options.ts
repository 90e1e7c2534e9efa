import type { CookieTtlOptions, SessionStoreOptions } from '@holdfast/session-store';

/** Options shared with other express-session stores have the same meaning, but `serializer` applies per field. */
export interface HoldfastStoreOptions
  extends Omit<SessionStoreOptions, 'onUnavailable' | 'onAvailability' | 'onSaved'>,
    CookieTtlOptions {
  /** Reset the time to live only on saves, not on reads. Default false. */
  readonly disableTouch?: boolean | undefined;
  /**
   * Behavior while the cluster has no reachable quorum. `error` (default) fails the request. `no-session` continues it
   * without `req.session`. `stale-read` reads one node's local copy and fails saves.
   */
  readonly onUnavailable?: 'error' | 'no-session' | 'stale-read' | undefined;
}
