import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { findSessions, hasSessionsWithoutUser, type SessionItem, type SessionPage } from '../feeds/sessions.ts';
import { bytes, count, duration, exactTime, many } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { button, vnode } from '../markup/vnode.ts';
import { logOutButton, USERS_NOT_SET } from '../parts/log-out.ts';
import { refused } from '../parts/refused.ts';
import { searchForm } from '../parts/search-form.ts';
import { sessionLink } from '../parts/session-link.ts';
import { type Row, table } from '../parts/table.ts';
import { tags } from '../parts/tags.ts';
import { listAddress, sessionAddress } from './address.ts';
import type { Page } from './page.ts';

const columns = [
  { name: 'ID' },
  { name: 'User' },
  { name: 'Tags' },
  { name: 'Size', isNumeric: true },
  { name: 'Last access', isNumeric: true },
  { name: 'Expires', isNumeric: true },
];

/** Lists the sessions that match all filters in the URL. */
export function sessionsPage(conditions: URLSearchParams): Page {
  let items: readonly SessionItem[] = [];
  let cursor: SessionPage['cursor'] = null;
  let refusal: ApiError | undefined;
  let isLoading = false;
  let mayLackUsers = false;

  const load = async (from: SessionPage['cursor']) => {
    isLoading = true;
    redraw();
    try {
      const page = await findSessions(conditions, from);
      items = from === null ? page.items : [...items, ...page.items];
      ({ cursor } = page);
      refusal = undefined;
    } catch (error) {
      refusal = apiErrorOf(error);
    }
    isLoading = false;
    redraw();
  };
  const [user, prefix] = [conditions.get('user'), conditions.get('prefix')];
  void load(null).then(async () => {
    if (user === null || items.length > 0 || refusal !== undefined) return;
    mayLackUsers = await hasSessionsWithoutUser();
    redraw();
  });

  return {
    title: 'Sessions',
    draw: ({ nowMs }) => [
      vnode('h1', { tabindex: -1 }, 'Sessions'),
      !refusal?.needsReadRole && searchForm('sessions', ['user', 'prefix', 'tag', 'minSize'], conditions),
      refusal !== undefined && refused(refusal),
      // Listing needs a quorum, but reading one session from this node's replica does not. Offer that, with the prefix
      // as the ID.
      refusal !== undefined &&
        refusal.code !== 'FORBIDDEN' &&
        prefix !== null &&
        vnode('a', { href: sessionAddress(prefix) }, `View the local copy of ${prefix}`),
      vnode(
        'div',
        { class: 'above' },
        vnode(
          'p',
          { role: 'status' },
          isLoading ? 'Searching…' : refusal === undefined ? found(items.length, cursor) : '',
        ),
        user !== null && items.length > 0 && logOutButton(user, () => load(null)),
      ),
      mayLackUsers && vnode('p', { role: 'status' }, USERS_NOT_SET),
      items.length > 0 &&
        vnode(
          'section',
          { class: 'panel' },
          table(
            'Sessions',
            columns,
            items.map((item) => rowOf(item, nowMs)),
          ),
        ),
      cursor !== null && button('Show more', () => load(cursor), { disabled: isLoading }),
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
      sessionLink(id),
      { shown: user === null ? '' : vnode('a', { href: listAddress({ user }) }, user) },
      { shown: tags(metadata.tags) },
      { shown: bytes(sizeBytes), hint: `${count(sizeBytes)} bytes` },
      { shown: `${duration(nowMs - accessedMs)} ago`, hint: exactTime(accessedMs) },
      expiresAt === null
        ? { shown: 'never' }
        : { shown: `in ${duration(Date.parse(expiresAt) - nowMs)}`, hint: exactTime(Date.parse(expiresAt)) },
    ],
  };
}
