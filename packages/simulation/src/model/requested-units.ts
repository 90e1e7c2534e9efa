/** Reads the Redis commands in a request, and checks what their sender may do. */
import type { Principal } from '@holdfast/frontend';
import { decodeInput, executableOf } from '@holdfast/redis/simulated';
import { Violation } from '../invariants/violation.ts';
import { show } from './compare.ts';
import { isWithin } from './history.ts';
import type { PlainKeyspace } from './plain-keyspace.ts';
import { scripts, service, type Unit, withScriptText } from './redis-units.ts';

/** The Redis commands and transactions of a request. Those that the model cannot run are undefined. */
export function unitsIn(input: Uint8Array, tokens: ReadonlyMap<string, Principal>): (Unit | undefined)[] {
  return decodeInput(input, service, executableOf).map(({ calls, watched, version }) => {
    const commands = calls.map(({ command, args }) =>
      withScriptText([command.name, ...args.slice(1).map((arg) => arg.toString('latin1'))]),
    );
    const [first] = calls;
    const isForeign = commands.some(
      ([name = '', text = '']) => (name.startsWith('eval') && !scripts.includes(text)) || name === 'publish',
    );
    if (first === undefined || version !== 2 || isForeign) return undefined;
    const { requester, database } = first;
    // The model cannot run a batch that spans databases. A node sends such batches to poll keys for its blocked
    // clients.
    if (calls.some((call) => call.database !== database)) return undefined;
    const principal = tokens.get(requester.principal.name) ?? requester.principal;
    return {
      principal,
      database,
      commands,
      isTransaction: watched !== undefined,
      watched: watched?.map(({ id }) => id),
    };
  });
}

/**
 * Checks the token's role and scope. The model runs the product's own command code, so comparing replies would miss a
 * bug in its access checks. @throws {Violation}
 */
export function checkRights({ keys, written }: PlainKeyspace, { principal, commands }: Unit): void {
  const foreign = principal.scope && [...keys.keys()].find((id) => !isWithin(principal.scope, id));
  const id = foreign ?? (principal.role === 'read' ? written[0] : undefined);
  if (id !== undefined) throw new Violation('scopes hold', `${principal.name} uses ${show(id)} in ${show(commands)}`);
}
