/** Groups the sessions of one user ID by application, because that ID can be a different person in each. */
import { decodeStored } from '../bytes/decode-value.ts';
import { BYTES_SIGN, locate } from './key-ids.ts';
import { loginKeyOf } from './login-records.ts';
import { packageField, prefixOfSession } from './login-signs.ts';

/** The keys in which a user ID is one person. They are in one database, and belong to one tenant and one kind of user. */
export interface Application {
  readonly db: number;
  /** The start that its keys share, such as `shop:` or `shop:@acme:`. Other applications' keys can begin so too. */
  readonly prefix: string;
  /** What precedes `login:` in its records, such as `shop:` and `shop:api:`. */
  readonly guards: readonly string[];
  /** What precedes the random part in the keys of its other sessions, such as `sess:`. */
  readonly sessionPrefixes: readonly string[];
}

/** What has been seen in one database. */
interface Prefixes {
  /** For each guard with a login, the guards that its records name as having the same users. */
  readonly guards: Map<string, Set<string>>;
  /** For each prefix of other sessions, whether a login package keeps its state in one of them. */
  readonly sessions: Map<string, { readonly hasPackage: boolean; readonly keyLength: number }>;
}

/** The start that a key shares with its application's other login records, or with its other sessions. */
export function startOfLogin(key: string): string {
  return loginKeyOf(key)?.recordsPrefix ?? prefixOfSession(key.startsWith(BYTES_SIGN) ? key.slice(1) : key);
}

/** Collects the sessions of one user ID. A session may be added again, with its data. */
export class ApplicationSurvey {
  readonly #databases = new Map<number, Prefixes>();

  add(id: string, data: Uint8Array | null): void {
    const { db, key } = locate(id);
    if (db === null) return;
    const seen: Prefixes = this.#databases.get(db) ?? {
      guards: new Map(),
      sessions: new Map(),
    };
    this.#databases.set(db, seen);
    const record = loginKeyOf(key);
    if (record === undefined) {
      const prefix = startOfLogin(key);
      const hasPackage = seen.sessions.get(prefix)?.hasPackage || packageField.test(textOf(data));
      seen.sessions.set(prefix, { hasPackage, keyLength: key.length });
    } else if (record.kind !== 'impersonation') {
      // A thief could begin an impersonation in another tenant, so those count for no application.
      const alike = seen.guards.get(record.applicationPrefix) ?? new Set();
      for (const guard of guardsIn(data)) alike.add(guard);
      seen.guards.set(record.applicationPrefix, alike);
    }
  }

  /** Without login records, the keys tell everything. */
  get needsData(): boolean {
    return [...this.#databases.values()].some(({ guards }) => guards.size > 0);
  }

  /** Ordered by database and prefix. */
  applications(): Application[] {
    const hasRecords = this.needsData;
    const applications = [...this.#databases].flatMap(([db, { guards, sessions }]) => {
      const groups = groupsOf(guards).map((alike) => ({ guards: alike, sessionPrefixes: [] as string[] }));
      const longestFirst = [...guards.keys()].sort().reverse();
      for (const prefix of [...sessions.keys()].sort()) {
        // A package's session logs nobody in without its record, which already counts for its application.
        if (hasRecords && sessions.get(prefix)?.hasPackage) continue;
        const owner = longestFirst.find((guard) => isWithin(prefix, guard));
        const group = groups.find((each) =>
          owner === undefined
            ? each.sessionPrefixes.some((shorter) => differByChance(shorter, prefix, sessions))
            : each.guards.includes(owner),
        );
        if (group?.sessionPrefixes.push(prefix) === undefined) groups.push({ guards: [], sessionPrefixes: [prefix] });
      }
      return groups.map((group) => ({
        db,
        prefix: sharedStart([...group.guards, ...group.sessionPrefixes]),
        ...group,
      }));
    });
    return applications.sort((left, right) => left.db - right.db || (left.prefix < right.prefix ? -1 : 1));
  }
}

/** Joins two guards if a record of either names the other. */
function groupsOf(guards: Prefixes['guards']): string[][] {
  const groups = new Map([...guards.keys()].map((guard) => [guard, [guard]]));
  for (const [guard, alike] of guards) {
    for (const other of alike) {
      const [own, others] = [groups.get(guard), groups.get(other)];
      if (own === undefined || others === undefined || own === others) continue;
      own.push(...others);
      for (const moved of others) groups.set(moved, own);
    }
  }
  return [...new Set(groups.values())].map((group) => group.sort());
}

/** An application's prefix is its own, except for what follows a tenant's mark. */
function isWithin(sessionPrefix: string, guard: string): boolean {
  return guard !== '' && sessionPrefix.startsWith(guard) && !sessionPrefix.includes('@', guard.length);
}

/** Without a colon, the characters of an ID decide where its prefix seems to end. They do not change the key's length. */
function differByChance(shorter: string, longer: string, sessions: Prefixes['sessions']): boolean {
  if (!longer.startsWith(shorter) || longer.includes(':', shorter.length)) return false;
  return sessions.get(shorter)?.keyLength === sessions.get(longer)?.keyLength;
}

/** It is one of the prefixes, or does not end in a letter or digit. */
function sharedStart(prefixes: readonly string[]): string {
  const [first = '', ...others] = prefixes.toSorted();
  const last = others.at(-1) ?? first;
  if (last.startsWith(first)) return first;
  const characters = [...first];
  while (!last.startsWith(characters.join('')) || /[\p{L}\p{N}]/u.test(characters.at(-1) ?? '')) characters.pop();
  return characters.join('');
}

function guardsIn(data: Uint8Array | null): string[] {
  try {
    const value = data === null ? '{}' : decodeStored(data);
    const { guards = [] } = JSON.parse(value instanceof Uint8Array ? textOf(value) : String(value));
    return guards.filter((guard: unknown) => typeof guard === 'string');
  } catch {
    // An application may store any value under such a key.
    return [];
  }
}

function textOf(data: Uint8Array | null): string {
  return data === null ? '' : new TextDecoder().decode(data);
}
