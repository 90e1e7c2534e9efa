/**
 * After a salvage and during a restore, sessions are missing that a backup is about to bring back. A write that finds one of
 * them missing may be a logout, so it leaves a tombstone, and so does a deletion by user.
 */
import { type Command, filtersOfScope, sinceVersion } from '@holdfast/protocol';
import type { Context } from '../commands/context.ts';
import { hashId } from '../hash.ts';
import type { MachineState } from '../machine-state.ts';
import { isRoutine, namedIds, unwrapped } from '../salvage/logged-writes.ts';
import type { Reply } from '../types.ts';
import type { Revocation, Tombstones } from './tombstones.ts';

export function recordsMisses({ version, restore, logTimeMs }: MachineState, tombstones: Tombstones): boolean {
  // A commit takes effect only at the end of its entry.
  const isRestoring = restore?.phase === 'staging' || restore?.phase === 'committed';
  return version >= sinceVersion.missedWrites && (isRestoring || tombstones.isSalvageRecent(logTimeMs));
}

/** Call after the command has run. */
export function recordMisses(context: Context, logged: Command, reply: Reply): void {
  if (!reply.ok && reply.failure.code !== 'NOT_FOUND' && reply.failure.code !== 'CONFLICT') return;
  const { state, changes, tombstones, contents, times } = context;
  const isScoped = 'operationCode' in logged;
  const command = isScoped ? unwrapped(logged.operationCode, logged.body) : logged;
  if (command === undefined || isRoutine(command)) return;
  const scopePrefixes = isScoped ? filtersOfScope(logged).map(({ prefix = '' }) => prefix) : [''];
  const revocations = (reply.ok ? revocationsBy(command) : []).flatMap(({ user, prefix }) =>
    scopePrefixes.flatMap((other) => {
      if (other.startsWith(prefix)) return { user, prefix: other };
      return prefix.startsWith(other) ? { user, prefix } : [];
    }),
  );
  // Set while a restore is being staged, which may hold these sessions already.
  const { changedIds } = state.counters;
  const staged = (changedIds === undefined ? [] : revocations).flatMap(({ user, prefix }) =>
    contents.staged.rosters.get(user).ids.filter((id) => id.startsWith(prefix)),
  );
  const ids = [...namedIds(command), ...staged].filter((id) => changes.peek(id, hashId(id)) === undefined);
  tombstones.missed(ids, revocations, state.revision + 1, times.timeMs);
  for (const id of ids) changedIds?.add(id);
}

/** Which of a user's sessions a higher limit than one would drop depends on those that are missing, so it does not count. */
function revocationsBy(command: Command): Revocation[] {
  if (command.type === 'txn') return [...command.thenDo, ...command.elseDo].flatMap(revocationsBy);
  if (command.type === 'revoke-sessions') return [command];
  if (command.type === 'delete-by-user') return [{ user: command.user, prefix: '' }];
  const labels = 'labels' in command ? command.labels : command;
  if (labels === null || !('userLimit' in labels) || labels.user === null) return [];
  const { user, userLimit } = labels;
  return userLimit?.sessions === 1 && userLimit.whenFull === 'drop-oldest' ? [{ user, prefix: '' }] : [];
}
