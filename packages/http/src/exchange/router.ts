import { invalid } from '@holdfast/protocol';
import type { Method, Route } from './route.ts';

interface Found {
  readonly route: Route;
  readonly parts: Readonly<Record<string, string>>;
}

/** Finds the route of a request by linear search, since there are few routes. */
export class Router {
  readonly #routes: readonly { readonly route: Route; readonly pattern: readonly string[] }[];

  constructor(routes: readonly Route[]) {
    this.#routes = routes.map((route) => ({ route, pattern: route.path.split('/') }));
  }

  /** Returns the matching route, or else the methods that the path allows (none for an unknown path). */
  find(method: Method, path: string): Found | readonly Method[] {
    const words = path.split('/');
    const methods: Method[] = [];
    for (const { route, pattern } of this.#routes) {
      const parts = match(pattern, words);
      if (parts === undefined) continue;
      if (route.method === method) return { route, parts };
      methods.push(route.method);
    }
    return methods;
  }
}

/** @throws {RequestError} VALIDATION for a path parameter that is not percent-encoded UTF-8 */
function match(pattern: readonly string[], words: readonly string[]): Record<string, string> | undefined {
  if (pattern.length !== words.length) return undefined;
  const parts: Record<string, string> = {};
  for (const [i, expected] of pattern.entries()) {
    const word = words[i] ?? '';
    if (!expected.startsWith('{')) {
      if (expected !== word) return undefined;
    } else {
      if (word === '') return undefined;
      parts[expected.slice(1, -1)] = decode(word);
    }
  }
  return parts;
}

function decode(word: string): string {
  try {
    return decodeURIComponent(word);
  } catch {
    throw invalid(`"${word}" in the path is not percent-encoded UTF-8`, 'encode it, as encodeURIComponent does');
  }
}
