/**
 * Replays a log on a state that has lost records. A write is skipped if its outcome could depend on anything lost or
 * doubtful. Every session that a skipped write may have changed becomes doubtful, and is dropped after the replay.
 *
 * If only per-user indexes were lost, the replay is exact until a write depends on something that their rebuilding could
 * not recover.
 */
import {
  affectedUsers,
  type BatchCommand,
  type Command,
  type Effect,
  type EffectsCommand,
  type Failure,
  type KeyRead,
  limits,
  needsSpace,
  sinceVersion,
  usersOf,
} from '@holdfast/protocol';
import type { Engine } from '@holdfast/storage';
import { countWrites } from '../commands/effects-command.ts';
import { entryWorkBytes } from '../commands/entry-budget.ts';
import { namedIds, unwrapped } from '../commands/named-ids.ts';
import { endedBytesMax } from '../commands/remove-within-budget.ts';
import { commandWorkBytes, LOOKUP_BYTES } from '../commands/work-meter.ts';
import type { TableStore } from '../engine/table-store.ts';
import type { CommandFilter } from '../entry-applier.ts';
import type { LoaderOptions } from '../machine-loader.ts';
import { ID_LENGTH_BYTES, type UserIndex, UserIndexes } from '../records/user-indexes.ts';
import type { RestoreState } from '../restore/restore-state.ts';
import { SessionMachine } from '../session-machine.ts';
import type { LogEntry, SessionMachineOptions, SessionRecord } from '../types.ts';
import { EntryReplies } from './entry-replies.ts';
import { type LoggedWrite, loggedWrite } from './logged-writes.ts';
import { LostClients } from './lost-clients.ts';
import { RevisionDrift } from './revision-drift.ts';
import { hasLostSessions, mayBeLost, type Salvage } from './snapshot-salvage.ts';

/** The reply to a skipped write. As a temporary refusal, it is not cached from state machine version 4 on. */
const skipped: Failure = { code: 'OVERLOADED', problem: 'a salvage has skipped this write' };
/** The estimated work of a skipped write per byte of its session, which it would read, parse and rewrite. */
const WORK_PER_BYTE = 8;
/** An upper bound on that work, for data that consists of tiny fields. */
const WORK_PER_BYTE_MAX = 256;

export class LossyReplay {
  readonly machine: SessionMachine;
  /** The sessions that a skipped write may have changed, so that their stored versions cannot be trusted. */
  readonly doubtfulIds = new Set<string>();
  readonly skippedWrites: LoggedWrite[] = [];
  /** The mode of a committed restore that the replay skipped. If it skipped several, `replace` takes precedence. */
  lostRestore: 'merge' | 'replace' | undefined;
  readonly openRestores = new Map<string, 'merge' | 'replace'>();
  /** Whether every command so far has had its original outcome, on a state that lacks no record. */
  isExact = true;
  readonly #salvage: Salvage;
  readonly #store: TableStore;
  readonly #drift: RevisionDrift;
  readonly #clients: LostClients | undefined;
  /** Users whose session indexes may be wrong. */
  readonly #doubtfulUsers: Set<string>;
  /** Users whose sessions are all dropped, because a skipped write may have affected some that their index omits. */
  readonly #droppedUsers = new Set<string>();
  /**
   * The names of tokens that the replay may lack, although the original run had them. `create-token` is skipped for
   * these names, because it may originally have been refused as a duplicate.
   */
  readonly #doubtfulTokens = new Set<string>();
  /** IDs where a `store` may have overwritten a lost session. Only creation and access metadata may be wrong. */
  readonly #overwritten = new Set<string>();
  /** The leader's latest batch of Redis commands for which the replay skipped resulting writes (`effects`). */
  #doubtfulRound: number | undefined;
  /** Whether the latest `effects` command with writes was applied. */
  #areEffectsInStep = true;
  /** An upper bound on the size of a lost or doubtful session. */
  #sessionBytesMax: number;
  /** Upper bounds on what skipped writes would have added to quota usage and the current entry's work. */
  readonly #uncounted = { sessions: 0, sizeBytes: 0, workBytes: 0 };
  #replies = new EntryReplies();

