/** Looks through a sample of the cluster's keys for sessions that neither a policy nor a login package covers. */
import {
  DATABASES_MAX,
  databaseOf,
  decodeStored,
  isRequestError,
  KeyPattern,
  type PolicyKeys,
  prefixOf,
  sessionsPrefixOf,
} from '@holdfast/protocol';
import type { SessionClient } from '../io.ts';
import { SessionGroups, type SessionGroupsVerdict } from './session-groups.ts';
import { type PolicySuggestion, PolicySuggestions } from './suggestions.ts';

const DATABASE_KEYS = 1_000;
const PREFIX_KEYS = 100;
const DURATION_MS_MAX = 2_000;

/** Returns nothing if the token may not list keys, or the cluster is too slow to do so. */
export async function suggestPolicies(
  client: SessionClient,
  policies: readonly PolicyKeys[],
  nowMs: () => number,
): Promise<PolicySuggestion[]> {
  const covered = policies.map(({ pattern, db }) => new KeyPattern(pattern, db));
  const suggestions = new PolicySuggestions();
  const groups = new SessionGroups();
  const uncovered: string[] = [];
  const endMs = nowMs() + DURATION_MS_MAX;
  const list = (prefix: string, limit: number, withData = false) => {
    const query = { type: 'list', filter: { prefix }, limit, cursor: null, withData } as const;
    return client.execute<'list'>(query, { timeoutMs: DURATION_MS_MAX });
  };
  /** @returns whether there are no further keys */
  const sample = async (prefix: string, limit: number): Promise<boolean> => {
    if (nowMs() >= endMs) return true;
    const { items, cursor } = await list(prefix, limit);
    for (const item of items) {
      const { id } = item;
      const db = databaseOf(id);
      groups.add(item);
      if (Number.isNaN(db) || covered.some((keys) => keys.matches(id))) continue;
      uncovered.push(id);
      suggestions.add(db, id.slice(prefixOf(db).length));
    }
    return cursor === null;
  };
  try {
    // Keys are listed in sorted runs, so the first of many are no fair sample. Ask for each framework's prefix too.
    if (!(await sample('', DATABASE_KEYS))) {
      for (let db = 0; db < DATABASES_MAX; db += 1) {
        if (db > 0 && (await sample(prefixOf(db), DATABASE_KEYS))) continue;
        for (const prefix of suggestions.sessionPrefixes) await sample(prefixOf(db) + prefix, PREFIX_KEYS);
      }
    }
    if (suggestions.list().length === 0) return [];
    const found = suggestionsFor(uncovered, await groups.judge(client, DURATION_MS_MAX));
    const express = found.find(({ framework, db }) => framework === 'Express' && db === 0);
    if (express === undefined) return found;
    // Holdfast's own Node.js stores use the same keys, and need no policy. They store objects instead of strings.
    const { items } = await list('sess:', 10, true);
    const isRedis = items.some(({ data }) => data !== null && typeof decodeStored(data) === 'string');
    return found.filter((each) => isRedis || each !== express);
  } catch (error) {
    if (isRequestError(error)) return [];
    throw error;
  }
}

/** Omits the sessions of applications with a login package, except Spring's, which needs a policy too. */
function suggestionsFor(
  ids: readonly string[],
  { hasPackage, withoutPackage }: SessionGroupsVerdict,
): PolicySuggestion[] {
  const suggestions = new PolicySuggestions();
  for (const id of ids) {
    const [db, prefix] = [databaseOf(id), sessionsPrefixOf(id)];
    const key = id.slice(prefixOf(db).length);
    const isProtected = hasPackage && prefix !== undefined && !withoutPackage.includes(prefix);
    if (!isProtected || key.startsWith('spring:session:')) suggestions.add(db, key);
  }
  return suggestions.list();
}
