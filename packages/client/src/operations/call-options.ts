/** Option and result types of the client's methods. */
import type { IncrementSettings, SaveSettings, SessionMetadata, StoreSettings, UserLimit } from '@holdfast/protocol';
import type { RequestOptions } from '../options.ts';

export interface StoreOptions extends RequestOptions, StoreSettings {}
export interface SaveOptions extends RequestOptions, SaveSettings {}
export interface IncrementOptions extends RequestOptions, IncrementSettings {}
export interface SetUserOptions extends RequestOptions {
  /** Limits the user's sessions in this session's Redis database. Default: unlimited. */
  readonly userLimit?: UserLimit | undefined;
}
export interface ReadOptions extends RequestOptions {
  /** Read the node's local copy without a quorum. Faster, but the result may be stale. */
  readonly stale?: boolean | undefined;
}
export interface ListOptions extends RequestOptions {
  /** Maximum number of sessions per page. Default 50. */
  readonly limit?: number | undefined;
  /** The cursor returned with the previous page. */
  readonly cursor?: string | null | undefined;
  /** Include each item's encoded `data` (see `decodeValue`). Does not count as an access. Default false. */
  readonly withData?: boolean | undefined;
}
export interface ListAllOptions extends RequestOptions {
  /** Number of sessions fetched per request. Default 500. */
  readonly pageSize?: number | undefined;
}

export interface TouchOptions extends RequestOptions {
  /** A new time to live. Default: unchanged. */
  readonly ttlMs?: number | undefined;
  /**
   * Skip the write if the time to live is unchanged and the expiry would move by less than this fraction of it; 0.01
   * avoids nearly all writes for busy sessions. A skipped touch is a linearizable read: it returns the current
   * metadata, and its access is recorded within seconds, unless the node's next batch of read counts is full or fails
   * to commit. Default 0: always write.
   */
  readonly skipBelow?: number | undefined;
}
/** A session with its decoded data. */
export interface LoadedSession<T> {
  readonly id: string;
  readonly data: T;
  readonly metadata: SessionMetadata;
}
