/** Checks the replies to the commands that begin with SESSION. */
import { addressesIn, idsOf, loginStateOf } from '@holdfast/protocol';
import { idOf } from '@holdfast/redis/values';
import { Violation } from '../invariants/violation.ts';
import type { Resp } from '../redis/resp-client.ts';
import { show } from './compare.ts';
import { isWithin, type Position, type State } from './history.ts';
import type { Account } from './ledger.ts';
import { checkLoginReply } from './login-replies.ts';
import type { Model } from './model.ts';
import type { Unit } from './redis-units.ts';
import { checkResponse, firstFit, unexplained, type Window } from './replies.ts';
import { keysOf, resultOf, userWriteOf } from './user-commands.ts';

/**
 * Like `checkReply`.
 * @param isUnchecked the server is a proxy that skips permission checks
 * @throws {Violation}
 */
export function checkUserReply(
  model: Model,
  unit: Unit,
  reply: Resp,
  window: Window,
  account: Account,
  isUnchecked: boolean,
): Position {
  const { name, role, scope } = unit.principal;
  const write = userWriteOf(unit);
  if (write === undefined) {
    checkList(model, unit, reply, window);
    account.end(false, () => show(reply));
    return window.from;
  }
  if (write.type !== 'set-user' && write.type !== 'revoke-keys' && write.type !== 'delete')
    return checkLoginReply(model, unit, write, reply, window, account);
  // Such a proxy lets a reader's SESSION.SETUSER through, as long as it only reads.
  const isRead = write.type === 'set-user' && account.applications.length === 0;
  if ((role === 'read' && !(isRead && isUnchecked)) || !idsOf(write).every((id) => isWithin(scope, id)))
    throw new Violation('scopes hold', `${name} gets ${show(reply)} for ${show(unit.commands)}`);
  if (isRead) {
    // If the key is missing or has the user already, SESSION.SETUSER only reads, and needs no policy.
    const position = firstFit(model, window, (state) => {
      const session = state.get(write.id);
      return reply === 0 ? session === undefined : reply === 1 && session?.user === write.user;
    });
    if (position === undefined) throw unexplained(unit.commands, reply, model.history.at().get(write.id), window);
    account.end(false, () => show(reply));
    return position;
  }
  return checkResponse(model, write, resultOf(write, reply), window, scope, account);
}

/** Like any listing, SESSION.LIST may see each session at a different moment. */
function checkList(model: Model, unit: Unit, reply: Resp, window: Window): void {
  const rows = (Array.isArray(reply) ? reply : []) as readonly (readonly [key: string, createdAt: number])[];
  const [hasState, hasAddresses] = ['WITHSTATE', 'WITHADDRESSES'].map((word) => unit.commands[0]?.includes(word, 2));
  const describe = (createdAt: number, state: unknown, addresses: unknown): string =>
    `${createdAt} ${(hasState && state) || ''} ${hasAddresses ? addresses : ''}`;
  const listed = new Map(
    rows.map((row) => [
      idOf(unit.database, Buffer.from(row[0], 'latin1')),
      describe(row[1], row.at(hasAddresses ? -2 : -1), row.at(-1)),
    ]),
  );
  const isSorted = rows.every(([, createdAt], at) => createdAt >= (rows[at - 1]?.[1] ?? 0));
  if (!Array.isArray(reply) || listed.size < rows.length || !isSorted)
    throw unexplained(unit.commands, reply, 'each key once, the oldest first', window);
  const [user, keys] = [unit.commands[0]?.[1], keysOf(unit)];
  for (const id of new Set([...model.history.at().ids(), ...listed.keys()])) {
    const isCovered = isWithin(keys, id) && isWithin(unit.principal.scope, id);
    const rowIn = (state: State): string | undefined => {
      const session = isCovered ? state.get(id) : undefined;
      if (session?.user !== (user ?? '')) return undefined;
      return describe(session.createdAt, loginStateOf(id, session.tags), addressesIn(session.tags));
    };
    if (firstFit(model, window, (state) => rowIn(state) === listed.get(id)) === undefined)
      throw unexplained(unit.commands, reply, { id, row: rowIn(model.history.at()) }, window);
  }
}
