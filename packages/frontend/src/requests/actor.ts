/** Decides which writes carry the name of their token and a reason into the log. */
import { definitionOfWrite, type Effect, type RequestIdentity, type TxnOperation } from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import type { ListenerWrite } from './listener-call.ts';

/** Adds the actor to the identity of a write that can end a session. Other writes, such as a plain SET, do not grow. */
export function withActor(
  identity: RequestIdentity,
  { name, tool }: Principal,
  command: ListenerWrite,
  reason: string | undefined,
): RequestIdentity {
  // An operator can also end a login by overwriting it without its user.
  if (!mayEndSessions(command) && !(tool !== undefined && (command.type === 'store' || command.type === 'txn')))
    return identity;
  const { clientId, createdMs, sequence, lowestUnanswered } = identity;
  return { clientId, createdMs, sequence, lowestUnanswered, actor: { by: name, reason: reason ?? null } };
}

function mayEndSessions(command: ListenerWrite | TxnOperation | Effect): boolean {
  switch (command.type) {
    case 'store':
      return command.userLimit !== null;
    case 'save':
      return command.labels !== null && command.labels.userLimit !== null;
    case 'txn':
      return command.thenDo.some(mayEndSessions) || command.elseDo.some(mayEndSessions);
    case 'effects':
      return command.operations.some(mayEndSessions);
    case 'collection':
      return false;
    // The leader drops the actor of an `execute` request whose commands turn out to delete nothing.
    case 'execute':
    case 'load-members':
    case 'regenerate':
    case 'set-user':
      return true;
    default:
      return definitionOfWrite(command).isDeletion;
  }
}
