import type { Device, Ending } from '../feeds/devices.ts';
import { mayDelete } from '../feeds/rights.ts';
import { count } from '../markup/format.ts';
import { visible } from '../markup/text.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';
import { relativeMoment } from './exact.ts';
import { sessionLink } from './session-link.ts';

const outlines = {
  phone:
    'M8.5 3h7A1.5 1.5 0 0 1 17 4.5v15a1.5 1.5 0 0 1-1.5 1.5h-7A1.5 1.5 0 0 1 7 19.5v-15A1.5 1.5 0 0 1 8.5 3zM11 18h2',
  computer: 'M5 5h14a1 1 0 0 1 1 1v10H4V6a1 1 0 0 1 1-1zM2 19h20',
  unknown: 'M7.5 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM11.5 12H21v3M17.5 12v2.5',
} as const;

const states = {
  pending: {
    one: 'Pending login',
    many: 'pending logins',
    hint: 'A login is pending until it makes another request. Until then, it evicts no device.',
  },
  machine: {
    one: 'Machine login',
    many: 'machine logins',
    hint: 'The application has marked this as a program’s login, outside the limit of devices.',
  },
} as const;

type End = (row: Device, name: string) => unknown;

/** A list of a user's sessions, each with a button that ends it if the token may. */
export function deviceList(all: readonly Device[], nowMs: number, end: End): Child {
  const rows = all.map((row) => rowOf(row, nowMs, end));
  return vnode('ul', { class: 'devices', 'aria-label': 'Devices' }, ...rows);
}

function rowOf(row: Device, nowMs: number, end: End): Child {
  const { id, kind, device: label, db, application, agent, lastAccessedAt, createdAt, expiresAt } = row;
  const name = kind === 'transition' ? 'Logins from before the package' : (label ?? 'Unnamed device');
  const state = describeState(row);
  const fact = (title: string, value: Child): Child => vnode('div', {}, vnode('dt', {}, title), vnode('dd', {}, value));
  const when = (time: string, isFirst = false): Child => relativeMoment(Date.parse(time), nowMs, isFirst);
  return vnode(
    'li',
    { key: id ?? row.name },
    icon(label ?? ''),
    vnode(
      'div',
      { class: 'what' },
      vnode(
        'p',
        {},
        vnode('b', { 'data-hint': agent && visible(agent), tabindex: agent !== null && 0 }, visible(name)),
        kind === 'impersonation' && vnode('span', { class: 'badge caution' }, 'Impersonation'),
        kind === 'token' && vnode('span', { class: 'badge' }, 'API token'),
        row.state !== null &&
          vnode('span', { class: 'badge', 'data-hint': states[row.state].hint, tabindex: 0 }, state),
        (db !== 0 || application !== null) && vnode('span', { class: 'badge quiet' }, placeOf(row)),
      ),
      vnode(
        'p',
        { class: 'origin' },
        ...describeAddresses(row).map((text) => vnode('span', {}, visible(text))),
        id !== undefined && sessionLink(id).shown,
      ),
    ),
    vnode(
      'dl',
      { 'data-arrows': true },
      fact('Last used', when(lastAccessedAt, true)),
      fact('Started', when(createdAt)),
      fact('Expires', expiresAt === null ? 'never' : when(expiresAt)),
    ),
    mayDelete &&
      button('Log out', () => end(row, name), { 'aria-label': `Log out ${visible(name)}${state && ` (${state})`}` }),
  );
}

/** Such as `shop:@acme: in database 5`. Only a login record names its application. */
export function placeOf({ application, db }: Pick<Ending, 'application' | 'db'>): string {
  return application ? `${visible(application)} in database ${db}` : `database ${db}`;
}

/** The newest address comes first. The login's is named separately once others have displaced it. */
export function describeAddresses({ address, addresses }: Device): string[] {
  const [newest = address, ...earlier] = addresses;
  if (newest === null) return [];
  const isDisplaced = address !== null && address !== newest && !earlier.includes(address);
  return [
    newest,
    ...(earlier.length > 0 ? [`also from ${earlier.join(', ')}`] : []),
    ...(isDisplaced ? [`logged in from ${address}`] : []),
  ];
}

/** Such as `12 pending logins`. Empty for a device. */
function describeState({ state, count: length }: Device): string {
  if (state === null) return '';
  return length === 1 ? states[state].one : `${count(length)} ${states[state].many}`;
}

function icon(label: string): Child {
  const isPhone = /phone|iPad|iOS|Android/i.test(label);
  const kind = isPhone ? 'phone' : /Windows|mac|Linux|ChromeOS|laptop/i.test(label) ? 'computer' : 'unknown';
  return vnode('svg', { viewBox: '0 0 24 24', 'aria-hidden': 'true' }, vnode('path', { d: outlines[kind] }));
}
