import type { Client } from './client.ts';
import type { WatchApi, WatchOptions } from './operations/watch.ts';

/**
 * The public interface of `Client`. Prefer it as a parameter type: unlike the class, it also accepts a client from
 * another installed copy of this package.
 */
export interface ClientApi
  extends Omit<Client, 'watch' | 'wallOffsetMs' | 'supportsLimitPrefix' | 'endedSessions' | 'endedSessionsSince'> {
  /** Clients before 0.8.0 lack this property. */
  readonly supportsLimitPrefix?: boolean;
  /** Clients before 0.4.0 lack this method. */
  wallOffsetMs?(): number;
  /** Clients before 0.10.0 lack this method. */
  endedSessions?: Client['endedSessions'];
  /** Clients up to 0.10.0 lack this method. */
  endedSessionsSince?: Client['endedSessionsSince'];
  watch<T = unknown>(options?: WatchOptions): WatchApi<T>;
}
