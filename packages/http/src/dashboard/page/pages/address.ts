/** Where in the page one is: the part of its address behind `#`, which no server and no log of a proxy is told. */
export interface Address {
  /** Such as `sessions`; empty for the overview. */
  readonly name: string;
  /** The session that is looked at. */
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

/** The pages that show what meets conditions. */
export type ConditionedPage = 'sessions' | 'events' | 'slowlog';

export function conditionsAddress(page: ConditionedPage, conditions: Readonly<Record<string, string>>): string {
  return `#/${page}?${new URLSearchParams(conditions)}`;
}

export function listAddress(conditions: Readonly<Record<string, string>>): string {
  return conditionsAddress('sessions', conditions);
}

/** Somebody may have typed it. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
