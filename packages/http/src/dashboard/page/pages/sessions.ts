import { deviceIn } from '@holdfast/protocol/login-records';
import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { idIn, ownTags } from '../feeds/keys.ts';
import { mayDelete } from '../feeds/rights.ts';
import { findSessions, type SessionItem, type SessionPage } from '../feeds/sessions.ts';
import { bytes, count, exactTime, relative } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { ActiveUsers } from '../parts/active-users.ts';
import { askToDeleteMatching } from '../parts/log-out.ts';
import { panel } from '../parts/panel.ts';
import { refused } from '../parts/refused.ts';
import { sessionSearch } from '../parts/search-form.ts';
import { sessionLink, userLink } from '../parts/session-link.ts';
import { type Row, table } from '../parts/table.ts';
import { tags } from '../parts/tags.ts';
import { type Conditions, go, link, searchTarget, sessionTarget } from './address.ts';
import type { Page } from './page.ts';

const SHOWN_STEP = 50;
/** The size of the pages that are read only to count their users. */
const COUNTED_ITEMS = 10_000;

const columns = [
  { name: 'User' },
  { name: 'ID' },
  { name: 'Device and tags' },
  ...['Last used', 'Expires', 'Size'].map((name) => ({ name, isNumeric: true })),
];

/** The search for a user, above the users and the sessions that match the filters. */
export function sessionsPage(query: URLSearchParams): Page {
  const conditions: Conditions = Object.fromEntries(query);
  const { db, prefix } = conditions;
  const users = new ActiveUsers();
  /** Undefined until the first page has arrived. */
  let listed: SessionPage | undefined;
  /** Where the count of users continues. */
  let usersCursor: SessionPage['cursor'] = null;
  let shown = SHOWN_STEP;
  let refusal: ApiError | undefined;
  let [isBusy, hasLeft] = [false, false];

  const attempt = async (act: () => Promise<void>) => {
    if (isBusy) return;
    isBusy = true;
    redraw();
    refusal = await act().then(() => undefined, apiErrorOf);
    isBusy = false;
    redraw();
  };
  const showMore = () =>
    attempt(async () => {
      if (listed === undefined) return;
      if (listed.cursor !== null && listed.items.length < shown + SHOWN_STEP) {
        const { items, cursor } = await findSessions(conditions, listed.cursor);
        listed = { items: [...listed.items, ...items], cursor };
      }
      shown += SHOWN_STEP;
    });
  const countUsers = () =>
    attempt(async () => {
      while (usersCursor !== null && !hasLeft) {
        const page = await findSessions(conditions, usersCursor, COUNTED_ITEMS);
        users.add(page.items);
        usersCursor = page.cursor;
        redraw();
      }
    });
  const deleteAll = async () => {
    if ((await askToDeleteMatching(conditions, () => hasLeft)) && !hasLeft) go(searchTarget('sessions', conditions));
  };
  const readLatest = async () => {
    // The page is complete without this figure, so a failure only omits it.
    const page = await findSessions({ ...conditions, accessedAfter: '5m' }, null, COUNTED_ITEMS).catch(() => undefined);
    if (page !== undefined) users.setLatest(page);
    redraw();
  };
  void attempt(async () => {
    listed = await findSessions(conditions, null);
    users.add(listed.items);
    usersCursor = listed.cursor;
    if (listed.items.length > 0) void readLatest();
  });

  const results = ({ items, cursor }: SessionPage, nowMs: number): readonly Child[] => {
    const hint = /[*?]/.test(prefix ?? '') ? ' A prefix is not a pattern, so omit any * or ?.' : '';
    if (items.length === 0) return [vnode('p', { role: 'status' }, `No matching sessions.${hint}`)];
    const countAll = usersCursor !== null && button(isBusy ? 'Reading…' : 'Count all users', countUsers);
    const what = cursor !== null ? 'sessions read so far' : items.length === 1 ? 'session' : 'sessions';
    const total = [vnode('strong', {}, count(items.length)), vnode('span', {}, ` ${what}`)];
    const rows = items.slice(0, shown).map((item) => rowOf(item, nowMs));
    return [
      users.draw({ ...(db && { db }), ...(prefix && { prefix }) }, nowMs, countAll),
      panel(
        'Sessions',
        vnode(
          'div',
          { class: 'above' },
          vnode('p', { class: 'big', role: 'status' }, ...total),
          mayDelete && mayDeleteAll(conditions) && button('Delete all matching', deleteAll, { class: 'danger' }),
        ),
        table('Sessions', columns, rows),
      ),
      (cursor !== null || items.length > shown) && button('Show more', showMore),
    ];
  };

  return {
    title: 'Sessions',
    leave() {
      hasLeft = true;
    },
    draw: ({ nowMs }) => [
      vnode('h1', { tabindex: -1 }, 'Sessions'),
      !refusal?.needsReadRole && vnode('div', { class: 'panel' }, sessionSearch(query)),
      refusal !== undefined && refused(refusal),
      // Listing needs a quorum, but reading one session from this node's replica does not. Offer that, with the prefix
      // as the ID.
      refusal !== undefined &&
        refusal.code !== 'FORBIDDEN' &&
        prefix !== undefined &&
        link(sessionTarget(idIn(Number(db ?? 0), prefix)), {}, 'View the local copy of the session with this ID'),
      listed === undefined && isBusy && vnode('p', { role: 'status' }, 'Searching…'),
      ...(listed === undefined ? [] : results(listed, nowMs)),
    ],
  };
}

/** As in `holdfast delete`, an age or a size alone would match queues and locks, and a database alone is no filter. */
function mayDeleteAll({ user, prefix, tag, db, ...others }: Conditions): boolean {
  return Boolean(user || prefix || tag || (db && Object.keys(others).length > 0));
}

function rowOf({ id, metadata }: SessionItem, nowMs: number): Row {
  const { user, sizeBytes, lastAccessedAt, expiresAt } = metadata;
  const when = (time: string) => ({ shown: relative(Date.parse(time), nowMs), hint: exactTime(Date.parse(time)) });
  const device = deviceIn(metadata.tags);
  return {
    key: id,
    cells: [
      { shown: user === null ? vnode('span', { class: 'unknown' }, 'none') : userLink(user) },
      sessionLink(id),
      { shown: vnode('span', {}, device !== undefined && `${visible(device)} `, tags(ownTags(metadata.tags))) },
      when(lastAccessedAt),
      expiresAt === null ? { shown: 'never' } : when(expiresAt),
      { shown: bytes(sizeBytes), hint: `${count(sizeBytes)} bytes` },
    ],
  };
}
