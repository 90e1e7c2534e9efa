import { plainName, SIMILAR_USERS_DIFFER } from '@holdfast/protocol/similar-users';
import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { type Devices, type History, readDevices, readHistory, type UserSearch } from '../feeds/devices.ts';
import { type Doubts, findDoubts } from '../feeds/doubts.ts';
import { mayDelete } from '../feeds/rights.ts';
import { count, many, relative } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { quoted, visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { avatar } from '../parts/avatar.ts';
import { deviceList, placeOf } from '../parts/devices.ts';
import { endings } from '../parts/endings.ts';
import { askToEndDevice, askToLogOut, describeLimits, userlessNotes } from '../parts/log-out.ts';
import { panel } from '../parts/panel.ts';
import { refused } from '../parts/refused.ts';
import { link, searchTarget } from './address.ts';
import type { Page } from './page.ts';

const SHOWN_STEP = 50;

/** Shows a user's devices, and how the earlier sessions ended. */
export function userPage(search: UserSearch): Page {
  let devices: Devices | undefined;
  /** The user's devices without the search's limits. */
  let everywhere: Devices | undefined;
  let doubts: Doubts | undefined;
  let history: History | undefined;
  let refusal: ApiError | undefined;
  let historyRefusal: ApiError | undefined;
  let shown = SHOWN_STEP;
  let hasLeft = false;
  const { user } = search;
  const limits = describeLimits(search);

  const loadHistory = async (earlier?: History) => {
    try {
      const page = await readHistory(search, earlier?.cursor ?? null);
      history = { ...page, items: [...(earlier?.items ?? []), ...page.items] };
      historyRefusal = undefined;
    } catch (error) {
      historyRefusal = apiErrorOf(error);
    }
    redraw();
  };
  const load = async () => {
    try {
      [devices, everywhere] = await Promise.all([
        readDevices(search),
        limits === '' ? undefined : readDevices({ user }),
      ]);
      [refusal, doubts] = [undefined, undefined];
    } catch (error) {
      [devices, refusal] = [undefined, apiErrorOf(error)];
    }
    redraw();
    const found = devices;
    if (found === undefined) return;
    await loadHistory();
    doubts = await findDoubts(search, found, history?.items);
    redraw();
  };
  const reloadIf = async (hasActed: Promise<boolean>) => {
    if (!(await hasActed) || hasLeft) return;
    // The button that had the focus is about to disappear.
    document.querySelector('h1')?.focus({ preventScroll: true });
    await load();
  };
  const showMore = () => {
    shown += SHOWN_STEP;
    redraw();
  };
  void load();

  const logOut = (found: Devices): Child =>
    button(limits === '' ? 'Log out everywhere' : 'Log out all of these', () => reloadIf(askToLogOut(search, found)), {
      class: 'danger',
    });
  const devicesPanel = (found: Devices, nowMs: number): Child => {
    const { items, similarUsers } = found;
    const elsewhere = everywhere === undefined ? 0 : sessionsIn(everywhere.items) - sessionsIn(items);
    const spellings = doubts?.spellings ?? similarUsers;
    const isCertain =
      doubts !== undefined && (doubts.userless ?? 'none') === 'none' && spellings.length + elsewhere === 0;
    return panel(
      'Devices',
      vnode('div', { class: 'notes', role: 'status' }, ...nameNotes(search, spellings)),
      applications(search, everywhere ?? found),
      items.length === 0
        ? vnode('p', {}, whyNoSession(limits, history, historyRefusal === undefined, isCertain))
        : deviceList(items.slice(0, shown), nowMs, (row, name) => reloadIf(askToEndDevice(search, row, items, name))),
      items.length > shown && button('Show more', showMore),
      vnode(
        'div',
        { class: 'notes', role: 'status' },
        elsewhere > 0 &&
          vnode(
            'p',
            { class: 'doubt' },
            `This user ID has ${many(elsewhere, 'other session')}, which this page neither shows nor ends.`,
          ),
        (doubts?.userless ?? 'none') !== 'none' &&
          vnode('p', { class: 'below' }, userlessNotes[doubts?.userless ?? 'none']),
      ),
    );
  };

  return {
    title: 'User',
    leave() {
      hasLeft = true;
    },
    draw: ({ nowMs }) => [
      vnode('p', { class: 'path' }, vnode('a', { href: '#/sessions' }, 'Sessions')),
      vnode(
        'div',
        { class: 'person' },
        avatar(user),
        vnode(
          'div',
          { class: 'who' },
          vnode('h1', { tabindex: -1 }, user === plainName(user) ? visible(user) : quoted(user)),
          vnode('p', { role: 'status' }, refusal === undefined ? summary(devices, limits, nowMs) : ''),
        ),
        vnode(
          'div',
          { class: 'buttons' },
          button('Refresh', load),
          mayDelete && devices !== undefined && devices.items.length > 0 && logOut(devices),
        ),
      ),
      refusal !== undefined && refused(refusal),
      devices !== undefined && devicesPanel(devices, nowMs),
      devices !== undefined &&
        panel(
          'History',
          historyRefusal !== undefined && refused(historyRefusal),
          history !== undefined && endings(history, nowMs, () => loadHistory(history)),
        ),
    ],
  };
}

/**
 * @param mayArrive whether a missing history is still being read
 * @param isCertain whether nothing suggests a login that the search has missed
 */
function whyNoSession(limits: string, history: History | undefined, mayArrive: boolean, isCertain: boolean): string {
  const none = `No session ${limits && `${limits} `}has this user`;
  if (history === undefined && mayArrive) return `${none}.`;
  if (history?.items.some(({ cause }) => cause !== 'restore'))
    return `${none} any more${isCertain ? ', so the user is logged out' : ''}. The history below shows how the sessions ended.`;
  return `${none}. The name must match exactly, and is usually the account’s ID.`;
}

function sessionsIn(items: Devices['items']): number {
  return items.reduce((sum, row) => sum + row.count, 0);
}

function summary(devices: Devices | undefined, limits: string, nowMs: number): string {
  if (devices === undefined) return 'Searching…';
  const { items, complete } = devices;
  const sessions = sessionsIn(items);
  const total = complete ? many(sessions, 'session') : `Over ${count(sessions)} sessions`;
  const lastUsed = items[0] && ` · last used ${relative(Date.parse(items[0].lastAccessedAt), nowMs)}`;
  return `${total}${limits && ` ${limits}`}${lastUsed ?? ''}`;
}

/**
 * Links that limit the page to the login records with exactly one prefix, because the same name can be another person under
 * each. Other sessions are limited to their database, and to their prefix if the database has several applications.
 */
function applications(search: UserSearch, { items, applications: found }: Devices): Child {
  const chip = (label: string, within: Omit<UserSearch, 'user'>): Child => {
    const isCurrent = describeLimits({ user: '', ...within }) === describeLimits(search);
    return link(
      searchTarget('sessions', { user: search.user, ...within }),
      { class: 'tag', 'aria-current': isCurrent && 'true' },
      label,
    );
  };
  const chips = new Map<string, Child>();
  for (const row of items.toSorted((left, right) => placeOf(left).localeCompare(placeOf(right)))) {
    const { db, application } = row;
    chips.set(placeOf(row), chip(placeOf(row), { db: `${db}`, ...(application && { application }) }));
  }
  for (const { db, sessionPrefixes } of found) {
    if (found.filter((other) => other.db === db).length === 1) continue;
    for (const prefix of sessionPrefixes.filter(Boolean)) {
      const label = placeOf({ db, application: prefix });
      if (!chips.has(label)) chips.set(label, chip(label, { db: `${db}`, prefix }));
    }
  }
  const all = describeLimits(search) !== '' && chip('Show all applications', {});
  return (
    (chips.size > 1 || all !== false) &&
    vnode('p', { class: 'chips' }, chips.size > 0 && 'Show only', ...chips.values(), all)
  );
}

/** Links to the names that the search may have meant. */
function nameNotes(search: UserSearch, spellings: readonly string[]): readonly Child[] {
  const note = (before: string, user: string, after: string): Child =>
    vnode(
      'p',
      { class: 'doubt' },
      before,
      link(searchTarget('sessions', { ...search, user }), {}, quoted(user)),
      after,
    );
  const plain = plainName(search.user);
  const isOdd = plain !== search.user && plain !== '' && spellings.length === 0;
  return [
    ...spellings.map((user) => note('The user ', user, ` has sessions, and ${SIMILAR_USERS_DIFFER}.`)),
    isOdd &&
      note('This name has white space, invisible characters or decomposed accents. Without them, it is ', plain, '.'),
  ];
}
