/**
 * The current route. It is kept in the URL fragment, which never reaches a server or a proxy's log. A session's ID is a
 * credential, and a prefix can be a whole ID, so those two are kept in the history entry's state instead, where no
 * screenshot, bookmark or copied link has them.
 */
import { type Child, type VNode, vnode } from '../markup/vnode.ts';

export interface Address {
  /** The page's name, such as `sessions`; empty for the overview. */
  readonly name: string;
  /** The ID of the session being viewed. */
  readonly id: string | undefined;
  readonly query: URLSearchParams;
  /** The link was opened without the ID or prefix that it stands for, as in another tab. */
  readonly isIncomplete: boolean;
}

interface Secrets {
  readonly id?: string;
  readonly prefix?: string;
}

interface Target {
  readonly hash: string;
  readonly secrets: Secrets;
}

/** The pages that take search filters. */
export type ConditionedPage = 'sessions' | 'events' | 'slowlog';
export type Conditions = Readonly<Record<string, string>>;

const SESSION_HASH = '#/sessions/';
const HAS_PREFIX = 'hasPrefix';

/** Also removes an ID or a prefix from an address that was typed. */
export function readAddress(): Address {
  const [path = '', search] = location.hash.replace(/^#?\/?/, '').split('?', 2);
  const [name = '', rest] = path.split('/', 2);
  const inPath = name === 'sessions' ? rest : undefined;
  const query = new URLSearchParams(search);
  if (inPath || query.has('prefix')) {
    const { hash, secrets } = inPath ? sessionTarget(decode(inPath)) : searchTarget(name, Object.fromEntries(query));
    history.replaceState(secrets, '', hash);
    return readAddress();
  }
  const { id, prefix }: Secrets = history.state ?? {};
  const isIncomplete = (inPath === '' && id === undefined) || (query.has(HAS_PREFIX) && prefix === undefined);
  query.delete(HAS_PREFIX);
  if (prefix !== undefined) query.set('prefix', prefix);
  return { name, id, query, isIncomplete };
}

export function sessionTarget(id: string): Target {
  return { hash: SESSION_HASH, secrets: { id } };
}

export function searchTarget(page: string, { prefix, ...others }: Conditions): Target {
  const query = new URLSearchParams({ ...others, ...(prefix && { [HAS_PREFIX]: 'true' }) });
  return { hash: query.size === 0 ? `#/${page}` : `#/${page}?${query}`, secrets: prefix ? { prefix } : {} };
}

/** Going to the current address reloads its page. */
export function go({ hash, secrets }: Target): void {
  const isCurrent = location.hash === hash && JSON.stringify(history.state ?? {}) === JSON.stringify(secrets);
  history[isCurrent ? 'replaceState' : 'pushState'](secrets, '', hash);
  dispatchEvent(new Event('popstate'));
}

export function link(target: Target, attributes: VNode['attributes'], ...children: readonly Child[]): VNode {
  const onclick = (event: MouseEvent) => {
    const opensElsewhere = event.ctrlKey || event.metaKey || event.shiftKey;
    if (opensElsewhere && Object.keys(target.secrets).length === 0) return;
    event.preventDefault();
    go(target);
  };
  return vnode('a', { ...attributes, href: target.hash, onclick }, ...children);
}

/** Tolerates invalid percent-encoding, because the URL may have been typed by hand. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