  private constructor(machine: SessionMachine, store: TableStore, salvage: Salvage, applied: Iterable<LogEntry>) {
    const { survivingClients, restore, lostIdsByUser, fullyTrackedUsers } = salvage;
    this.machine = machine;
    this.#salvage = salvage;
    this.#store = store;
    this.#drift = new RevisionDrift(machine);
    this.#clients = survivingClients && new LostClients(survivingClients, machine.logTimeMs, applied);
    this.#doubtfulUsers = new Set([...lostIdsByUser.keys()].filter((user) => !fullyTrackedUsers.has(user)));
    this.#sessionBytesMax = salvage.lostBytes;
    const hasLostRecords = hasLostSessions(salvage) || salvage.tombstones + salvage.systemRecords > 0;
    if (hasLostRecords || salvage.hasDroppedPages || survivingClients || restore) this.#becomeLossy(restore);
  }

  /**
   * @param engine holds the salvaged state
   * @param logUpTo returns the readable entries with commands, up to an index
   */
  static async open(
    engine: Engine,
    options: SessionMachineOptions,
    salvage: Salvage,
    logUpTo: (index: number) => Iterable<LogEntry>,
  ): Promise<LossyReplay> {
    let store: TableStore | undefined;
    const loader: LoaderOptions = { ...options, onLoaded: (loaded) => (store = loaded) };
    const machine = await SessionMachine.open(engine, loader);
    if (store === undefined) throw new Error('the engine holds no checkpoint');
    return new LossyReplay(machine, store, salvage, logUpTo(machine.appliedIndex));
  }

