import { isUnusedTransition, UserTally } from '@holdfast/protocol/login-signs';
import type { SessionItem, SessionPage } from '../feeds/sessions.ts';
import { count, many, relative } from '../markup/format.ts';
import { visible } from '../markup/text.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { type Conditions, link, searchTarget } from '../pages/address.ts';
import { avatar } from './avatar.ts';
import { panel } from './panel.ts';

const SHOWN_MAX = 8;

/** The users of the sessions that have been read so far. */
export class ActiveUsers {
  readonly #tally = new UserTally();
  readonly #lastUsedMs = new Map<string, number>();
  #examined = 0;
  #latest: string | undefined;
  #recent: readonly string[] = [];

  /** @param page the sessions that were used in the last five minutes */
  setLatest({ items, cursor }: SessionPage): void {
    const latest = new ActiveUsers();
    latest.add(items);
    const { size } = latest.#tally.sessionsByUser;
    this.#latest = `${cursor === null ? '' : 'At least '}${count(size)} active in the last five minutes`;
  }

  add(items: readonly SessionItem[]): void {
    const candidates = new Set(this.#recent);
    const lastUsedMs = (user: string): number => this.#lastUsedMs.get(user) ?? 0;
    for (const item of items) {
      const user = loggedInUserOf(item);
      if (user === null) continue;
      this.#tally.add(item.id, user);
      this.#lastUsedMs.set(user, Math.max(lastUsedMs(user), Date.parse(item.metadata.lastAccessedAt)));
      candidates.add(user);
    }
    this.#examined += items.length;
    this.#recent = [...candidates]
      .filter((user) => this.#tally.sessionsByUser.has(user))
      .sort((left, right) => lastUsedMs(right) - lastUsedMs(left))
      .slice(0, SHOWN_MAX);
  }

  /**
   * @param within the database and prefix to which a user's page is limited
   * @param countAll a button that reads the remaining sessions; false if none remain
   */
  draw(within: Conditions, nowMs: number, countAll: Child): Child {
    const { sessionsByUser } = this.#tally;
    const { size } = sessionsByUser;
    const among = countAll === false ? 'logged in' : `in the first ${many(this.#examined, 'session')}`;
    const cards = this.#recent.map((user) => {
      const [sessions, lastUsedMs] = [sessionsByUser.get(user) ?? 0, this.#lastUsedMs.get(user) ?? 0];
      const facts = vnode('span', { class: 'below' }, `${many(sessions, 'session')} · ${relative(lastUsedMs, nowMs)}`);
      const text = vnode('span', {}, vnode('b', {}, visible(user)), facts);
      return vnode('li', { key: user }, link(searchTarget('sessions', { user, ...within }), {}, avatar(user), text));
    });
    const total = [vnode('strong', {}, count(size)), vnode('span', {}, ` ${size === 1 ? 'user' : 'users'} ${among}`)];
    return panel(
      'Users',
      vnode('div', { class: 'above' }, vnode('p', { class: 'big', role: 'status' }, ...total), countAll),
      this.#latest !== undefined && vnode('p', { class: 'below' }, this.#latest),
      cards.length > 0 && vnode('ul', { class: 'people', 'aria-label': 'Recently active users' }, ...cards),
    );
  }
}

function loggedInUserOf({ id, metadata: { user, createdAt, lastAccessedAt } }: SessionItem): string | null {
  return isUnusedTransition(id, Date.parse(createdAt), Date.parse(lastAccessedAt)) ? null : user;
}
