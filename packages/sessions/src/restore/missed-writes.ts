/**
 * Records deletions of sessions that are missing now, but that a restore could bring back. Any write that finds its
 * session missing counts, because it may be a logout, and its caller was told that the session is gone.
 */
import {
  type Answers,
  type Command,
  databaseOf,
  definitionOfWrite,
  type Scope,
  scopeOfCommand,
  type TxnAnswer,
} from '@holdfast/protocol';
import { type Context, peekLive } from '../commands/context.ts';
import { isRoutine, namedIds, unwrapped } from '../commands/named-ids.ts';
import { hashId } from '../hash.ts';
import type { Reply } from '../types.ts';
import type { Reach } from './missed-deletions.ts';
import { StagedGeneration } from './staged-generation.ts';
import { narrowedAtVersion5, type Revocation } from './version-5-marks.ts';

/** Records the absent sessions that a command tried to change or delete. Call it after every command. */
export function recordMisses(context: Context, logged: Command, reply: Reply): void {
  const { misses, marks } = context;
  if (!misses.isRecording && !marks.isRecording) return;
  if (!reply.ok && reply.failure.code !== 'NOT_FOUND' && reply.failure.code !== 'CONFLICT') return;
  const isScoped = 'operationCode' in logged;
  const command = isScoped ? unwrapped(logged.operationCode, logged.body) : logged;
  if (command === undefined || isRoutine(command)) return;
  const scope = isScoped ? (scopeOfCommand(logged) ?? null) : null;
  (misses.isRecording ? record : recordAtVersion5)(context, command, scope, reply);
}

function record(context: Context, command: Command, scope: Scope | null, reply: Reply): void {
  const { state, misses, tombstones, work } = context;
  if (reply.ok && 'outcome' in reply.answer && reply.answer.outcome === 'retry') return;
  const staged = StagedGeneration.of(context);
  const branch =
    reply.ok && command.type === 'txn' && ((reply.answer as TxnAnswer).succeeded ? command.thenDo : command.elseDo);
  // Record explicit deletions even if the ID exists now: the command may have deleted it and then created it.
  const steps = reply.ok && command.type === 'effects' ? command.operations : branch || [];
  const deleted = new Set(steps.flatMap((step) => (step.type === 'delete' ? step.ids : [])));
  for (const id of namedIds(command)) {
    if (peekLive(context, id) !== undefined && !deleted.has(id)) continue;
    // Skip a session that this command really deleted, because it already has a tombstone.
    if (tombstones.get({ id, idHash: hashId(id) }, state.logTimeMs)?.revision === state.revision + 1) continue;
    misses.addId(id);
    staged?.recheck(id);
  }
  if (!reply.ok) return;
  if (command.type === 'flush') {
    const isLogin = command.sparesLogins === true;
    if (misses.addMany(null, { scope: command.scope, prefix: '', isLogin })) staged?.recheckAll();
  }
  for (const { user, ...reach } of (branch || [command]).flatMap((each) => reachesOf(each, scope, reply.answer)))
    if (misses.addMany(user, reach)) staged?.recheckUser(user, work);
}

/** The sessions that a successful command deletes by their user. The commands for Redis keys stay in one database. */
function reachesOf(command: Command, scope: Scope | null, answer: object): (Reach & { readonly user: string })[] {
  if (command.type === 'revoke-keys') {
    const { user, db, prefix, exceptId } = command;
    const keys = { prefix: scope?.prefix.startsWith(prefix) ? scope.prefix : prefix, db };
    if (scope !== null && (scope.db !== db || !keys.prefix.startsWith(scope.prefix))) return [];
    // With an exception, it spares the session that has survived it, as a login does.
    return [{ user, scope: keys, prefix: '', isLogin: exceptId !== null }];
  }
  if (command.type !== 'set-user') return revocationsBy(command).map((each) => ({ ...each, scope }));
  if ((answer as Answers['set-user']).outcome !== 'set') return [];
  return revocationsBy(command).map((each) => ({
    ...each,
    scope: scope ?? { prefix: '', db: databaseOf(command.id) },
  }));
}

function recordAtVersion5(context: Context, command: Command, scope: Scope | null, reply: Reply): void {
  const { state, changes, marks, contents } = context;
  const revocations = (reply.ok ? revocationsBy(command) : []).flatMap((each) => narrowedAtVersion5(each, scope));
  // During a non-blocking restore (`changedIds` is set), also revoke the sessions that it has already uploaded.
  const { changedIds } = state.counters;
  const staged = (changedIds === undefined ? [] : revocations).flatMap(({ user, prefix }) =>
    contents.staged.userIndexes.get(user).ids.filter((id) => id.startsWith(prefix)),
  );
  const ids = [...namedIds(command), ...staged].filter((id) => changes.peek(id, hashId(id)) === undefined);
  marks.add(ids, revocations);
  for (const id of ids) changedIds?.add(id);
}

/**
 * The users whose sessions a client's command deletes. This includes a login with a limit of one session per user. Higher limits
 * are ignored, because which sessions they would drop depends on sessions that are not restored yet.
 */
function revocationsBy(command: Command): (Revocation & { readonly isLogin: boolean })[] {
  const definition = definitionOfWrite(command);
  if (definition.kind !== 'write') return [];
  return definition.usersOf(command).flatMap((change) => {
    const isLogin = change.action === 'assign';
    if (isLogin && (change.limit?.sessions !== 1 || change.limit.whenFull !== 'drop-oldest')) return [];
    return [{ user: change.user, prefix: (isLogin ? change.limit?.prefix : change.prefix) ?? '', isLogin }];
  });
}
