/** Tells the history and the events why a command removes a session. No reply or state depends on these causes. */
import type { Effects, EndCause, SessionMetadata, TxnOperation } from '@holdfast/protocol';
import type { SessionRecord } from '../types.ts';

/** `renamed`: the session continues under another ID, so it has not ended. */
export type RemovalCause = EndCause | 'renamed';
export type CauseOf = (record: SessionRecord) => RemovalCause;

export const byId: CauseOf = () => 'deleted';

/** An expired session has either gone unused for its TTL, or reached its maximum lifetime. */
export function causeOfExpiry({ createdAt, lifetimeMs, expiresAt }: SessionMetadata): EndCause {
  return lifetimeMs !== null && expiresAt !== null && expiresAt >= createdAt + lifetimeMs ? 'lifetime' : 'expired';
}

/** A deletion by user ends one device if its prefix is a whole ID. */
export function causeOfRevocation(prefix: string, exceptId: string | null): CauseOf {
  if (exceptId !== null) return () => 'revoked-others';
  return ({ id }) => (id === prefix ? 'revoked-one' : 'revoked');
}

/**
 * A transaction that stores a session under a user's limit makes room for it by deleting others that count towards that
 * limit. `SESSION.CREATE` does so to choose the least recently used ones. Undefined for any other transaction.
 */
export function causeInTransaction(operations: readonly TxnOperation[]): CauseOf | undefined {
  const logins = operations.flatMap((each) => (each.type === 'store' && each.userLimit !== null ? each : []));
  if (logins.length === 0) return undefined;
  return ({ id, user }) => {
    const isCounted = logins.some((login) => login.user === user && id.startsWith(login.userLimit?.prefix ?? ''));
    return isCounted && !logins.some((login) => login.id === id) ? 'user-limit' : 'deleted';
  };
}

/** Finds the flushes and renames among the deletions of Redis commands. */
export function causeInEffects({ operations, causes }: Pick<Effects, 'operations' | 'causes'>): CauseOf {
  let byKey: Map<string, string> | undefined;
  let movedUsers: Set<string | null> | undefined;
  return ({ id, user }) => {
    byKey ??= new Map(causes.filter(({ cause }) => cause !== 'dropped').map(({ id, cause }) => [id, cause]));
    const cause = byKey.get(id);
    if (cause !== 'rename_from') return cause === 'flush' ? 'flushed' : 'deleted';
    // A later command of the same script or transaction may have deleted the new key, or replaced its value.
    movedUsers ??= new Set(
      operations.flatMap((effect) => {
        const write = effect.type === 'collection' ? effect.store : effect;
        return write.type === 'store' && byKey?.get(write.id) === 'rename_to' ? [write.user] : [];
      }),
    );
    return movedUsers.has(user) ? 'renamed' : 'deleted';
  };
}
