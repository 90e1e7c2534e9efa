import { type ApiError, apiErrorOf } from '../feeds/call-api.ts';
import { deleteSession, type MemberPage, readData, readMembers, readMetadata } from '../feeds/sessions.ts';
import { bytes, duration, exactTime, many } from '../markup/format.ts';
import { notice } from '../markup/notice.ts';
import { redraw } from '../markup/redraw.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { confirmDialog } from '../parts/confirm-dialog.ts';
import { logOutButton } from '../parts/log-out.ts';
import { members } from '../parts/members.ts';
import { panel } from '../parts/panel.ts';
import { refused } from '../parts/refused.ts';
import { keyOf } from '../parts/session-link.ts';
import { tags } from '../parts/tags.ts';
import { listAddress } from './address.ts';
import type { Page } from './page.ts';

type Known = Awaited<ReturnType<typeof readMetadata>>;

/** Shows one session's metadata and, on demand, its data. */
export function sessionPage(id: string): Page {
  let known: Known | undefined;
  let data: Child | undefined;
  let refusal: ApiError | undefined;

  /** Runs an action, then redraws with its result or error. */
  const attempt = async (act: () => Promise<void>) => {
    try {
      await act();
      refusal = undefined;
    } catch (error) {
      refusal = apiErrorOf(error);
    }
    redraw();
  };
  const load = () =>
    attempt(async () => {
      [known, data] = [undefined, undefined];
      known = await readMetadata(id);
    });
  const reveal = () =>
    attempt(async () => {
      // Ignore errors: the session may not be a collection, and `readData` below reports any other problem.
      const first = await readMembers(id, 0).catch(() => undefined);
      data =
        first !== undefined && needsTable(first)
          ? members(first, [0], showPage)
          : vnode('pre', { tabindex: 0 }, JSON.stringify(await readData(id), null, 2));
    });
  const showPage = (offsets: readonly number[]): Promise<void> =>
    attempt(async () => {
      data = members(await readMembers(id, offsets.at(-1) ?? 0), offsets, showPage);
    });
  const remove = async () => {
    const text = 'Its user will be logged out and its data deleted. This cannot be undone.';
    if (!(await confirmDialog({ title: 'Delete this session?', text, yes: 'Delete' }))) return;
    await attempt(async () => {
      await deleteSession(id);
      notice('Session deleted.');
      [known, data] = [undefined, undefined];
      location.hash = '#/sessions';
    });
  };
  void load();

  const { key, database } = keyOf(id);
  return {
    title: `Session ${key}`,
    draw: ({ nowMs }) => [
      vnode('p', { class: 'path' }, vnode('a', { href: '#/sessions' }, 'Sessions')),
      vnode('h1', { tabindex: -1, class: 'id' }, key),
      database !== undefined && vnode('p', { class: 'below' }, database),
      refusal !== undefined && refused(refusal),
      known?.isStale === true &&
        vnode('p', { role: 'status' }, 'No quorum: showing the local copy, which may be stale.'),
      known !== undefined && panel('Metadata', details(known, nowMs)),
      known !== undefined && panel('Data', data ?? concealed(reveal)),
      known !== undefined && actions(known.metadata.user, remove, load),
    ],
  };
}

/**
 * Whether to show a collection as a table. A hash or set that fits on one page is shown as JSON instead, because it may
 * represent an application's object or array.
 */
function needsTable({ type, nextOffset }: MemberPage): boolean {
  return (type !== 'hash' && type !== 'set') || nextOffset !== null;
}

function concealed(reveal: () => unknown): Child {
  return vnode(
    'div',
    { class: 'above' },
    vnode('p', {}, 'Session data may be sensitive. Viewing it can count as an access.'),
    button('Show data', reveal),
  );
}

function actions(user: string | null, remove: () => unknown, load: () => unknown): Child {
  return vnode(
    'div',
    { class: 'buttons' },
    button('Delete this session', remove, { class: 'danger' }),
    user !== null && logOutButton(user, load),
  );
}

function details({ metadata }: Known, nowMs: number): Child {
  const { createdAt, lastAccessedAt, expiresAt, ttlMs, lifetimeMs, sizeBytes, accessCount, revision, user } = metadata;
  const rows: readonly (readonly [string, Child])[] = [
    ['User', user === null ? 'none' : vnode('a', { href: listAddress({ user }) }, user)],
    ['Tags', metadata.tags.length === 0 ? 'none' : tags(metadata.tags)],
    ['Created', when(createdAt, nowMs)],
    ['Last access', when(lastAccessedAt, nowMs)],
    ['Expires', expiresAt === null ? 'never' : when(expiresAt, nowMs)],
    ['Time to live', ttlMs === null ? 'none' : `${duration(ttlMs)} from its last renewal; a read does not renew it`],
    ['Maximum lifetime', lifetimeMs === null ? 'unlimited' : duration(lifetimeMs)],
    ['Size', `${bytes(sizeBytes)}, read ${many(accessCount, 'time')}`],
    ['Revision', String(revision)],
  ];
  const lines = rows.flatMap(([name, value]) => [vnode('dt', {}, name), vnode('dd', {}, value)]);
  return vnode('dl', { class: 'details' }, ...lines);
}

function when(time: string, nowMs: number): Child {
  const atMs = Date.parse(time);
  const near = atMs > nowMs ? `in ${duration(atMs - nowMs)}` : `${duration(nowMs - atMs)} ago`;
  return vnode('span', {}, `${near} `, vnode('span', { class: 'below' }, exactTime(atMs)));
}
