/** Holdfast's own commands. They send native operations, so they cannot be part of a transaction or script. */
import { Refusal } from '../../execution/interruptions.ts';
import { type KeyCommand, readsKey } from '../call.ts';
import type { DatabaseCommand } from '../definition.ts';
import { devices, endOneDevice, endOtherDevices } from './devices.ts';
import { abandon, check, checkEarly, create, end, rename } from './login-records.ts';
import { deleteUser, list, replyIfUnchanged, setUser } from './users.ts';

const shared = { kind: 'database', access: 'write', isShared: true } as const;

export const sessionCommands: readonly DatabaseCommand[] = [
  { ...shared, name: 'session.create', arity: -4, run: create },
  { ...shared, name: 'session.check', arity: -3, runEarly: checkEarly, run: check },
  { ...shared, name: 'session.end', arity: -2, run: end },
  { kind: 'database', name: 'session.abandon', access: 'write', arity: -3, run: abandon },
  { kind: 'database', name: 'session.rename', access: 'write', arity: 4, run: rename },
  { ...shared, name: 'session.setuser', arity: -3, runEarly: replyIfUnchanged, run: setUser },
  { kind: 'database', name: 'session.list', access: 'read', arity: -2, run: list },
  { kind: 'database', name: 'session.deluser', access: 'write', arity: -2, run: deleteUser },
  { kind: 'database', name: 'session.devices', access: 'read', arity: -4, run: devices },
  { kind: 'database', name: 'session.enddevice', access: 'write', arity: -5, run: endOneDevice },
  { kind: 'database', name: 'session.endothers', access: 'write', arity: -4, run: endOtherDevices },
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
