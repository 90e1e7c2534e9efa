import {
  answer,
  bytesOrNull,
  choice,
  each,
  flag,
  integer,
  members,
  nested,
  nestedOrNull,
  optional,
  type Part,
  request,
  text,
  textOrNull,
} from '../../bytes/parts.ts';
import { checkCount, checkId, checkPrefix, checkText, invalid } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { query } from '../definition.ts';
import type { EventPlace } from '../shared/event-place.ts';
import { metadata, type SessionMetadata } from '../shared/session.ts';

export const eventTypes = ['create', 'update', 'delete', 'expire', 'touch'] as const;

/** What happened to a session, at one place of the log. */
export interface SessionEvent extends EventPlace {
  readonly type: (typeof eventTypes)[number];
  readonly id: string;
  /** Log time. */
  readonly timeMs: number;
  /** After it; of deletions and expiries, before it. */
  readonly metadata: SessionMetadata;
  /** The last data, of deletions and expiries only. */
  readonly data: Uint8Array | null;
}
/** All conditions must hold. */
export interface EventFilter {
  readonly id?: string;
  readonly prefix?: string;
  readonly user?: string;
  /** Touches too. Default: only what changed sessions. */
  readonly touches?: boolean;
}
export interface EventPage {
  /** In the order in which they happened. */
  readonly events: readonly SessionEvent[];
  /** Go on from here: every event before it was looked at. */
  readonly next: EventPlace;
}

/**
 * The events from a place on, as soon as there is one: a watcher asks again and again, each time from `next`. Whoever is
 * slow keeps nobody busy, and learns by COMPACTED that events were dropped before it came.
 */
export interface WatchQuery {
  readonly type: 'watch';
  /** Null: from now on. That is answered at once, with no events. */
  readonly from: EventPlace | null;
  readonly filter: EventFilter;
  /** Without any event it is answered after this long. */
  readonly waitMs: number;
}

const place: Part<EventPlace> = members({ revision: integer, order: integer });
const filter: Part<EventFilter> = members<EventFilter>({
  id: optional(textOrNull),
  prefix: optional(textOrNull),
  user: optional(textOrNull),
  touches: flag,
});
const event: Part<SessionEvent> = members({
  type: choice(...eventTypes),
  id: text,
  revision: integer,
  order: integer,
  timeMs: integer,
  data: bytesOrNull,
  metadata,
});

export const watch = query({
  type: 'watch',
  code: 74,
  access: 'read',
  keys: 'filter',
  request: request<WatchQuery>('watch', { from: nestedOrNull(place), filter, waitMs: integer }),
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
  answer: answer<EventPage>({ next: place, events: nested(each(nested(event))) }),
  isLinearizable: () => true,
});
