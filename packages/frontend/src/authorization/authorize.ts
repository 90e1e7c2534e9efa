/** Checks a request against a principal's role and scope, using the operation's declared `access` and `keys`. */
import {
  type AccessLevel,
  type Answers,
  type AnyDefinition,
  type ClusterStatus,
  type EventFilter,
  type Failure,
  isInScope,
  narrowToScope,
  type Operation,
  type Request,
  RequestError,
} from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import { hasAccess, missingAccess, outsideScope } from './rights.ts';

export type ClientDefinition = Exclude<AnyDefinition, { kind: 'system write' }>;

const unconfirmed: Failure = {
  code: 'NO_QUORUM',
  problem: 'this node cannot reach a quorum to verify the token, and allows it only stale reads by ID',
};

export function accessOf({ access }: ClientDefinition, request: Request): AccessLevel {
  return typeof access === 'function' ? access(request) : access;
}

/**
 * Returns the request to execute: the same object, or a copy that is narrowed to the scope.
 * @throws {RequestError} FORBIDDEN; NO_QUORUM if there is no quorum to verify the token, except for stale reads by ID
 */
export function authorize<R extends Request>(principal: Principal, definition: ClientDefinition, request: R): R {
  if (principal.isUnconfirmed && !isStaleReadById(request)) throw new RequestError(unconfirmed);
  const access = accessOf(definition, request);
  if (!hasAccess(principal, access)) throw new RequestError(missingAccess(principal, request.type, access));
  const { scope } = principal;
  if (scope === undefined) return request;
  switch (definition.keys) {
    case 'none':
    // The state machine confines operations on users to the scope: see `scoped-users.ts`.
    case 'user':
      return request;
    case 'named':
      if (definition.idsOf?.(request).every((id) => isInScope(scope, id)) === true) return request;
      throw new RequestError(outsideScope(principal, request.type, 'a key'));
    case 'filter': {
      const filter = 'filter' in request ? narrowToScope<EventFilter>(scope, request.filter) : undefined;
      if (filter === undefined || (filter.id !== undefined && !isInScope(scope, filter.id)))
        throw new RequestError(outsideScope(principal, request.type, 'keys'));
      // The scope's prefix would hide a user's binary keys, which a deletion by user covers.
      const isByUser = (request.type === 'list' || request.type === 'count') && request.filter.user !== undefined;
      const hidesKeys = isByUser && scope.prefix !== '' && filter !== request.filter;
      return { ...request, filter: hidesKeys ? { ...request.filter, scope } : filter };
    }
    case 'token':
      if ('token' in request && (request.token ?? principal.name) === principal.name)
        return { ...request, token: principal.name };
      throw new RequestError(outsideScope(principal, request.type, 'keys'));
    case 'all':
      throw new RequestError(outsideScope(principal, request.type, 'keys'));
  }
}

function isStaleReadById(request: Request): boolean {
  return (request.type === 'get' || request.type === 'meta' || request.type === 'read-members') && request.stale;
}

/** Hides the session counts in `status` from a scoped token, and the beginnings of IDs in the slow log from a helpdesk. */
export function redact({ role, scope }: Principal, operation: Operation, response: object): object {
  if (role === 'helpdesk' && operation === 'slowlog') {
    const { page } = response as Answers['slowlog'];
    return { page: { ...page, entries: page.entries.map((entry) => ({ ...entry, key: null })) } };
  }
  if (scope === undefined || operation !== 'status') return response;
  const status = response as ClusterStatus;
  return { ...status, nodes: status.nodes.map((node) => ({ ...node, sessions: null })) };
}
