/**
 * A helpdesk's token has only the rights of a monitor. The routes for devices list and delete sessions on its behalf,
 * and must return nothing from which it could learn a session's ID.
 */
import { Requester } from '@holdfast/frontend';
import { type Failure, failureOf, RequestError, unfinished } from '@holdfast/protocol';
import { SeveralApplications } from './several-applications.ts';

/** The name under which the audit log records a caller that has announced no tool. */
const TOOL = 'devices';

/** The parameters that would reveal an ID one character at a time, or confirm a guess. */
interface IdParameters {
  readonly prefix?: string | undefined;
  readonly sessionId?: string | undefined;
}

/**
 * Runs `act` with the rights that the routes for devices need. The token's name and scope stay, and every deletion is audited.
 * @throws {RequestError} FORBIDDEN, or what `act` threw
 */
export async function actFor<T>(
  caller: Requester,
  action: string,
  { prefix, sessionId }: IdParameters,
  act: (requester: Requester) => Promise<T>,
): Promise<T> {
  const { service, principal, sender } = caller;
  const audited = { ...principal, tool: principal.tool ?? TOOL };
  if (principal.role !== 'helpdesk') {
    caller.require('read', action);
    return act(principal.tool === undefined ? new Requester(service, audited, undefined, sender) : caller);
  }
  if (prefix !== undefined || sessionId !== undefined) {
    throw service.refuse(principal, {
      code: 'FORBIDDEN',
      problem: `'${action}' by prefix or ID needs read access, but token ${principal.name} has the role helpdesk`,
      hint: 'narrow the request with db and application instead',
    });
  }
  try {
    return await act(new Requester(service, { ...audited, role: 'app' }, undefined, sender));
  } catch (error) {
    if (error instanceof SeveralApplications) throw error;
    const failure = failureOf(error);
    const safe = withoutIds(failure);
    if (safe !== failure) service.log('warn', `${action} failed for token ${principal.name} with ${failure.code}`);
    throw new RequestError(safe);
  }
}

/** Replaces each failure whose text may name a session. The routes validate the caller's input before they act. */
function withoutIds(failure: Failure): Failure {
  switch (failure.code) {
    case 'FORBIDDEN':
    case 'NOT_AUTHORISED':
    case 'NOT_READY':
    case 'NO_QUORUM':
    case 'NO_SPACE':
    case 'OVERLOADED':
    case 'UNREACHABLE':
    case 'TIMEOUT':
    case 'OUTCOME_UNKNOWN':
    case 'CLIENT_EXPIRED':
      return failure;
    case 'CONFLICT':
      return failure.id === '' ? failure : unfinished("the user's sessions changed faster than they could be ended");
    default:
      return { code: 'INTERNAL', problem: `the request failed with ${failure.code}; an operator's token shows why` };
  }
}
