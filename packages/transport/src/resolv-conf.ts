/** Reads the resolver's configuration, as resolv.conf(5) specifies it. */
import { isIP } from 'node:net';

export interface SearchPlan {
  /** The full names to query, in order. */
  readonly candidates: readonly string[];
  readonly servers: readonly string[];
  /** How long one server may take for one query. */
  readonly timeoutMs: number;
  /** How many times the list of servers is tried. */
  readonly attempts: number;
}

export function searchPlan(
  name: string,
  config: string,
  env: Readonly<Record<string, string | undefined>>,
  hostname: string,
): SearchPlan {
  const valuesOf = (keyword: RegExp): string[] => [...config.matchAll(keyword)].map(([, value = '']) => value);
  const options = [...valuesOf(/^options[ \t]+(.*)/gm), env.RES_OPTIONS ?? ''].join(' ');
  const option = (key: string, fallback: number): number =>
    Number([...options.matchAll(new RegExp(`\\b${key}:(\\d+)`, 'g'))].at(-1)?.[1] ?? fallback);
  const ownDomain = hostname.split('.').slice(1).join('.');
  const domains = wordsOf(env.LOCALDOMAIN ?? valuesOf(/^(?:search|domain)[ \t]+([^#;\n]*)/gm).at(-1) ?? ownDomain);
  const searched = name.endsWith('.') ? [] : domains.map((domain) => (domain === '.' ? name : `${name}.${domain}`));
  const candidates = name.split('.').length > option('ndots', 1) ? [name, ...searched] : [...searched, name];
  const servers = valuesOf(/^[ \t]*nameserver[ \t]+([^\s#;]+)/gm).filter((server) => isIP(server) !== 0);
  return {
    candidates: [...new Set(candidates)],
    servers: servers.length > 0 ? servers : ['127.0.0.1'],
    // The DNS client of Node.js waits five seconds at most.
    timeoutMs: 1_000 * Math.min(Math.max(option('timeout', 5), 1), 5),
    attempts: Math.min(Math.max(option('attempts', 2), 1), 5),
  };
}

export function wordsOf(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== '');
}
