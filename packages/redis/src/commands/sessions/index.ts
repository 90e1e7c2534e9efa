/** Holdfast's own commands. They send native operations, so they cannot be part of a transaction or script. */
import { Refusal } from '../../execution/interruptions.ts';
import { type KeyCommand, readsKey } from '../call.ts';
import type { DatabaseCommand } from '../definition.ts';
import { check, create, rename } from './login-records.ts';
import { deleteUser, list, setUser } from './users.ts';

export const sessionCommands: readonly DatabaseCommand[] = [
  { kind: 'database', name: 'session.create', access: 'write', arity: -4, run: create },
  { kind: 'database', name: 'session.check', access: 'write', arity: -3, run: check },
  { kind: 'database', name: 'session.rename', access: 'write', arity: 4, run: rename },
  { kind: 'database', name: 'session.setuser', access: 'write', arity: -3, run: setUser },
  { kind: 'database', name: 'session.list', access: 'read', arity: -2, run: list },
  { kind: 'database', name: 'session.deluser', access: 'write', arity: -2, run: deleteUser },
];

/** Their stand-ins for scripts and transactions, which abort them. */
export const refusedSessionCommands: readonly KeyCommand[] = sessionCommands.map(({ name, arity }) => ({
  ...readsKey,
  name,
  arity,
  keys: [1, 0, 1],
  run() {
    throw new Refusal(
      `ERR ${name.toUpperCase()} cannot run in a transaction or script, and nothing was written: send it on its own`,
    );
  },
}));
