/**
 * Authorizes Redis commands by what their definitions declare, before they run or are queued. Scripts pass the same checks
 * for every command that they call.
 */
import { hasAccess, mayUseKey, missingAccess, outsideScope, type Principal, type Requester } from '@holdfast/frontend';
import type { AccessLevel, Failure } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';

/** @throws {ReplyError} NOPERM */
export function requireAccess(requester: Requester, command: string, access: AccessLevel): void {
  const { principal } = requester;
  if (!hasAccess(principal, access)) throw refuse(requester, missingAccess(principal, command, access));
}

/** @throws {ReplyError} NOPERM */
export function requireKeys(requester: Requester, command: string, ids: readonly string[]): void {
  const { principal } = requester;
  if (principal.scope === undefined || ids.every((id) => mayUseKey(principal, id))) return;
  throw refuse(requester, outsideScope(principal, command, 'a key'));
}

/** @throws {ReplyError} NOPERM */
export function requireDatabase(requester: Requester, command: string, database: number): void {
  const { principal } = requester;
  if (principal.scope === undefined || principal.scope.db === database) return;
  throw refuse(requester, outsideScope(principal, command, 'a database'));
}

/** @throws {ReplyError} NOPERM */
export function requireChannel(requester: Requester, command: string, channel: Buffer): void {
  const { principal } = requester;
  if (!mayUseChannel(principal, channel)) throw refuse(requester, outsideScope(principal, command, 'a channel'));
}

/**
 * A scoped token's channels must start with its prefix. Keyspace channels are refused, to prevent forged events.
 * Subscriptions to them are authorized separately.
 */
export function mayUseChannel({ scope }: Pick<Principal, 'scope'>, channel: Buffer): boolean {
  if (scope === undefined) return true;
  const name = channel.toString('latin1');
  return name.startsWith(Buffer.from(scope.prefix).toString('latin1')) && !name.startsWith('__key');
}

/** Whether a caller may see another connection and its subscriptions. */
export function maySeeClient({ scope }: Principal, other: Pick<Principal, 'scope'> | undefined): boolean {
  return scope === undefined || (other?.scope?.db === scope.db && other.scope.prefix.startsWith(scope.prefix));
}

/** Logs an administrative action before it begins, as it may take effect in part. */
export function audit({ service, principal }: Requester, action: string, details?: string): void {
  service.audit.action(principal, action, 'accepted', details);
}

function refuse({ service, principal }: Requester, failure: Failure): ReplyError {
  return new ReplyError(`NOPERM ${service.refuse(principal, failure).message}`);
}
