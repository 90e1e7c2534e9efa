import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { type Devices, type History, readDevices, readHistory, type UserSearch } from '../feeds/devices.ts';
import { type Doubts, findDoubts } from '../feeds/doubts.ts';
import { isHelpdesk } from '../feeds/rights.ts';
import { count, many, relative } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { quoted, visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { avatar } from '../parts/avatar.ts';
import { deviceList } from '../parts/devices.ts';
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
  let doubts: Doubts | undefined;
  let history: History | undefined;
  let refusal: ApiError | undefined;
  let historyRefusal: ApiError | undefined;
  let shown = SHOWN_STEP;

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
      devices = await readDevices(search);
      refusal = undefined;
    } catch (error) {
      [devices, refusal] = [undefined, apiErrorOf(error)];
    }
    redraw();
    if (devices === undefined) return;
    void loadHistory();
    doubts = await findDoubts(search, devices.items);
    redraw();
  };
  const reloadIf = async (hasActed: Promise<boolean>) => {
    if (!(await hasActed)) return;
    // The button that had the focus is about to disappear.
    document.querySelector('h1')?.focus({ preventScroll: true });
    await load();
  };
  const showMore = () => {
    shown += SHOWN_STEP;
    redraw();
  };
  void load();

  const limits = describeLimits(search);
  const actions = ({ items }: Devices): Child =>
    vnode(
      'div',
      { class: 'buttons' },
      button('Refresh', load),
      items.length > 0 &&
        button(
          limits === '' ? 'Log out everywhere' : 'Log out all of these',
          () => reloadIf(askToLogOut(search, items)),
          {
            class: 'danger',
          },
        ),
    );
  const devicesPanel = ({ items }: Devices, nowMs: number): Child =>
    panel(
      'Devices',
      applications(search, items),
      items.length === 0
        ? vnode('p', {}, whyNoSession(history, historyRefusal === undefined))
        : deviceList(items.slice(0, shown), nowMs, (row, name) => reloadIf(askToEndDevice(search, row, items, name))),
      items.length > shown && button('Show more', showMore),
      doubts !== undefined && notes(search, doubts),
    );

  return {
    title: 'User',
    draw: ({ nowMs }) => [
      vnode('p', { class: 'path' }, vnode('a', { href: '#/sessions' }, 'Sessions')),
      vnode(
        'div',
        { class: 'person' },
        avatar(search.user),
        vnode(
          'div',
          { class: 'who' },
          vnode('h1', { tabindex: -1 }, visible(search.user)),
          vnode('p', { role: 'status' }, refusal === undefined ? summary(devices, limits, nowMs) : ''),
        ),
        devices !== undefined && actions(devices),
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

/** @param mayArrive whether a missing history is still being read */
function whyNoSession(history: History | undefined, mayArrive: boolean): string {
  if (history === undefined && mayArrive) return 'No session has this user.';
  if (history?.items.some(({ cause }) => cause !== 'restore'))
    return 'No session has this user any more, so the user is logged out. The history below shows how the sessions ended.';
  return 'No session has this user. The name must match exactly, and is usually the account’s ID.';
}

function summary(devices: Devices | undefined, limits: string, nowMs: number): string {
  if (devices === undefined) return 'Searching…';
  const { items, complete } = devices;
  const sessions = items.reduce((sum, row) => sum + row.count, 0);
  const total = complete ? many(sessions, 'session') : `Over ${count(sessions)} sessions`;
  const lastUsed = items[0] && ` · last used ${relative(Date.parse(items[0].lastAccessedAt), nowMs)}`;
  return `${total}${limits && ` ${limits}`}${lastUsed ?? ''}`;
}

/** Links that limit the page to one application, because the same name can be another person in each. */
function applications(search: UserSearch, items: Devices['items']): Child {
  const { user } = search;
  const chip = (label: string, within: Omit<UserSearch, 'user'>): Child =>
    link(searchTarget('sessions', { user, ...within }), { class: 'tag' }, label);
  if (describeLimits(search) !== '') return vnode('p', { class: 'chips' }, chip('Show all applications', {}));
  const chips = new Map<string, Child>();
  for (const { db, application } of items) {
    const label = application ? `${visible(application)} in database ${db}` : `database ${db}`;
    // The prefix also covers the application's other sessions, but a helpdesk may not search by it.
    const within = application && (isHelpdesk ? { application } : { prefix: application });
    chips.set(label, chip(label, { db: `${db}`, ...within }));
  }
  return chips.size > 1 && vnode('p', { class: 'chips' }, 'Show only', ...chips.values());
}

function notes(search: UserSearch, { userless, spellings }: Doubts): Child {
  const others = spellings.map((user) =>
    vnode(
      'p',
      { class: 'doubt' },
      'The user ',
      link(searchTarget('sessions', { ...search, user }), {}, quoted(user)),
      ' has sessions, and differs only in letter case or white space.',
    ),
  );
  const note = userless !== 'none' && vnode('p', { class: 'below' }, userlessNotes[userless]);
  return vnode('div', { class: 'notes', role: 'status' }, ...others, note);
}
