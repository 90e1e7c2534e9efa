import {
  type Actor,
  type ClientCommand,
  type Command,
  type CommandType,
  type Failure,
  type FailureCode,
  RequestError,
  type RequestOf,
  type ScopedCommand,
  scopeOfCommand,
  sinceVersion,
} from '@holdfast/protocol';
import type { LogIndex } from '@holdfast/raft';
import { revokedTokensOf } from '../machine-state.ts';
import { runEvict, runQuotaBaseline, runSetQuota } from '../quotas/quota-commands.ts';
import { runDropTombstones } from '../restore/cutoff-command.ts';
import { runBackupHold, runBackupRelease } from '../restore/hold-commands.ts';
import { inheritedRestoreRevision } from '../restore/last-restore.ts';
import { recordMisses } from '../restore/missed-writes.ts';
import {
  runRestoreBegin,
  runRestoreChunk,
  runRestoreCommit,
  runRestoreCopy,
  runRestoreDrop,
} from '../restore/restore-commands.ts';
import type { Reply } from '../types.ts';
import { decodeLoggedCommand, upgradeRequired } from '../versions.ts';
import { afterStep, stepBackOf } from '../wall-offset.ts';
import { runAccess } from './access-command.ts';
import { runReclaim } from './collection-commands.ts';
import { type Context, done, refused } from './context.ts';
import { Draft } from './draft.ts';
import { retryExecution, runEffects } from './effects-command.ts';
import { runIncrement, runPatch, runSave } from './field-commands.ts';
import { runLoadMembers } from './load-members-command.ts';
import { runRegenerate, runTake } from './move-commands.ts';
import { runPersist } from './persist-command.ts';
import type { AppliedChanges } from './session-changes.ts';
import { runDelete, runExpire, runStore, runTouch } from './session-commands.ts';
import { runSetTags } from './set-tags-command.ts';
import { runSetUser } from './set-user-command.ts';
import { runTxn } from './txn.ts';
import {
  runDeleteByUser,
  runDeleteUnchanged,
  runRevokeKeys,
  runRevokeSessions,
  trackAdmitted,
} from './user-commands.ts';

const MARKS_MAX = 8;
/** Thrown errors that become a command's reply. Others, such as CORRUPT, concern only this node and must propagate. */
const refusals: readonly FailureCode[] = ['VALIDATION', 'TOO_LARGE', 'OVERLOADED', 'QUOTA_EXCEEDED'];

type Run<T extends CommandType> = (context: Context, command: RequestOf<T>) => Reply;

const runs: { readonly [T in Exclude<CommandType, 'mark'>]: Run<T> } = {
  store: withinQuotas(runStore),
  touch: runTouch,
  refresh: (context, { id, ttlMs }) =>
    done('refresh', { isFound: runTouch(context, { type: 'touch', id, ttlMs }, true).ok }),
  persist: runPersist,
  delete: runDelete,
  patch: withinQuotas(runPatch),
  save: withinQuotas(runSave),
  increment: withinQuotas(runIncrement),
  regenerate: withinQuotas(runRegenerate),
  take: runTake,
  'load-members': runLoadMembers,
  'delete-by-user': runDeleteByUser,
  'delete-unchanged': runDeleteUnchanged,
  'revoke-sessions': runRevokeSessions,
  'revoke-keys': runRevokeKeys,
  'set-user': runSetUser,
  'set-tags': runSetTags,
  txn: (context, command) => runTxn(context, command, runCommand),
  'restore-begin': runRestoreBegin,
  'restore-copy': runRestoreCopy,
  'restore-chunk': runRestoreChunk,
  'restore-commit': runRestoreCommit,
  'restore-drop': runRestoreDrop,
  'backup-hold': runBackupHold,
  'backup-release': runBackupRelease,
  'create-token': ({ state, times }, command) =>
    done('create-token', state.tokens.create(command, times.timeMs, revokedTokensOf(state))),
  'revoke-token': ({ state }, command) => done('revoke-token', state.tokens.revoke(command, revokedTokensOf(state))),
  'set-quota': runSetQuota,
  'set-policy': ({ state }, command) => done('set-policy', { existed: state.policies.set(command) }),
  'remove-policy': ({ state }, command) => done('remove-policy', { existed: state.policies.remove(command) }),
  'quota-baseline': runQuotaBaseline,
  evict: runEvict,
  'scoped-write': runScoped,
  'scoped-delete': runScoped,
  effects: runEffects,
  // The leader executes these Redis commands and logs only the resulting writes, as an `effects` command.
  execute: retryExecution,
  // These never reach the log either: the node that receives them from a proxy translates them into other commands.
  'redis-write': retryExecution,
  'redis-set': retryExecution,
  'redis-expire': retryExecution,
  'redis-flush': retryExecution,
  'redis-begin-flush': retryExecution,
  expire: runExpire,
  // Deletes nothing. It is logged so that `recordMisses` can keep a restore from bringing flushed keys back.
  flush: () => done('flush', {}),
  reclaim: runReclaim,
  'drop-tombstones': runDropTombstones,
  access: runAccess,
  'allocate-member': ({ state }, command) => done('allocate-member', state.members.allocate(command)),
  'update-member': ({ state }, command) => done('update-member', state.members.update(command)),
  'set-version': runSetVersion,
  'set-wall-offset': runSetWallOffset,
};

