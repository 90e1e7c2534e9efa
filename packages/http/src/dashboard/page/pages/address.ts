/** The current route. It is kept in the URL fragment, which never reaches a server or a proxy's log. */
export interface Address {
  /** The page's name, such as `sessions`; empty for the overview. */
  readonly name: string;
  /** The ID of the session being viewed. */
  readonly id: string | undefined;
  readonly query: URLSearchParams;
}

export function readAddress(hash: string): Address {
  const [path = '', query] = hash.replace(/^#?\/?/, '').split('?', 2);
  const [name = '', id] = path.split('/', 2);
  return { name, id: id === undefined || id === '' ? undefined : decode(id), query: new URLSearchParams(query) };
}

export function sessionAddress(id: string): string {
  return `#/sessions/${encodeURIComponent(id)}`;
}

/** The pages that take search filters. */
export type ConditionedPage = 'sessions' | 'events' | 'slowlog';

export function conditionsAddress(page: ConditionedPage, conditions: Readonly<Record<string, string>>): string {
  return `#/${page}?${new URLSearchParams(conditions)}`;
}

export function listAddress(conditions: Readonly<Record<string, string>>): string {
  return conditionsAddress('sessions', conditions);
}

/** Tolerates invalid percent-encoding, because the URL may have been typed by hand. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
