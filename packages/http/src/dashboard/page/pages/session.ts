import { type ApiError, apiErrorOf, notDone } from '../feeds/call-api.ts';
import { endDevices } from '../feeds/devices.ts';
import { locate } from '../feeds/keys.ts';
import { mayDelete } from '../feeds/rights.ts';
import {
  deleteSession,
  listAtPrefix,
  type MemberPage,
  readData,
  readMembers,
  readMetadata,
} from '../feeds/sessions.ts';
import { bytes, duration, exactTime, many, relative } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { formatted, quoted, shortened, visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { confirmDeletion } from '../parts/confirm-dialog.ts';
import { members } from '../parts/members.ts';
import { panel } from '../parts/panel.ts';
import { refused } from '../parts/refused.ts';
import { databaseLabel, userLink } from '../parts/session-link.ts';
import { tags } from '../parts/tags.ts';
import { go, searchTarget } from './address.ts';
import type { Page } from './page.ts';

type Known = Awaited<ReturnType<typeof readMetadata>>;

/** Shows one session's metadata and, on demand, its data. */
export function sessionPage(id: string): Page {
  let known: Known | undefined;
  let data: Child | undefined;
  let refusal: ApiError | undefined;
  let [showsId, hasLeft] = [false, false];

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
  const reveal = () =>
    attempt(async () => {
      const user = known?.isStale === false ? known.metadata.user : null;
      const listed = user === null ? undefined : (await listAtPrefix(user, id, true)).find((each) => each.id === id);
      if (listed !== undefined) {
        data = valueBox(listed.data);
        return;
      }
      // Ignore errors: the session may not be a collection, and `readData` below reports any other problem.
      const first = await readMembers(id, 0).catch(() => undefined);
      data = first !== undefined && needsTable(first) ? members(first, [0], showPage) : valueBox(await readData(id));
    });
  const showPage = (offsets: readonly number[]): Promise<void> =>
    attempt(async () => {
      data = members(await readMembers(id, offsets.at(-1) ?? 0), offsets, showPage);
    });
  const remove = async ({ metadata: { user } }: Known) => {
    let isDeleted = false;
    await confirmDeletion({
      title: 'Delete this session?',
      facts: { Session: short, User: user === null ? '' : quoted(user) },
      text: 'Its user will be logged out and its data deleted. This cannot be undone.',
      yes: 'Delete',
      async act(reason) {
        const existed =
          user === null ? await deleteSession(id, reason) : (await endDevices({ user }, { sessionId: id }, reason)) > 0;
        isDeleted = true;
        return existed ? 'Session deleted.' : 'This session had already ended, or has a new ID.';
      },
      describeFailure: (error) => notDone('The session', 'deleted', error),
    });
    if (isDeleted && !hasLeft) go(searchTarget('sessions', user === null ? {} : { user }));
  };
  const toggleId = () => {
    showsId = !showsId;
    redraw();
  };
  void attempt(async () => {
    known = await readMetadata(id);
  });

  const [{ key }, database] = [locate(id), databaseLabel(id)];
  const [short, whole] = [shortened(key), visible(key)];
  return {
    title: 'Session',
    leave() {
      hasLeft = true;
    },
    draw: ({ nowMs }) => [
      vnode('p', { class: 'path' }, vnode('a', { href: '#/sessions' }, 'Sessions')),
      vnode(
        'div',
        { class: 'above' },
        vnode('h1', { tabindex: -1, class: 'id' }, showsId ? whole : short),
        short !== whole && button(showsId ? 'Hide ID' : 'Show ID', toggleId),
      ),
      database !== undefined && vnode('p', { class: 'below' }, database),
      refusal !== undefined && refused(refusal),
      known?.isStale === true &&
        vnode('p', { role: 'status' }, 'No quorum: showing the local copy, which may be stale.'),
      known !== undefined && panel('Metadata', details(known, nowMs)),
      known !== undefined && panel('Data', data ?? concealed(known, reveal)),
      known !== undefined &&
        mayDelete &&
        button('Delete this session', () => known && remove(known), { class: 'danger' }),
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

function valueBox(value: unknown): Child {
  return vnode('pre', { tabindex: 0 }, formatted(value));
}

function concealed({ metadata, isStale }: Known, reveal: () => unknown): Child {
  const counts = metadata.user === null || isStale ? 'can count' : 'does not count';
  return vnode(
    'div',
    { class: 'above' },
    vnode('p', {}, `Session data may be sensitive. Viewing it ${counts} as an access.`),
    button('Show data', reveal),
  );
}

function details({ metadata }: Known, nowMs: number): Child {
  const { createdAt, lastAccessedAt, expiresAt, ttlMs, lifetimeMs, sizeBytes, accessCount, revision, user } = metadata;
  const rows: readonly (readonly [string, Child])[] = [
    ['User', user === null ? 'none' : userLink(user)],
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
  return vnode('span', {}, `${relative(atMs, nowMs)} `, vnode('span', { class: 'below' }, exactTime(atMs)));
}
