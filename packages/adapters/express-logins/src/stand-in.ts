import type { Send } from './connection.ts';

interface Entry {
  readonly user: string;
  readonly value: string;
  readonly createdMs: number;
  readonly endsMs: number;
  usedMs: number;
}

/** Runs the commands of `Records` in this process. It admits every login that it has not ended itself. */
export function standIn(): Send {
  /** In the order of their last use. */
  const entries = new Map<string, Entry>();
  const ended = new Set<string>();
  const keysOf = (user: string, prefix: string): string[] =>
    [...entries].filter(([key, entry]) => entry.user === user && key.startsWith(prefix)).map(([key]) => key);
  const end = (key: string): number => Number(ended.add(key) && entries.delete(key));
  const entryOf = (user: string, value = '{}', lifetimeMs = Infinity): Entry => {
    const nowMs = Date.now();
    return { user, value, createdMs: nowMs, endsMs: nowMs + lifetimeMs, usedMs: nowMs };
  };
  const check = (key: string, user: string): number => {
    if (/login:t[0-9a-f]{31}$/.test(key)) return 1;
    const entry = entries.get(key) ?? entryOf(user);
    if (entry.endsMs <= Date.now()) end(key);
    if (ended.has(key) || entry.user !== user) return 0;
    entry.usedMs = Date.now();
    entries.delete(key);
    entries.set(key, entry);
    return 1;
  };

  return async (command, first = '', second = '', ...rest) => {
    const option = (name: string): string | undefined => rest.find((_, at) => at % 2 === 0 && rest[at - 1] === name);
    switch (command) {
      case 'SESSION.CREATE': {
        entries.set(first, entryOf(second, rest[0], Number(option('LIFETIME') ?? Infinity)));
        const prefix = option('PREFIX');
        if (prefix !== undefined)
          keysOf(second, prefix)
            .slice(0, -Number(option('LIMIT')))
            .forEach(end);
        return 'OK';
      }
      case 'SESSION.CHECK':
        return check(first, second);
      case 'SESSION.RENAME': {
        const [user = ''] = rest;
        if (check(first, user) === 0) return 0;
        entries.set(second, entries.get(first) ?? entryOf(user));
        end(first);
        return 1;
      }
      case 'SESSION.LIST':
        return keysOf(first, rest[0] ?? '')
          .map((key) => ({ key, ...(entries.get(key) as Entry) }))
          .sort((left, right) => left.createdMs - right.createdMs)
          .map(({ key, createdMs, usedMs, value }) => [key, createdMs, usedMs, value, null]);
      case 'SESSION.DELUSER':
        return keysOf(first, rest[0] ?? '')
          .filter((key) => key !== option('EXCEPT'))
          .map(end).length;
      case 'DEL':
        return end(first);
      default:
        // The transition's marker, which the stand-in does not need.
        return null;
    }
  };
}
