/**
 * The deletions that the audit log records: those by user, and all those of an operator's tool. An application's deletion
 * by ID is an ordinary logout. No record holds an ID or a prefix, because a prefix can be a whole ID.
 */
import { type Answers, databaseOf, isFenceDeletion, type ListFilter, prefixOf, type Request } from '@holdfast/protocol';
import type { Principal } from '../principal.ts';

export interface AuditedDeletion {
  readonly action: 'delete-by-user' | 'delete-matching' | 'delete';
  readonly user?: string;
  /** Undefined if it covers all databases, or is not by user. */
  readonly db?: number;
}

export function auditedDeletionOf({ tool }: Principal, request: Request): AuditedDeletion | undefined {
  switch (request.type) {
    case 'delete-by-user':
      return isFenceDeletion(request) ? undefined : deletionByUser(request.user);
    case 'revoke-sessions':
      return deletionByUser(request.user, request.prefix);
    case 'revoke-keys':
      return { action: 'delete-by-user', user: request.user, db: request.db };
    case 'delete-unchanged':
      return tool === undefined ? undefined : { action: 'delete-matching' };
    case 'delete':
    case 'take':
      return tool === undefined ? undefined : { action: 'delete' };
    case 'txn':
      return tool !== undefined && [...request.thenDo, ...request.elseDo].some(({ type }) => type === 'delete')
        ? { action: 'delete' }
        : undefined;
    default:
      return undefined;
  }
}

function deletionByUser(user: string, prefix = ''): AuditedDeletion {
  const db = databaseOf(prefix);
  return { action: 'delete-by-user', user, ...(prefix !== '' && db >= 0 && { db }) };
}

/** The conditions of a filter as they are logged: times by the wall clock, and of a prefix only its database and length. */
export function conditionsOf({ user, prefix = '', tag, ...numbers }: ListFilter, wallOffsetMs: number): object {
  const db = prefix !== '' && databaseOf(prefix) >= 0 ? databaseOf(prefix) : undefined;
  const prefixLength = prefix.length - prefixOf(db ?? 0).length || undefined;
  const shown = Object.entries(numbers).map(([name, value]) => {
    // `toJSON` returns null for a time beyond the range of dates.
    const time = /(Before|After)$/.test(name) ? new Date(value + wallOffsetMs).toJSON() : null;
    return [name, time ?? value];
  });
  return { user, db, prefixLength, tag, ...Object.fromEntries(shown) };
}

/** Reads the response to an audited deletion. Only that of `take` has no count. */
export function countsIn(response: object): Answers['delete'] {
  if (!('results' in response)) return { deleted: 1, left: 0, ...response };
  const { results } = response as Answers['txn'];
  const deleted = results.reduce((sum, each) => sum + (each.operation === 'delete' ? each.answer.deleted : 0), 0);
  return { deleted, left: 0 };
}
