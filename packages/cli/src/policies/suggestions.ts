/** Recognizes the session keys of web frameworks, and suggests their policies. */
import { KeyPattern } from '@holdfast/protocol';
import { shellWord } from '../command-name.ts';

interface Framework {
  readonly name: string;
  /** The page in the manual's `frameworks` directory. */
  readonly page: string;
  /** Matches a whole key. */
  readonly key: RegExp;
  /** Null if no pattern separates these keys from locks. A function derives the pattern from a key. */
  readonly pattern: string | null | ((key: string) => string);
  /** The application must change too, or the policy harms it or is not enough. */
  readonly needsChanges?: true;
}

/** The first that matches a key applies. */
const frameworks: readonly Framework[] = [
  { name: 'Express', page: 'express', key: /^sess:[\w-]{32}$/, pattern: 'sess:*' },
  {
    name: 'Django',
    page: 'django',
    key: /^:1:django\.contrib\.sessions\.cache[a-z\d]{32}$/,
    pattern: ':1:django.contrib.sessions.cache*',
  },
  { name: 'Rails', page: 'rails', key: /^session:2::[\da-f]{64}$/, pattern: 'session:2::*' },
  { name: 'Rails', page: 'rails', key: /^_session_id:2::[\da-f]{64}$/, pattern: '_session_id:*' },
  { name: 'Flask', page: 'flask', key: /^session:[\w-]{43}$/, pattern: 'session:*', needsChanges: true },
  { name: 'Rack', page: 'rack', key: /^2::[\da-f]{64}$/, pattern: '2::*' },
  { name: 'Symfony', page: 'symfony', key: /^sf_s[\da-v]{26,32}$/, pattern: 'sf_s*' },
  {
    name: 'PHP',
    page: 'php',
    key: /^PHPREDIS_SESSION:[\da-v]{26,32}$/,
    pattern: 'PHPREDIS_SESSION:*[^_]????',
    needsChanges: true,
  },
  { name: 'PHP', page: 'php', key: /^predis_session:[\da-v]{26,32}$/, pattern: 'predis_session:*', needsChanges: true },
  {
    name: 'Laravel',
    page: 'laravel',
    key: /^laravel_database_sessions::?[a-zA-Z\d]{40}$/,
    pattern: 'laravel_database_sessions:*',
    needsChanges: true,
  },
  // Rate limiters use the same prefix and a SHA-1, which has no capitals.
  {
    name: 'Laravel',
    page: 'laravel',
    key: /^[\w-]{1,64}[_-]database[_-][\w-]{1,64}cache[_-]?:?(?![\da-f]{40})[a-zA-Z\d]{40}$/,
    pattern: null,
  },
  {
    name: 'MediaWiki',
    page: 'mediawiki',
    key: /^[\w-]{1,64}:MWSession:[\da-v]{32}$/,
    pattern: (key) => `${key.slice(0, -32)}*`,
  },
  {
    name: 'Spring Session',
    page: 'spring',
    key: /^spring:session:sessions:[\da-f]{8}-[\da-f-]{27}$/,
    pattern: 'spring:session:sessions:????????-*',
  },
  { name: 'SCS', page: 'scs', key: /^scs:session:[\w-]{43}$/, pattern: 'scs:session:*' },
  {
    name: 'oauth2-proxy',
    page: 'oauth2-proxy',
    key: /^_oauth2_proxy-[\da-f]{32}$/,
    pattern: '_oauth2_proxy-*[0-9a-f]',
  },
];

const fixedPatterns = frameworks.flatMap(({ pattern }) =>
  typeof pattern === 'string' ? [{ pattern, keys: new KeyPattern(pattern, 0) }] : [],
);
const SUGGESTIONS_MAX = 32;

/** The beginnings of the recognized keys, as far as they do not depend on the application's name. */
export const sessionPrefixes: readonly string[] = fixedPatterns.map(({ keys }) => keys.prefix);

export interface PolicySuggestion {
  readonly framework: string;
  readonly db: number;
  readonly page: string;
  readonly text: string;
  /** Null if the pattern would also match keys that are not sessions. */
  readonly command: string | null;
}

export class PolicySuggestions {
  readonly #found = new Map<string, { framework: Framework; db: number; pattern: string | null }>();
  /** The databases and patterns that match a key which is not a recognized session. */
  readonly #shared = new Set<string>();

  add(db: number, key: string): void {
    const framework = frameworks.find((each) => each.key.test(key));
    if (framework === undefined) {
      for (const { pattern, keys } of fixedPatterns) if (keys.matches(key)) this.#shared.add(`${db} ${pattern}`);
    } else if (this.#found.size < SUGGESTIONS_MAX) {
      const pattern = typeof framework.pattern === 'function' ? framework.pattern(key) : framework.pattern;
      this.#found.set(`${db} ${pattern}`, { framework, db, pattern });
    }
  }

  list(): PolicySuggestion[] {
    const found = [...this.#found].sort(([left], [right]) => (left < right ? -1 : 1));
    return found.map(([name, { framework, db, pattern }]) => {
      const page = `docs/using/frameworks/${framework.page}.md#make-logouts-final`;
      const problem = `Keys in database ${db} look like ${framework.name} sessions. Without a policy, a request that is still running can undo a logout.`;
      const about = { framework: framework.name, db, page };
      if (pattern === null || this.#shared.has(name))
        return { ...about, text: `${problem} They need a prefix that no other key has: see ${page}`, command: null };
      const step = framework.needsChanges ? `First change the application as ${page} shows` : `Read ${page}`;
      const command = `holdfast policy set ${shellWord(pattern)}${db === 0 ? '' : ` --db ${db}`}`;
      return { ...about, text: `${problem} ${step}, then run:`, command };
    });
  }
}

export function suggestionLines(suggestions: readonly PolicySuggestion[]): string[] {
  return suggestions.flatMap(({ text, command }) => ['', `TIP  ${text}`, ...(command ? [`       ${command}`] : [])]);
}
