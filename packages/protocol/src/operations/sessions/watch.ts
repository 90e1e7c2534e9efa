import {
  bytesOrNull,
  choice,
  flag,
  integer,
  members,
  nested,
  nestedOrNull,
  optional,
  type Part,
  request,
  response,
  rows,
  text,
  textOrNull,
  trailing,
} from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { checkCount, checkId, checkPrefix, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import type { EndCause } from '../cluster/history.ts';
import { query } from '../definition.ts';
import type { EventCursor } from '../shared/event-cursor.ts';
import { metadata, type SessionMetadata } from '../shared/session.ts';

export const eventTypes = ['create', 'update', 'delete', 'expire', 'touch'] as const;

/** Why a session ended or changed its ID, and who caused that. */
export interface EventDetails {
  /** As in the history of ended sessions, or `renamed` on both events of a change of ID. Later releases may add causes. */
  readonly cause: EndCause | 'renamed';
  /** The name of the token that sent the write. Null for an expiry, a quota's eviction and a plain overwrite. */
  readonly by: string | null;
  /** The text that the write's sender gave, which nothing verifies. */
  readonly reason: string | null;
}

/** A change to a session, with its position in the event stream. */
export interface SessionEvent extends EventCursor {
  readonly type: (typeof eventTypes)[number];
  readonly id: string;
  /** Milliseconds since 1970 by the cluster's clock. */
  readonly timeMs: number;
  /** Metadata after the change, or before it for a deletion or expiry. */
  readonly metadata: SessionMetadata;
  /** The session's final data, for deletions and expiries. Null for Redis streams, or beyond a per-command size limit. */
  readonly data: Uint8Array | null;
  /** Absent if no session ended or changed its ID, and below state machine version 10. */
  readonly details?: EventDetails | undefined;
}
/** All conditions must hold. */
export interface EventFilter {
  readonly id?: string;
  readonly prefix?: string;
  readonly user?: string;
  /** Include touch events. Default false. */
  readonly touches?: boolean;
}
export interface EventPage {
  /** In the order in which they happened. */
  readonly events: readonly SessionEvent[];
  /** The cursor for the next request. */
  readonly next: EventCursor;
}

/** Long-polls for events from a cursor; repeat with `next`. Fails with COMPACTED if the events are no longer retained. */
export interface WatchQuery {
  readonly type: 'watch';
  /** Null returns the current cursor immediately, with no events. */
  readonly from: EventCursor | null;
  readonly filter: EventFilter;
  /** Maximum time to wait for an event. */
  readonly waitMs: number;
}

const cursor: Part<EventCursor> = members({ revision: integer, order: integer });
const filter: Part<EventFilter> = members<EventFilter>({
  id: optional(textOrNull),
  prefix: optional(textOrNull),
  user: optional(textOrNull),
  touches: flag,
});
export const eventDetails: Part<EventDetails> = nested(
  members<EventDetails>({ cause: text as Part<EventDetails['cause']>, by: textOrNull, reason: textOrNull }),
);
const event: Part<SessionEvent> = members<SessionEvent>({
  type: choice(...eventTypes),
  id: text,
  revision: integer,
  order: integer,
  timeMs: integer,
  data: bytesOrNull,
  metadata,
  details: trailing(eventDetails),
});

export const watch = query({
  type: 'watch',
  code: 74,
  access: 'read',
  keys: 'filter',
  request: request<WatchQuery>('watch', { from: nestedOrNull(cursor), filter, waitMs: integer }),
  check({ from, filter, waitMs }) {
    if (from !== null) {
      checkCount(from.revision, 'the revision to watch from');
      checkCount(from.order, 'the watch cursor');
      if (from.revision === 0) throw invalid('the revision to watch from is 0', 'revisions start at 1');
    }
    if (filter.id !== undefined) checkId(filter.id);
    checkPrefix(filter.prefix);
    if (filter.user !== undefined) checkText(filter.user, 'the user', limits.userBytesMax);
    checkCount(waitMs, 'the event wait time');
    if (waitMs > limits.watchWaitMsMax) {
      throw invalid(
        `the event wait time is ${waitMs} ms`,
        `use at most ${limits.watchWaitMsMax}, and poll again to wait longer`,
      );
    }
  },
  answer: response<EventPage>({ next: cursor, events: rows(event) }),
  isLinearizable: () => true,
});
