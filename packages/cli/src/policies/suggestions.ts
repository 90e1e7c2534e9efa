/** Recognizes the session keys of web frameworks, and suggests their policies. */
import { policySetCommand } from '@holdfast/monitoring';
import { KeyPattern } from '@holdfast/protocol';

interface Framework {
  readonly name: string;
  /** The page in the manual's `frameworks` directory. */
  readonly page: string;
  /** Matches a whole key. */
  readonly key: RegExp;
  /** Null if no pattern separates these keys from locks. An expression finds a prefix that depends on the application. */
  readonly pattern: string | null | RegExp;
  /** Another framework, without a page of its own, whose keys look the same. */
  readonly lookalike?: string;
  /** The application must change too, or the policy harms it or is not enough. */
  readonly needsChanges?: true;
}

/** Laravel begins every key with the application's name and `_database_`, or in newer projects `-database-`. */
const laravelPrefix = /^[\w-]{0,64}[_-]database[_-]/;

/**
 * The first that matches a key applies. oauth2-proxy is left out, because it reuses the key of a session that it has
 * deleted if the web server drops its Set-Cookie header, so a policy would lock its users out.
 */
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
  {
    name: 'Flask',
    page: 'flask',
    key: /^session:[\w-]{43}$/,
    pattern: 'session:*',
    needsChanges: true,
    lookalike: 'Fiber',
  },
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
    key: new RegExp(`${laravelPrefix.source}sessions::?[a-zA-Z\\d]{40}$`),
    pattern: new RegExp(`${laravelPrefix.source}sessions:`),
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
    pattern: /^[\w-]{1,64}:MWSession:/,
  },
  {
    name: 'Spring Session',
    page: 'spring',
    key: /^spring:session:sessions:[\da-f]{8}-[\da-f-]{27}$/,
    pattern: 'spring:session:sessions:????????-*',
  },
  { name: 'SCS', page: 'scs', key: /^scs:session:[\w-]{43}$/, pattern: 'scs:session:*' },
];

const fixedPatterns = frameworks.flatMap(({ pattern }) =>
  typeof pattern === 'string' ? [{ pattern, keys: new KeyPattern(pattern, 0) }] : [],
);
const derivedPatterns = frameworks.flatMap(({ pattern }) => (pattern instanceof RegExp ? [pattern] : []));
const SUGGESTIONS_MAX = 32;
const SHARED_PATTERNS_MAX = 1_024;

function derivePattern(prefix: RegExp, key: string): string | null {
  const found = prefix.exec(key);
  return found && `${found[0]}*`;
}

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
  readonly #laravelPrefixes = new Set(['laravel_database_', 'laravel-database-']);

  /** The beginnings of sessions' keys: the frameworks' defaults, and those that the added keys point to. */
  get sessionPrefixes(): string[] {
    const laravel = [...this.#laravelPrefixes].map((prefix) => `${prefix}sessions:`);
    return [...fixedPatterns.map(({ keys }) => keys.prefix), ...laravel];
  }

  add(db: number, key: string): void {
    const [prefix] = laravelPrefix.exec(key) ?? [];
    if (prefix !== undefined && this.#laravelPrefixes.size < SUGGESTIONS_MAX) this.#laravelPrefixes.add(prefix);
    const framework = frameworks.find((each) => each.key.test(key));
    if (framework === undefined) {
      for (const { pattern, keys } of fixedPatterns) if (keys.matches(key)) this.#shared.add(`${db} ${pattern}`);
      for (const pattern of derivedPatterns.map((each) => derivePattern(each, key)))
        if (pattern !== null && this.#shared.size < SHARED_PATTERNS_MAX) this.#shared.add(`${db} ${pattern}`);
    } else if (this.#found.size < SUGGESTIONS_MAX) {
      const pattern = framework.pattern instanceof RegExp ? derivePattern(framework.pattern, key) : framework.pattern;
      this.#found.set(`${db} ${pattern}`, { framework, db, pattern });
    }
  }

  list(): PolicySuggestion[] {
    const found = [...this.#found].sort(([left], [right]) => (left < right ? -1 : 1));
    return found.map(([id, { framework, db, pattern }]) => {
      const { name, lookalike, needsChanges } = framework;
      const page = `docs/using/frameworks/${framework.page}.md#make-logouts-final`;
      const names = lookalike === undefined ? name : `${name} or ${lookalike}`;
      const problem = `Keys in database ${db} look like ${names} sessions. Without a policy, a request that is still running can undo a logout.`;
      const about = { framework: names, db, page };
      if (pattern === null || this.#shared.has(id))
        return { ...about, text: `${problem} They need a prefix that no other key has: see ${page}`, command: null };
      const step = needsChanges ? `First change the application as ${page} shows` : `Read ${page}`;
      const other = lookalike === undefined ? '' : ` (for ${lookalike}, docs/using/frameworks/other.md)`;
      return { ...about, text: `${problem} ${step}${other}, then run:`, command: policySetCommand({ pattern, db }) };
    });
  }
}

export function suggestionLines(suggestions: readonly PolicySuggestion[]): string[] {
  return suggestions.flatMap(({ text, command }) => ['', `TIP  ${text}`, ...(command ? [`       ${command}`] : [])]);
}
