/** Checks the replies to SESSION.CREATE, SESSION.CHECK and SESSION.RENAME. The model checks their writes in the log. */
import type { RequestOf } from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import type { Resp } from '../redis/resp-client.ts';
import { show } from './compare.ts';
import { isWithin, type Position } from './history.ts';
import type { Account } from './ledger.ts';
import type { Model } from './model.ts';
import type { Unit } from './redis-units.ts';
import { firstFit, unexplained, type Window } from './replies.ts';
import type { LoginWrite } from './user-commands.ts';

/** Like `checkReply`. @throws {Violation} */
export function checkLoginReply(
  model: Model,
  { commands, principal }: Unit,
  write: LoginWrite,
  reply: Resp,
  window: Window,
  account: Account,
): Position {
  const { id } = write.type === 'txn' ? (write.thenDo[0] as RequestOf<'store'>) : write;
  const user = commands[0]?.[write.type === 'regenerate' ? 3 : 2];
  const written = account.find(window.from, ({ hasWritten }) => hasWritten)?.order;
  if (!isWithin(principal.scope, id) || (principal.role === 'read' && write.type !== 'regenerate'))
    throw new Violation('scopes hold', `${principal.name} gets ${show(reply)} for ${show(commands)}`);
  const whenOwned = (key: string, isOwned = true): Position | undefined =>
    firstFit(model, window, (state) => (state.get(key)?.user === user) === isOwned);

  let position: Position | undefined;
  if (reply instanceof Error) position = account.find(window.from, ({ expected }) => expected?.ok === false)?.order;
  else if (reply === 0) position = whenOwned(id, false);
  else if (reply !== (write.type === 'txn' ? 'OK' : 1)) position = undefined;
  else if (write.type === 'touch') position = whenOwned(id);
  else if (write.type === 'txn') position = written ?? whenOwned(id);
  else if (written !== undefined && whenOwned(id) !== undefined) position = written;
  else position = whenOwned(id, false) === undefined ? undefined : whenOwned(write.newId);
  if (position === undefined) throw unexplained(commands, reply, model.history.at().get(id), window);

  // SESSION.CHECK replies 1 even if the outcome of its write is unknown.
  const hasSucceeded = reply === 1 || reply === 'OK';
  const keepsTtl = commands[0]?.[3] === 'KEEPTTL';
  account.end(hasSucceeded && (write.type === 'touch' ? !keepsTtl : written !== undefined), () => show(reply));
  return position;
}
