import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { documents } from '../feeds/documents.ts';
import type { SessionEvent } from '../feeds/sessions.ts';
import { count, exactTime, many, time } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { quoted, visible } from '../markup/text.ts';
import { button, vnode } from '../markup/vnode.ts';
import { refused } from '../parts/refused.ts';
import { searchForm } from '../parts/search-form.ts';
import { sessionLink, userLink } from '../parts/session-link.ts';
import { type Row, table } from '../parts/table.ts';
import type { Page } from './page.ts';

const KEPT = 100;
const AGAIN_MS = 1_000;
const SILENT_MS_MAX = 30_000;
const GAP = 'Some events are missing, because the node no longer had them when this page reconnected.';

const columns = [
  { name: 'Time' },
  { name: 'Event' },
  { name: 'Session' },
  { name: 'User' },
  { name: 'Why' },
  { name: 'Revision', isNumeric: true },
];

/** Shows live events of the sessions that match the filters. After an interruption, it resumes where it was. */
export function eventsPage(conditions: URLSearchParams): Page {
  const end = new AbortController();
  let events: readonly SessionEvent[] = [];
  let refusal: ApiError | undefined;
  let total = 0;
  /** What the page shows while it is paused. */
  let paused: { readonly events: typeof events; readonly total: number } | undefined;
  let hasGap = false;
  let from: string | undefined;

  const onPosition = (id: string) => {
    from = id;
    refusal = undefined;
    redraw();
  };
  const togglePause = () => {
    paused = paused === undefined ? { events, total } : undefined;
    redraw();
  };
  const follow = async () => {
    while (!end.signal.aborted) {
      const query = new URLSearchParams(conditions);
      if (query.has('prefix') && !query.has('db')) query.set('db', 'all');
      if (from !== undefined) query.set('from', from);
      try {
        for await (const event of documents<SessionEvent>(
          `v1/events?${query}`,
          SILENT_MS_MAX,
          end.signal,
          onPosition,
        )) {
          events = [event, ...events].slice(0, KEPT);
          total += 1;
        }
      } catch (error) {
        refusal = apiErrorOf(error);
        // COMPACTED means that the missed events are no longer retained, so continue with new ones.
        if (refusal.code === 'COMPACTED') [from, refusal, hasGap] = [undefined, undefined, true];
        // A token's rights never change, and each further attempt would add a line to the audit log.
        else if (refusal.code === 'FORBIDDEN') end.abort();
      }
      redraw();
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    }
  };
  void follow();

  const status = (): string => {
    if (paused !== undefined) {
      const kept = total - paused.total > KEPT ? `, of which the newest ${KEPT} are kept` : '';
      return `Paused. ${many(total - paused.total, 'new event')} since then${kept}.`;
    }
    const part = total > KEPT ? ` These are the newest ${KEPT} of ${count(total)} events.` : '';
    return `Live session changes, newest first. TTL refreshes are not shown.${part}`;
  };
  return {
    title: 'Events',
    leave: () => end.abort(),
    draw: ({ nowMs }) => {
      const shown = paused?.events ?? events;
      const heading = vnode('h1', { tabindex: -1 }, 'Events');
      if (refusal?.needsReadRole) return [heading, refused(refusal)];
      return [
        heading,
        searchForm('events', ['user', 'prefix'], conditions),
        vnode(
          'div',
          { class: 'above' },
          vnode('p', {}, status()),
          button(paused === undefined ? 'Pause' : 'Resume', togglePause),
        ),
        refusal !== undefined && refused(refusal),
        hasGap && vnode('p', { class: 'doubt', role: 'status' }, GAP),
        shown.length === 0
          ? vnode('p', { role: 'status' }, from === undefined ? 'Connecting…' : 'No events yet.')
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

function rowOf(event: SessionEvent, nowMs: number): Row {
  const { type, id, next, time: at, revision, cause, by, reason } = event;
  const { user } = event.metadata;
  return {
    key: next,
    cells: [
      { shown: time(Date.parse(at), nowMs), hint: exactTime(Date.parse(at)) },
      { shown: type },
      sessionLink(id),
      { shown: user === null ? '' : userLink(user) },
      {
        shown: visible(`${cause ?? ''}${by === null ? '' : ` by ${by}`}`),
        below: reason === null ? undefined : quoted(reason),
      },
      { shown: String(revision) },
    ],
  };
}
