import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { documents } from '../feeds/documents.ts';
import type { SessionEvent } from '../feeds/sessions.ts';
import { exactTime, time } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { button, vnode } from '../markup/vnode.ts';
import { refused } from '../parts/refused.ts';
import { searchForm } from '../parts/search-form.ts';
import { sessionLink, userLink } from '../parts/session-link.ts';
import { type Row, table } from '../parts/table.ts';
import type { Page } from './page.ts';

const KEPT = 100;
const AGAIN_MS = 1_000;
const SILENT_MS_MAX = 30_000;

const columns = [
  { name: 'Time' },
  { name: 'Event' },
  { name: 'Session' },
  { name: 'User' },
  { name: 'Revision', isNumeric: true },
];

/** Shows live events of the sessions that match the filters. After an interruption, it resumes at the last event. */
export function eventsPage(conditions: URLSearchParams): Page {
  const end = new AbortController();
  let events: readonly SessionEvent[] = [];
  let refusal: ApiError | undefined;
  let isPaused = false;
  let from: string | undefined;

  const serves = () => {
    refusal = undefined;
  };
  const togglePause = () => {
    isPaused = !isPaused;
    redraw();
  };
  const follow = async () => {
    while (!end.signal.aborted) {
      const query = new URLSearchParams(conditions);
      if (from !== undefined) query.set('from', from);
      try {
        for await (const event of documents<SessionEvent>(`v1/events?${query}`, SILENT_MS_MAX, end.signal, serves)) {
          events = [event, ...events].slice(0, KEPT);
          from = event.next;
          if (!isPaused) redraw();
        }
      } catch (error) {
        refusal = apiErrorOf(error);
        // COMPACTED means that the missed events are no longer retained, so continue with new ones.
        if (refusal.code === 'COMPACTED') from = undefined;
        // A token's rights never change, and each further attempt would add a line to the audit log.
        if (refusal.code === 'FORBIDDEN') end.abort();
      }
      redraw();
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    }
  };
  void follow();

  let shown = events;
  return {
    title: 'Events',
    leave: () => end.abort(),
    draw: ({ nowMs }) => {
      if (!isPaused) shown = events;
      const heading = vnode('h1', { tabindex: -1 }, 'Events');
      if (refusal?.needsReadRole) return [heading, refused(refusal)];
      return [
        heading,
        searchForm('events', ['user', 'prefix'], conditions),
        vnode(
          'div',
          { class: 'above' },
          vnode('p', {}, 'Live session changes, newest first. TTL refreshes are not shown.'),
          button('Pause', togglePause, { 'aria-pressed': `${isPaused}` }),
        ),
        refusal !== undefined && refused(refusal),
        shown.length === 0
          ? vnode('p', { role: 'status' }, 'No events yet.')
          : vnode(
              'section',
              { class: 'panel' },
              table(
                'Events',
                columns,
                shown.map((event) => rowOf(event, nowMs)),
              ),
            ),
      ];
    },
  };
}

function rowOf({ type, id, next, time: at, metadata }: SessionEvent, nowMs: number): Row {
  const { user, revision } = metadata;
  return {
    key: next,
    cells: [
      { shown: time(Date.parse(at), nowMs), hint: exactTime(Date.parse(at)) },
      { shown: type },
      sessionLink(id),
      { shown: user === null ? '' : userLink(user) },
      { shown: String(revision) },
    ],
  };
}
