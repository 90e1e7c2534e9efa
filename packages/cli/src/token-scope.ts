/** What a command can find out about the scope of its own token. */
import { isRequestError, locate } from '@holdfast/protocol';
import type { SessionClient } from './io.ts';

/** A node hides the session counts from a token with a scope. Any other test would leave a refusal in the audit log. */
export async function hasScope(client: SessionClient, options: { readonly timeoutMs?: number } = {}): Promise<boolean> {
  const { nodes } = await client.execute<'status'>({ type: 'status' }, options);
  return nodes.every(({ sessions }) => sessions === null);
}

/** The scope that a refusal names, such as `prefix "shop:" in database 5`. */
export function scopeNamedIn(error: unknown): string | undefined {
  return isRequestError(error) ? /outside the scope of the token: (.*)$/s.exec(error.message)?.[1] : undefined;
}

/** Undefined if the token has no scope. */
export async function scopedDatabaseOf(client: SessionClient): Promise<number | undefined> {
  if (!(await hasScope(client))) return undefined;
  // A list shows only keys within the scope, and a scope lies in one database.
  const { items } = await client.execute<'list'>({ type: 'list', filter: {}, limit: 1, cursor: null });
  if (items[0] !== undefined) return locate(items[0].id).db ?? undefined;
  // Only a refusal names a scope that has no keys.
  const probe = client.execute<'history'>({ type: 'history', filter: { user: '-', db: 0 }, limit: 1, cursor: null });
  return probe.then(
    () => 0,
    (error: unknown) => {
      const db = /\d+$/.exec(scopeNamedIn(error) ?? '')?.[0];
      if (db === undefined) throw error;
      return Number(db);
    },
  );
}
