/**
 * Keeps policies off the keys in which a store lists a user's sessions. The store deletes such a key with the user's last
 * session, and a policy would drop it at her next login. The store could then no longer end her sessions.
 */
import { KeyPattern, type PolicyKeys } from '@holdfast/protocol';
import { usageError } from '../parse.ts';

const stores = [
  {
    name: 'Better Auth',
    defaultPrefix: 'auth:',
    index: 'active-sessions-',
    remedy: "set no policy, because Holdfast's storage for Better Auth makes logouts final",
  },
  {
    name: 'Spring Session',
    defaultPrefix: 'spring:session:',
    index: 'index:org.springframework.session.',
    remedy: 'use the pattern of docs/using/frameworks/spring.md',
  },
] as const;

export function storeOfIndex(key: string): string | undefined {
  return stores.find(({ index }) => key.includes(index))?.name;
}

/**
 * Before any key matches, only a store's default prefix can tell.
 * @param found what a sample of the matching keys has shown
 * @throws {RequestError} VALIDATION
 */
export function refuseIndexes(
  { pattern }: PolicyKeys,
  found: { readonly matches: number; readonly indexOf: string | null },
): void {
  const keys = new KeyPattern(pattern, 0);
  const store = stores.find(({ name, defaultPrefix, index }) =>
    found.matches > 0
      ? name === found.indexOf
      : keys.prefix === defaultPrefix && keys.matches(`${defaultPrefix + index}1`),
  );
  if (store === undefined) return;
  const otherwise = found.matches > 0 ? '' : `. Without ${store.name}, store one session first, or narrow the pattern`;
  throw usageError(
    `the pattern covers the index of ${store.name}, which could then no longer end a user's sessions: no policy was set`,
    store.remedy + otherwise,
  );
}
