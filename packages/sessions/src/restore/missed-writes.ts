/**
 * After a salvage and during a restore, sessions are missing that a backup is about to bring back. A write that finds one of
 * them missing may be a logout, so it leaves a tombstone, and so does a write that would have deleted sessions of a user.
 */
import { affectedUsers, type ClientCommand, type Command } from '@holdfast/protocol';
import type { Context } from '../commands/context.ts';
import { hashId } from '../hash.ts';
import type { MachineState } from '../machine-state.ts';
import { isRoutine, namedIds, unwrapped } from '../salvage/logged-writes.ts';
import type { Reply } from '../types.ts';
import { missesSince, type Tombstones } from './tombstones.ts';

export function recordsMisses({ version, restore, logTimeMs }: MachineState, tombstones: Tombstones): boolean {
  return version >= missesSince && (restore?.phase === 'staging' || tombstones.isSalvageRecent(logTimeMs));
}

export function recordingMisses(context: Context, logged: Command, run: () => Reply): Reply {
  const { state, changes, tombstones, contents, times } = context;
  const command = 'operationCode' in logged ? unwrapped(logged.operationCode, logged.body) : logged;
  if (command === undefined || isRoutine(command)) return run();
  const isMissing = (id: string) => changes.peek(id, hashId(id)) === undefined;
  const missing = namedIds(command).filter(isMissing);
  const reply = run();
  const users = affectedUsers(command as ClientCommand);
  // Set while a restore is being staged, which may hold these sessions already.
  const { changedIds } = state.counters;
  const staged = changedIds === undefined ? [] : users.flatMap((user) => contents.staged.rosters.get(user).ids);
  const ids = [...missing, ...staged].filter(isMissing);
  tombstones.missed({ ids, users }, state.revision + 1, times.timeMs);
  for (const id of ids) changedIds?.add(id);
  return reply;
}