  apply(entry: LogEntry): void {
    this.#uncounted.workBytes = 0;
    this.#replies = new EntryReplies();
    this.machine.apply(entry, undefined, this.#filter);
  }

  isInDoubt({ id, user }: SessionRecord): boolean {
    return this.doubtfulIds.has(id) || (user !== null && this.#droppedUsers.has(user));
  }

  readonly #filter: CommandFilter = (logged, decoded, workBytes, run) => {
    const { machine } = this;
    const command = unwrapped(logged.operationCode, logged.body);
    const mayBeRefused = command !== undefined && this.#replies.add(logged.identity, command);
    const runAndTrack: typeof run = (replayed, identity) => {
      const isRepeat = identity !== undefined && machine.replyTo(identity) !== undefined;
      const reply = run(replayed, identity);
      if (command?.type === 'effects' && command.operations.length > 0)
        this.#areEffectsInStep =
          !isRepeat && reply.ok && 'outcome' in reply.answer && reply.answer.outcome === 'applied';
      return reply;
    };
    if (this.isExact) {
      if (command === undefined || !this.#dependsOnLostIndex(logged, command, workBytes))
        return runAndTrack(decoded, logged.identity);
      this.#becomeLossy(machine.restores.unfinished);
    }
    const isOfLostClient = logged.identity !== undefined && this.#clients?.includes(logged.identity) === true;
    const identity = isOfLostClient ? { ...logged.identity, createdMs: machine.logTimeMs } : logged.identity;
    if (command === undefined || (identity !== undefined && machine.replyTo(identity) !== undefined)) {
      return runAndTrack(decoded, identity);
    }
    if (this.#skipsMaintenance(command)) return run(skipped, identity);
    if (command.type === 'expire') {
      if (this.#drift.max > 0 || command.ids.some((id) => this.#isDoubtful(id))) this.#drift.widen();
      return run({ ...command, ids: command.ids.filter((id) => !this.#isDoubtful(id)) }, identity);
    }
    const ids = namedIds(command);
    const users = affectedUsers(command);
    const mayRepeat = isOfLostClient && this.#clients?.mayRepeat(logged.identity, machine.logTimeMs) === true;
    const overwritten = this.#overwrite(command);
    // Below, only writes to sessions and `create-token` can be skipped. Other commands are administrative, and safe to
    // run twice, or earlier than they originally did.
    const isChecked = ids.length + users.length > 0 || command.type === 'effects' || command.type === 'create-token';
    const isUncertain = (): boolean => mayRepeat || mayBeRefused || this.#mayHitLimit(logged, ids, workBytes);
    if ((command.type === 'create-token' || command.type === 'revoke-token') && isUncertain())
      this.#doubtfulTokens.add(command.name);
    if (isChecked && (isUncertain() || this.#mayBeTooLarge(logged, command) || this.#mayDiffer(command, ids, users))) {
      this.#skip(logged, command, ids, users);
      return run(skipped, identity);
    }
    const reply = runAndTrack(command.type === 'effects' ? this.#withoutDoubts(logged, command) : decoded, identity);
    for (const id of overwritten) if (machine.get(id) === undefined) this.#overwritten.delete(id);
    for (const id of ids) this.#drift.noteWritten(id);
    return reply;
  };

  /** @param restore an unfinished restore, whose remaining commands will be skipped */
  #becomeLossy(restore: RestoreState | undefined): void {
    this.isExact = false;
    if (restore?.phase === 'staging') this.openRestores.set(restore.id, restore.mode);
    else if (restore !== undefined) this.#loseRestore(restore.mode);
  }

  #dependsOnLostIndex(logged: BatchCommand, command: Command, workBytes: number): boolean {
    // The size of an index counts as work, so it can decide whether a command still fits into its entry.
    if (this.#doubtfulUsers.size > 0 && this.#mayExceedWork(workBytes)) return true;
    return (
      this.#mayBeTooLarge(logged, command) || affectedUsers(command).some((user) => this.#isIndexInDoubt(user, command))
    );
  }

  /** Whether the size of a doubtful index could decide if a transaction exceeds the limit on work per command. */
  #mayBeTooLarge({ body }: BatchCommand, command: Command): boolean {
    const steps = boundedSteps(command);
    if (steps === 0 || this.#doubtfulUsers.size === 0) return false;
    const ids = [...namedIds(command), ...(command.type === 'txn' ? command.guards.map(({ id }) => id) : [])];
    const owners = ids.flatMap((id) => this.machine.get(id)?.user ?? []);
    const users = [...new Set([...owners, ...usersOf(command).map(({ user }) => user)])];
    if (!users.some((user) => this.#doubtfulUsers.has(user))) return false;
    // A per-user limit reads sessions that the command does not name.
    if (affectedUsers(command).length > 0) return true;
    const indexBytes = users.reduce((largest, user) => Math.max(largest, this.#indexBytesMax(user)), 0);
    // A transaction is also charged for the sessions that it writes, and may then parse them.
    const sizeBytes = this.#sizeOf(ids) + (command.type === 'txn' ? body.length : 0);
    const sessionBytes = (mayParse(command) ? WORK_PER_BYTE_MAX : WORK_PER_BYTE) * sizeBytes;
    // A step can move a session between two indexes, and each is charged at most twice its size.
    return commandWorkBytes.isReachedBy(steps * (sessionBytes + 4 * (LOOKUP_BYTES + indexBytes)));
  }

  /** The size of an index that lists all of a user's sessions. Untracked ones count as having the longest IDs. */
  #indexBytesMax(user: string): number {
    const { ids, untracked } = this.#indexOf(user);
    const lostIds = this.#salvage.lostIdsByUser.get(user) ?? [];
    const untrackedBytes =
      Math.min(untracked, limits.sessionsPerUserMax) * (ID_LENGTH_BYTES + limits.userSessionIdBytesMax);
    return [...ids, ...lostIds].reduce((sum, id) => sum + ID_LENGTH_BYTES + Buffer.byteLength(id), untrackedBytes);
  }

  /** Whether the user's original index could have given the command another outcome. */
  #isIndexInDoubt(user: string, command: Command): boolean {
    if (this.#doubtfulUsers.has(user)) return true;
    if (!this.#salvage.fullyTrackedUsers.has(user)) return false;
    const { ids, untracked } = this.#indexOf(user);
    // The order matters in two cases. A deletion that is not atomic stops partway through a large amount of data.
    if (command.type === 'delete-by-user' && this.machine.version < sinceVersion.atomicRevocation)
      return endedBytesMax.isReachedBy(ids.reduce((sum, id) => sum + this.#sizeOf([id]), 0));
    // And a login under a limit with a prefix displaces the earliest session from an index that has overflowed.
    const mayOverflow = untracked > 0 || ids.length + namedIds(command).length > limits.sessionsPerUserMax;
    return mayOverflow && usersOf(command).some((change) => change.action === 'assign' && change.limit?.prefix);
  }

  /** Looks up the table each time, because a restore swaps in a new one. */
  #indexOf(user: string): UserIndex {
    return new UserIndexes(this.#store.tables.userIndexes).get(user);
  }

  /** Whether to skip the command: it is part of a restore, or is maintenance whose effect on the revision is unknown. */
  #skipsMaintenance(command: Command): boolean {
    const countsInSessions = this.machine.version < sinceVersion.accessTable || this.openRestores.size > 0;
    if (command.type === 'reclaim' || (command.type === 'access' && countsInSessions)) this.#drift.widen();
    else if (command.type === 'restore-begin') this.openRestores.set(command.restoreId, command.mode);
    else if (command.type === 'restore-commit' || command.type === 'restore-drop') {
      const mode = this.openRestores.get(command.restoreId);
      this.openRestores.delete(command.restoreId);
      if (mode !== undefined && command.type === 'restore-commit') this.#loseRestore(mode);
    } else return command.type === 'restore-chunk' || command.type === 'restore-copy';
    return true;
  }

  #loseRestore(mode: 'merge' | 'replace'): void {
    if (this.lostRestore !== 'replace') this.lostRestore = mode;
    this.#drift.widen(Number.POSITIVE_INFINITY);
  }

  /**
   * Adds the absent IDs that this command stores unconditionally to `#overwritten`, and returns them. It is needed only
   * if `lostHashes` is unknown, so that any absent ID may be a lost session. An unconditional `store` is still safe to
   * replay then, because it replaces whatever was there, except under a policy, where it may have kept the user.
   */
  #overwrite(command: Command): string[] {
    if (this.#salvage.lostHashes !== undefined) return [];
    const ids = (command.type === 'effects' ? command.operations : [command])
      .filter((write) => write.type === 'store')
      .filter(({ ifAbsent, ifRevision, keepTtl, lifetimeMs }) => !ifAbsent && !keepTtl && !ifRevision && !lifetimeMs)
      .map(({ id }) => id)
      .filter((id) => this.machine.get(id) === undefined && this.machine.policies.policyOf(id) === undefined);
    for (const id of ids) this.#overwritten.add(id);
    this.#uncounted.sessions += ids.length;
    if (ids.length > 0) for (const { user } of usersOf(command)) this.#doubtfulUsers.add(user);
    return ids;
  }

  #dependsOnCreation(command: Command): boolean {
    if (command.type === 'txn' || ('lifetimeMs' in command && command.lifetimeMs !== null)) return true;
    return command.type === 'save' && command.baseRevision < (this.machine.get(command.id)?.createdRevision ?? 0);
  }

  #isDoubtful(id: string): boolean {
    const record = this.machine.get(id);
    if (record !== undefined) return this.isInDoubt(record) || this.lostRestore === 'replace';
    const isLost = mayBeLost(this.#salvage, id) && !this.#overwritten.has(id);
    // Without its tombstone, a deleted session would be created again by a write that a policy originally dropped.
    if (this.#salvage.tombstones > 0 && this.machine.policies.policyOf(id) !== undefined) return true;
    return isLost || this.doubtfulIds.has(id) || this.lostRestore !== undefined;
  }

  #mayDiffer(command: Command, ids: readonly string[], users: readonly string[]): boolean {
    if (command.type === 'effects') {
      const { dependencies, revision, index } = command;
      if (dependencies !== undefined) return dependencies.round === this.#doubtfulRound;
      // Effects are the writes that the leader computed for Redis commands. They are refused as stale if the revision
      // has changed since. After a skipped write, the replay's revision may lag, so that check is unreliable. Effects
      // that name their log `index` are still safe to replay, provided that the previous effects were applied.
      return this.#drift.max > 0 && revision !== null && (index === undefined || !this.#areEffectsInStep);
    }
    if (command.type === 'create-token') return this.#doubtfulTokens.has(command.name);
    const areLostUsersKnown = this.#salvage.areUsersKnown || !hasLostSessions(this.#salvage);
    const areIndexesKnown = areLostUsersKnown && this.lostRestore === undefined;
    return (
      command.type === 'evict' ||
      (command.type === 'revoke-keys' && command.requiredIds?.some((id) => this.#isDoubtful(id))) ||
      ids.some((id) => this.#isDoubtful(id) || (this.#overwritten.has(id) && this.#dependsOnCreation(command))) ||
      users.some((user) => !areIndexesKnown || this.#isIndexInDoubt(user, command)) ||
      this.#drift.affects(command)
    );
  }

  /** Whether the write may originally have been refused by a quota, or by the limit on work per log entry. */
  #mayHitLimit({ operationCode, body }: BatchCommand, ids: readonly string[], workBytes: number): boolean {
    const uncounted = this.#uncounted;
    if (this.#mayExceedWork(workBytes)) return true;
    if (uncounted.sessions === 0 || !needsSpace(operationCode)) return false;
    const addedBytes = uncounted.sizeBytes + body.length + ids.length * (this.#sizeOf(ids) + LOOKUP_BYTES);
    return this.machine.quotas.all.some(
      ({ covers, limits, sessions, sizeBytes }) =>
        ids.some(covers) &&
        (sessions + uncounted.sessions + ids.length > (limits.sessionsMax ?? Infinity) ||
          sizeBytes + addedBytes > (limits.sizeBytesMax ?? Infinity)),
    );
  }

  #mayExceedWork(workBytes: number): boolean {
    return entryWorkBytes.isReachedBy(2 * workBytes + this.#uncounted.workBytes);
  }

  #skip(logged: BatchCommand, command: Command, ids: readonly string[], users: readonly string[]): void {
    const doubted = new Set(ids);
    for (const user of users) {
      const userIndex = this.#indexOf(user);
      for (const id of userIndex.ids) doubted.add(id);
      if (userIndex.untracked > 0) this.#droppedUsers.add(user);
    }
    this.#doubt(logged, command, [...doubted]);
    this.#replies.noteSkipped(logged.identity);
    if (command.type === 'effects') {
      this.#doubtfulRound = command.dependencies?.round;
      this.#areEffectsInStep = false;
    }
    this.skippedWrites.push({ ...loggedWrite(this.machine.appliedIndex + 1, command), ids: [...doubted] });
  }

  /** Drops the effects on lost or doubtful keys. The rest stay valid, because the leader computed them before the damage. */
  #withoutDoubts(logged: BatchCommand, command: EffectsCommand): EffectsCommand {
    const { machine } = this;
    const doubted = new Set(namedIds(command).filter((id) => this.#isDoubtful(id)));
    const isLeftOut = (effect: Exclude<Effect, { type: 'delete' }>): boolean => {
      if (effect.type !== 'collection') return doubted.has(effect.id);
      if (effect.source !== null && doubted.has(effect.source)) doubted.add(effect.store.id);
      return doubted.has(effect.store.id);
    };
    const operations = command.operations
      .filter((effect) => effect.type === 'delete' || !isLeftOut(effect))
      .map((effect) =>
        effect.type === 'delete' ? { ...effect, ids: effect.ids.filter((id) => !doubted.has(id)) } : effect,
      );
    // Applying effects normally checks that the keys which the leader read are unchanged. In the replay, their
    // revisions may differ, and fail that check wrongly. Only expiry can really have changed these keys, so check only
    // the expired ones.
    const hasExpired = ({ expiresAt }: KeyRead) => expiresAt !== null && expiresAt <= machine.logTimeMs;
    const dependencies = command.dependencies && {
      ...command.dependencies,
      reads: command.dependencies.reads.filter(hasExpired),
    };
    const stated = command.revision;
    const isCurrent = stated !== null && stated >= machine.revision && stated <= machine.revision + this.#drift.max;
    if (doubted.size > 0) this.#doubt(logged, command, [...doubted]);
    return {
      ...command,
      operations,
      revision: isCurrent ? machine.revision : stated,
      ...(dependencies && { dependencies }),
    };
  }

  #doubt({ body }: BatchCommand, command: Command, ids: readonly string[]): void {
    this.#drift.widen();
    for (const { user } of usersOf(command)) this.#doubtfulUsers.add(user);
    for (const id of ids) {
      this.doubtfulIds.add(id);
      const user = this.machine.get(id)?.user ?? null;
      if (user !== null) this.#doubtfulUsers.add(user);
    }
    this.#sessionBytesMax = Math.max(this.#sessionBytesMax, this.#sizeOf(ids) + body.length);
    const sizeBytes = Math.max(1, ids.length) * (this.#sessionBytesMax + LOOKUP_BYTES);
    this.#uncounted.sessions += ids.length;
    this.#uncounted.sizeBytes += sizeBytes;
    this.#uncounted.workBytes += WORK_PER_BYTE * sizeBytes;
  }

  /** The size of the largest of these sessions. */
  #sizeOf(ids: readonly string[]): number {
    const sizeOf = ({ sizeBytes = 0, collectionBytes = 0 } = {}) => sizeBytes + collectionBytes;
    return ids.reduce((largest, id) => Math.max(largest, sizeOf(this.machine.get(id))), 0);
  }
}

/** The number of a command's steps that count toward the limit on work per command. */
function boundedSteps(command: Command): number {
  if (command.type === 'txn')
    return command.guards.length + Math.max(countWrites(command.thenDo), countWrites(command.elseDo));
  const writes = command.type === 'effects' ? countWrites(command.operations) : 0;
  return writes > limits.txnOperationsMax ? writes : 0;
}

function mayParse(command: Command): boolean {
  if (command.type !== 'txn') return false;
  const isOpaque = ({ type }: { type: string }): boolean => type === 'store' || type === 'delete';
  return command.guards.some(({ type }) => type === 'field') || ![...command.thenDo, ...command.elseDo].every(isOpaque);
}