function runCommand(context: Context, command: Exclude<Command, RequestOf<'mark'>>): Reply {
  // The cast is safe, because the handler was selected by the command's type.
  return (runs[command.type] as Run<CommandType>)(context, command);
}

/**
 * If a quota applies, buffers the write in a `Draft`, so that exceeding the quota also cancels its side effects, such
 * as removing a user's oldest session.
 */
function withinQuotas<C extends { readonly id: string; readonly newId?: string }>(
  run: (context: Context, command: C) => Reply,
): (context: Context, command: C) => Reply {
  return (context, command) => {
    const { state, changes } = context;
    if (!state.quotas.covers(command.newId ?? command.id) || changes instanceof Draft) return run(context, command);
    const draft = new Draft(context);
    const { conflictsTotal } = state;
    const reply = run({ ...context, changes: draft }, command);
    try {
      if (reply.ok) draft.commit();
      return reply;
    } catch (error) {
      state.conflictsTotal = conflictsTotal;
      throw error;
    }
  };
}

function runScoped(context: Context, command: ScopedCommand): Reply {
  const { prefixLimits, operationCode, body } = command;
  const scope = scopeOfCommand(command) === undefined ? undefined : command;
  // The cast is safe: only the request service creates scoped commands, and it wraps only client commands.
  return runCommand(
    { ...context, scope, prefixLimits },
    decodeLoggedCommand(context, operationCode, body) as ClientCommand,
  );
}

export class CommandRunner {
  readonly #context: Context;
  readonly #changes: AppliedChanges;
  readonly #marks = new Map<LogIndex, readonly string[]>();

  constructor(context: Context, changes: AppliedChanges) {
    this.#context = { ...context, admitted: [] };
    this.#changes = changes;
  }

  /**
   * The shard hashes that the `mark` command at this log index recorded for comparing replicas. Only the last eight
   * marks are kept.
   */
  markAt(index: LogIndex): readonly string[] | undefined {
    return this.#marks.get(index);
  }

  /**
   * @param index the log index of the command's entry
   * @throws {RequestError} UPGRADE_REQUIRED for a switch to an unsupported version; none of the entry may be persisted
   */
  run(command: Command | Failure, index: LogIndex, actor?: Actor): Reply {
    if ('code' in command) return refused(command);
    this.#changes.beginCommand(actor);
    const { state } = this.#context;
    const reply = this.#runOrRefuse(command, index);
    trackAdmitted(this.#context, reply);
    recordMisses(this.#context, command, reply);
    // All changes of a command share one revision.
    if (this.#changes.endCommand()) state.revision += 1;
    return reply;
  }

  /** Turns a thrown refusal into a reply. Commands throw those only before they change anything. */
  #runOrRefuse(command: Command, index: LogIndex): Reply {
    try {
      return command.type === 'mark' ? this.#mark(index) : runCommand(this.#context, command);
    } catch (error) {
      if (error instanceof RequestError && refusals.includes(error.code)) return refused(error.failure);
      throw error;
    }
  }

  #mark(index: LogIndex): Reply {
    this.#marks.set(index, this.#context.state.counters.hashes());
    for (const oldest of this.#marks.keys()) {
      if (this.#marks.size <= MARKS_MAX) break;
      this.#marks.delete(oldest);
    }
    return done('mark', { index });
  }
}

/** Raises the state machine version, but only if every member has registered its support in the log. */
function runSetVersion({ state, versions, marks }: Context, { version }: RequestOf<'set-version'>): Reply {
  if (version > state.version && version <= state.members.commonVersion) {
    if (version > versions.max) throw upgradeRequired('the cluster', version, versions);
    state.stepBack = stepBackOf(state, state.logTimeMs);
    if (state.version < sinceVersion.mergeRule && version >= sinceVersion.mergeRule) marks.handOver();
    if (state.version < sinceVersion.tombstoneCutoff && version >= sinceVersion.tombstoneCutoff)
      state.cutoff = { ...state.cutoff, revisionMin: state.revision, timeMsMin: state.logTimeMs };
    if (state.version < sinceVersion.lastRestore) state.lastRestoreRevision = inheritedRestoreRevision(state);
    state.version = version;
  }
  return done('set-version', { version: state.version });
}

function runSetWallOffset({ state }: Context, { wallOffsetMs }: RequestOf<'set-wall-offset'>): Reply {
  const previousMs = state.wallOffsetMs;
  if (state.version >= sinceVersion.stepBack) state.stepBack = afterStep(state, wallOffsetMs, state.logTimeMs).stepBack;
  state.wallOffsetMs = wallOffsetMs;
  return done('set-wall-offset', { previousMs });
}

/**
 * A malformed body fails its own command; an unknown command stops the node.
 * @throws {RequestError} UPGRADE_REQUIRED
 */
export function decodeOrFailure(context: Context, operationCode: number, body: Uint8Array): Command | Failure {
  try {
    return decodeLoggedCommand(context, operationCode, body);
  } catch (error) {
    if (error instanceof RequestError && error.code !== 'UPGRADE_REQUIRED') return error.failure;
    throw error;
  }
}
