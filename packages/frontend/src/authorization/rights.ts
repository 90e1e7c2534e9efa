/** Permission checks for roles and scopes. Every refusal names the missing right. */
import { type AccessLevel, describeScope, type Failure, isInScope } from '@holdfast/protocol';
import type { Principal, Role } from '../principal.ts';

const levels: Readonly<Record<AccessLevel, number>> = { monitor: 0, read: 1, write: 2, admin: 3 };
const granted: Readonly<Record<Role, number>> = {
  monitor: levels.monitor,
  // The HTTP routes for a user's devices act on its behalf, and grant the rest.
  helpdesk: levels.monitor,
  read: levels.read,
  app: levels.write,
  admin: levels.admin,
  root: levels.admin,
};

export function hasAccess({ role }: Principal, access: AccessLevel): boolean {
  return granted[role] >= levels[access];
}

export function mayUseKey({ scope }: Principal, id: string): boolean {
  return scope === undefined || isInScope(scope, id);
}

/** @param action the name of an operation or a Redis command */
export function missingAccess({ name, role }: Principal, action: string, access: AccessLevel): Failure {
  return {
    code: 'FORBIDDEN',
    problem: `'${action}' needs ${access} access, but token ${name} has the role ${role}`,
    hint: `use a token with the role ${access === 'write' ? 'app' : access}`,
  };
}

/** The key itself is not named: refusals are logged, and a session id is a credential. */
export function outsideScope(
  { name, scope }: Principal,
  action: string,
  what: 'a key' | 'a channel' | 'a database' | 'keys',
): Failure {
  return {
    code: 'FORBIDDEN',
    problem: `'${action}' needs access to ${what} outside the scope of token ${name} (${scope === undefined ? 'all keys' : describeScope(scope)})`,
    hint: 'stay within that scope, or use a token that has no scope',
  };
}
