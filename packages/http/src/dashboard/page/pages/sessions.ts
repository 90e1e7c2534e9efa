import { type Refusal, refusalOf } from '../feeds/ask.ts';
import { findSessions, type SessionItem, type SessionPage } from '../feeds/sessions.ts';
import { bytes, count, duration, exactTime, many } from '../markup/figures.ts';
import { button, piece } from '../markup/piece.ts';
import { redraw } from '../markup/redraw.ts';
import { logOutButton } from '../parts/log-out.ts';
import { refused } from '../parts/refused.ts';
import { searchForm } from '../parts/search-form.ts';
import { type Row, table } from '../parts/table.ts';
import { tags } from '../parts/tags.ts';
import { listAddress, sessionAddress } from './address.ts';
import type { Page } from './page.ts';

const columns = [
  { name: 'ID' },
  { name: 'User' },
  { name: 'Tags' },
  { name: 'Size', isFigure: true },
  { name: 'Last access', isFigure: true },
  { name: 'Expires', isFigure: true },
];

/** Lists the sessions that match all filters in the URL. */
export function sessionsPage(conditions: URLSearchParams): Page {
  let items: readonly SessionItem[] = [];
  let cursor: SessionPage['cursor'] = null;
  let refusal: Refusal | undefined;
  let isAsking = false;

  const load = async (from: SessionPage['cursor']) => {
    isAsking = true;
    redraw();
    try {
      const page = await findSessions(conditions, from);
      items = from === null ? page.items : [...items, ...page.items];
      ({ cursor } = page);
      refusal = undefined;
    } catch (error) {
      refusal = refusalOf(error);
    }
    isAsking = false;
    redraw();
  };
  void load(null);

  const [user, prefix] = [conditions.get('user'), conditions.get('prefix')];
  return {
    title: 'Sessions',
    draw: ({ nowMs }) => [
      piece('h1', { tabindex: -1 }, 'Sessions'),
      searchForm('sessions', ['user', 'prefix', 'tag', 'minSize', 'shard'], conditions),
      refusal !== undefined && refused(refusal),
      // Listing needs a quorum, but one session can be read from the local copy by its ID.
      refusal !== undefined &&
        prefix !== null &&
        piece('a', { href: sessionAddress(prefix) }, `View the local copy of ${prefix}`),
      piece(
        'div',
        { class: 'above' },
        piece(
          'p',
          { role: 'status' },
          isAsking ? 'Searching…' : refusal === undefined ? found(items.length, cursor) : '',
        ),
        user !== null && items.length > 0 && logOutButton(user, () => load(null)),
      ),
      items.length > 0 &&
        piece(
          'section',
          { class: 'panel' },
          table(
            'Sessions',
            columns,
            items.map((item) => rowOf(item, nowMs)),
          ),
        ),
      cursor !== null && button('Show more', () => load(cursor), { disabled: isAsking }),
    ],
  };
}

function found(shown: number, cursor: SessionPage['cursor']): string {
  if (shown === 0) return 'No matching sessions.';
  return cursor === null ? many(shown, 'session') : `First ${count(shown)} sessions, unsorted`;
}

function rowOf({ id, metadata }: SessionItem, nowMs: number): Row {
  const { user, sizeBytes, lastAccessedAt, expiresAt } = metadata;
  const accessedMs = Date.parse(lastAccessedAt);
  return {
    key: id,
    cells: [
      { shown: piece('a', { class: 'id', href: sessionAddress(id) }, id) },
      { shown: user === null ? '' : piece('a', { href: listAddress({ user }) }, user) },
      { shown: tags(metadata.tags) },
      { shown: bytes(sizeBytes), hint: `${count(sizeBytes)} bytes` },
      { shown: `${duration(nowMs - accessedMs)} ago`, hint: exactTime(accessedMs) },
      expiresAt === null
        ? { shown: 'never' }
        : { shown: `in ${duration(Date.parse(expiresAt) - nowMs)}`, hint: exactTime(Date.parse(expiresAt)) },
    ],
  };
}
