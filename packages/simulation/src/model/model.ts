import type { Principal } from '@holdfast/frontend';
import {
  type Actor,
  type ClientCommand,
  type Command,
  decodeCommandBody,
  type EffectsCommand,
  type EffectsResult,
  isRetryable,
  limits,
  type RefreshCommand,
  type RequestIdentity,
  type RequestOf,
  type Scope,
  scopeOfCommand,
  sinceVersion,
} from '@holdfast/protocol';
import { decodeOutput } from '@holdfast/redis/simulated';
import type { ApplyObserver, Reply, SessionMachine } from '@holdfast/sessions';
import { Violation } from '../invariants/violation.ts';
import { isRefusal, type Resp } from '../redis/resp-client.ts';
import { Actors } from './actors.ts';
import { matches, show } from './compare.ts';
import { CROWDED_USER_PREFIX, type Deletion, idsNamedBy, isLogin, possiblyByUser } from './deletions.ts';
import { causeInEffects, causeOfRevocation, Endings } from './endings.ts';
import { History, type Position } from './history.ts';
import { Account, nameOfCommand, nameOfUnit, requestIdOf } from './ledger.ts';
import { checkLoginEvictions, checkLoginTags } from './login-evictions.ts';
import { describeKey, keyOfSession, PlainKeyspace } from './plain-keyspace.ts';
import { staysDeleted } from './policies.ts';
import { PolicyHistory } from './policy-history.ts';
import { isSameReply, respOf, type Unit, UnitRun } from './redis-units.ts';
import { checkRights, unitsIn } from './requested-units.ts';
import { type Restore, RestoreOracle, type RevisionOf } from './restore-oracle.ts';
import { type Expected, Write } from './session-writes.ts';

/** Errors from limits that the model does not track. It accepts them for any command that has changed nothing. */
const limitCodes = ['OVERLOADED', 'TOO_LARGE', 'QUOTA_EXCEEDED', 'CLIENT_EXPIRED', 'NOT_SUPPORTED', 'RESULT_DROPPED'];

/** The start of a log entry, or the end of a command or restore. */
interface Point {
  readonly position: Position;
  readonly index: number;
  readonly revision: number;
  readonly timeMs: number;
}

/** A command that the state machine has just applied. */
interface Step {
  readonly identity: RequestIdentity | undefined;
  readonly reply: Reply;
  /** The revision of the command's changes, if it made any. */
  readonly revision: number;
  readonly isStored: (id: string) => boolean;
  readonly version: number;
}

/**
 * The reference model. It observes each log entry when the first node applies it, and computes replies and changes
 * itself. It copies those that it cannot predict, such as evictions. It keeps all past states, so that a client's reply
 * can be checked against the states between its call and its return.
 */
export class Model {
  readonly #history = new History();
  readonly oracle = new RestoreOracle(this.#history);
  readonly policies = new PolicyHistory(this.#history);
  readonly endings = new Endings(this.#history);
  readonly actors = new Actors();
  /** The points in the history to which a backup can be restored, in order. */
  readonly points: Point[] = [];
  /** The running nodes' state machines. If a restore may either keep or drop a session, the model copies their choice. */
  machines = (): readonly SessionMachine[] => [];
  /** The events that a watch must report, except touches and expiries. */
  readonly events: (Write['events'][number] & Partial<Actor> & { readonly revision: number })[] = [];
  /** The revision of each reported expiry event, keyed by the session's revision and ID, to detect duplicates. */
  readonly expiries = new Map<string, number>();
  /** The revision before each restore that brought sessions back. No watch may continue past one. */
  readonly restoredAfter: number[] = [];
  /** Each token's rights at creation, by name. They override any rights that a request claims. */
  readonly tokens = new Map<string, Principal>();
  readonly #accounts = new Map<string, Account>();
  /** The encoded Redis commands of each request, by request ID. The log has only their effects. */
  readonly #inputs = new Map<string, Uint8Array>();
  readonly #applied = new Set<string>();
  readonly #hasExactConflicts: boolean;
  readonly #fail: (error: unknown) => void;
  #index = 0;
  /** A restore that is committed in the log, but may not have taken effect on any node yet. */
  #committed: Restore | undefined;
  /** The model has stopped checking, because a test restored a backup whose contents it does not know. */
  #isLost = false;

  /** @param hasExactConflicts false if the state machine keeps so few field revisions that it reports false conflicts */
  constructor(hasExactConflicts: boolean, fail: (error: unknown) => void) {
    this.#hasExactConflicts = hasExactConflicts;
    this.#fail = fail;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  /** The history, updated with any restore that a node has finished. Call this getter again after every `await`. */
  get history(): History {
    this.followRestore();
    return this.#history;
  }

  /** Adds a finished restore to the history. Call before a node exits, because no other node may have finished it yet. */
  followRestore(): void {
    if (this.#committed === undefined) return;
    const machine = this.machines().find(
      ({ appliedIndex, restores }) => appliedIndex >= this.#index && !restores.isMoving,
    );
    const isDone = machine?.restores.outcome(this.#committed.id).state === 'done';
    if (machine !== undefined) this.#completeRestore(isDone, (id) => machine.get(id)?.revision);
  }

  positionAt(fits: (point: Point) => boolean): Position {
    return (this.history && this.points.findLast(fits)?.position) ?? 0;
  }

  /** Registers a client's call. Returns undefined if an identical request is still pending. */
  open(name: string, sender: Actor, describe: () => string): Account | undefined {
    const account = this.#accounts.get(name) ?? new Account(describe);
    if (account.isPending) return undefined;
    this.#accounts.set(name, account);
    account.begin(sender);
    return account;
  }

  /**
   * Stops matching writes to calls. The simulator's own requests at the end of a run could otherwise be mistaken for
   * duplicates of a client's.
   */
  closeAccounts(): void {
    this.#accounts.clear();
  }

  noteWrite(identity: RequestIdentity, input: Uint8Array | undefined): void {
    if (input !== undefined) this.#inputs.set(requestIdOf(identity), input);
  }

  readonly observer: ApplyObserver = (index, state, revisionOf, tombstoneOf) => {
    if (index <= this.#index || this.#isLost) return undefined;
    this.#completeRestore(state.restore?.phase === 'done', revisionOf);
    // Policies outlast a recovery that drops all sessions, after which a new model begins.
    const policies = this.#index === 0 ? state.policies.list(0) : this.#history.at().policies;
    this.#index = index;
    this.#history.add({ timeMs: state.logTimeMs, wallOffsetMs: state.wallOffsetMs, version: state.version, policies });
    this.policies.settle(tombstoneOf);
    let { revision } = state;
    const isStored = (id: string): boolean => revisionOf(id) !== undefined;
    this.#addPoint(revision);
    return (command, identity, reply) => {
      try {
        const step = { identity, reply, revision: revision + 1, isStored, version: state.version };
        if ('type' in command && !this.#isLost) this.#follow(command, step, state.revision > revision);
        this.policies.settle(tombstoneOf);
      } catch (error) {
        this.#fail(error);
      }
      ({ revision } = state);
      this.#addPoint(revision);
    };
  };

  /** Checks that the state at `position` has exactly the changes that the model's Redis commands made to `keyspace`. */
  checkKeys(keyspace: PlainKeyspace, position: Position, changed: Iterable<string>, describe: () => string): void {
    const [before, after] = [this.#history.at(position - 1), this.#history.at(position)];
    for (const id of new Set([...keyspace.written, ...changed])) {
      keyspace.has(id);
      const session = after.get(id);
      const [expected, actual] = [keyspace.keys.get(id), keyOfSession(session)].map((key) =>
        describeKey(key, after.timeMs),
      );
      const isRevived =
        keyspace.ended.has(id) && session && session.createdRevision === before.get(id)?.createdRevision;
      if (expected === actual && keyspace.staysDeleted(id) !== staysDeleted(after, id)) {
        const problem = keyspace.staysDeleted(id) ? 'can be created again' : 'stays deleted';
        throw new Violation('effects match the model', `after ${describe()}, ${show(id)} ${problem}`);
      }
      if (expected === actual && !isRevived) continue;
      const problem = isRevived ? 'the session that was deleted' : `${show(actual)}; expected ${show(expected)}`;
      throw new Violation('effects match the model', `after ${describe()}, ${show(id)} holds ${problem}`);
    }
  }

  #addPoint(revision: number): void {
    const { position } = this.#history;
    this.points.push({ position, index: this.#index, revision, timeMs: this.#history.at().timeMs });
  }

  /** @param isDone false if a later deletion in the same log entry invalidated the `restore-commit`, which must be resent */
  #completeRestore(isDone: boolean, revisionOf: RevisionOf): void {
    const restore = this.#committed;
    this.#committed = undefined;
    if (restore === undefined || !isDone) return;
    const { revision } = this.points.at(-1) as Point;
    try {
      this.oracle.complete(restore, revision, revisionOf);
      this.policies.noteRestore(restore);
      this.endings.addRestore(this.#history.at().timeMs);
      if (restore.outcome?.restored.size) this.restoredAfter.push(revision);
      // The restore has raised the revision by an unknown amount. Adding 0.5 sorts this point after the old revision.
      this.#addPoint(revision + 0.5);
    } catch (error) {
      this.#fail(error);
    }
  }

  #followCommit(restoreId: string, { reply }: Step): void {
    const restore = this.oracle.restores.get(restoreId);
    if (!reply.ok) return;
    if (restore === undefined) this.#isLost = true;
    else if (restore.outcome === undefined) this.#committed = restore;
  }

  #followCutoff({ reply }: Step): void {
    if (!reply.ok) return;
    const { revision } = reply.answer as { revision: number };
    if (revision > 0) this.oracle.cutoff = this.positionAt((point) => point.revision <= revision);
    this.policies.noteCutoff(revision);
  }

  #followPolicy(command: RequestOf<'set-policy' | 'remove-policy'>, { reply }: Step): void {
    if (reply.ok && !matches({ existed: this.policies.change(command) }, reply.answer))
      throw new Violation('replies match the model', `${show(command)} returns ${show(reply)}`);
  }

  #follow(command: Command, step: Step, hasChanged: boolean): void {
    const { identity, reply } = step;
    const id = identity && requestIdOf(identity);
    const isRepeat = id !== undefined && this.#applied.has(id);
    if (hasChanged && (isRepeat || !reply.ok)) {
      throw new Violation(isRepeat ? 'commands once' : 'errors are true', `${show(command)} writes: ${show(reply)}`);
    }
    if (isRepeat || (!reply.ok && limitCodes.includes(reply.failure.code))) return;
    if (id !== undefined && (reply.ok || !isRetryable(reply.failure))) this.#applied.add(id);
    if (command.type === 'restore-commit') this.#followCommit(command.restoreId, step);
    else if (command.type === 'drop-tombstones') this.#followCutoff(step);
    else if (command.type === 'flush') this.oracle.flushed(command.sparesLogins === true);
    else if (command.type === 'set-wall-offset')
      this.#history.add({ ...this.#history.at(), wallOffsetMs: command.wallOffsetMs });
    else if (command.type === 'set-policy' || command.type === 'remove-policy') this.#followPolicy(command, step);
    else if (command.type === 'effects') this.#followEffects(command, step);
    else if (command.type === 'evict') this.#followRemovals(command.ids, step);
    else if (command.type === 'scoped-write' || command.type === 'scoped-delete')
      this.#followWrite(
        decodeCommandBody(command.operationCode, command.body) as ClientCommand,
        step,
        scopeOfCommand(command),
      );
    else this.#followWrite(command as ClientCommand, step);
  }

  #followWrite(command: ClientCommand | RefreshCommand, step: Step, scope?: Scope): void {
    const { reply } = step;
    const { left = 0 } = reply.ok ? (reply.answer as { left?: number }) : {};
    let write = new Write(this.#history.at(), step.revision, scope);
    let expected = write.run(left === 0 ? command : this.#withoutLast(command, left));
    if (expected === undefined) return;
    if (left > 0 && this.#mayMissSessions(command, step)) {
      // Take the removed sessions from the state machine.
      const removed = [...write.changes.keys()].filter((id) => !step.isStored(id));
      write = new Write(this.#history.at(), step.revision);
      expected = {
        ok: true,
        answer: { deleted: write.remove(removed, (id) => causeOfRevocation(command as RequestOf<'revoke-keys'>, id)) },
      };
    }
    if (command.type === 'save' && !this.#hasExactConflicts && hasMoreConflicts(expected, reply)) {
      expected = reply.ok
        ? {
            ok: true,
            answer: {
              ...(expected.ok && expected.answer),
              conflicts: (reply.answer as { conflicts: number }).conflicts,
            },
          }
        : reply;
      if (!reply.ok) write = new Write(this.#history.at(), step.revision);
    }
    if (!matches(expected, reply)) {
      // Accept refusals that precede execution, such as when the timestamp embedded in a client ID is in the future.
      if (!reply.ok && reply.failure.code === 'VALIDATION' && /client|version/.test(show(reply.failure))) return;
      throw new Violation(
        'replies match the model',
        `${show(command)} returns ${show(reply)}; expected ${show(expected)}`,
      );
    }
    if (write.isRefused) this.policies.counts.refusedCreations += 1;
    const order = this.#commit(write, step, idsNamedBy(command), possiblyByUser(command, scope));
    if (command.type === 'txn' && write.changes.size > 0)
      checkLoginEvictions(command, this.#history.at(order - 1), this.#history.at(order));
    if (command.type === 'set-tags' && write.changes.size > 0)
      checkLoginTags(command, this.#history.at(order - 1), this.#history.at(order));
    if (isLogin(command, write.changes.size > 0)) this.oracle.loggedIn(possiblyByUser(command, scope));
    const account = this.#accounts.get(nameOfCommand(command, scope));
    if (write.events.some(({ type }) => type === 'delete'))
      this.actors.checkEnding(step.identity, account?.senders ?? [], command);
    if (command.type === 'store' && command.userLimit === null) this.actors.checkPlain(step.identity, command);
    account?.apply({ order, hasWritten: write.changes.size > 0, expected, isPartial: left > 0 });
  }

  /** A deletion by user can miss unindexed sessions. */
  #mayMissSessions(command: ClientCommand | RefreshCommand, { revision }: Step): boolean {
    if (command.type !== 'delete-by-user' && command.type !== 'revoke-sessions' && command.type !== 'revoke-keys')
      return false;
    if (command.user.startsWith(CROWDED_USER_PREFIX)) return true;
    const inEveryScope = new Write(this.#history.at(), revision);
    inEveryScope.run({ type: 'delete-by-user', user: command.user });
    return inEveryScope.changes.size > limits.sessionsPerUserMax;
  }

  /** Drops the last `left` keys from a deletion that stopped before reaching them. */
  #withoutLast(command: ClientCommand | RefreshCommand, left: number): ClientCommand | RefreshCommand {
    if (command.type === 'delete-unchanged') return { ...command, sessions: command.sessions.slice(0, -left) };
    if (command.type !== 'delete') return command;
    const rest = { type: 'delete', ids: command.ids.slice(-left) } as const;
    const name = nameOfCommand(rest);
    // The node deletes the remaining keys with a follow-up request, so allow that request one more write. Otherwise, if
    // a client sends an identical request, the two would be reported as one write applied twice.
    if (this.#accounts.has(nameOfCommand(command)) && !this.#accounts.has(name))
      this.#accounts.set(name, new Account(() => show(rest)));
    this.#accounts.get(name)?.allowOneMore(this.#accounts.get(nameOfCommand(command))?.senders ?? []);
    return { ...command, ids: command.ids.slice(0, -left) };
  }

  /** Copies an eviction's result from the state machine. The `quotas` workload checks the choice of victims. */
  #followRemovals(ids: readonly string[], step: Step): void {
    const write = new Write(this.#history.at(), step.revision);
    write.remove(
      ids.filter((id) => !step.isStored(id)),
      () => 'evicted',
    );
    write.deletions.clear();
    this.#commit(write, step);
    this.policies.noteRemovals(write.changes.keys());
  }

  #followEffects(command: EffectsCommand, step: Step): void {
    const { operations, causes, output, revision } = command;
    if (!step.reply.ok || (step.reply.answer as EffectsResult).outcome !== 'applied') return;
    if (!operations.some(({ type }) => type === 'delete')) this.actors.checkPlain(step.identity, command);
    // A batch of plain SETs is logged without running on the leader, so treat each as a native store.
    if (revision === null && operations.every(({ type }) => type === 'store')) {
      const reply = { ok: true, operation: 'store', answer: {} } as const;
      for (const store of operations as ClientCommand[]) {
        const write = new Write(this.#history.at(), step.revision);
        write.run(store);
        const order = this.#commit(write, step);
        this.#accounts.get(nameOfCommand(store))?.apply({ order, hasWritten: true, expected: reply });
      }
      return;
    }
    for (const { id, cause } of causes) if (cause === 'flush') this.oracle.checkFlushOf(id);
    const keyspace = new PlainKeyspace(this.#history.at());
    const write = new Write(this.#history.at(), step.revision);
    write.causeOfDelete = (id, { user }) => causeInEffects(command, id, user);
    write.applyEffects(operations);
    const dropped = causes.flatMap(({ id, cause }) => (cause === 'dropped' ? id : []));
    if (write.dropped.length > 0)
      throw new Violation('effects match the model', `the leader creates ${show(write.dropped)}, which stay deleted`);
    write.dropped.push(...dropped);
    const named = operations.flatMap((effect) => idsNamedBy(effect.type === 'collection' ? effect.store : effect));
    const position = this.#commit(write, step, named);
    const input = step.identity && this.#inputs.get(requestIdOf(step.identity));
    const units = input && unitsIn(input, this.tokens);
    if (units === undefined) return;
    const senders = units.flatMap((unit) => (unit === undefined ? [] : { by: unit.principal.name, reason: null }));
    if (write.events.some(({ type }) => type === 'delete')) this.actors.checkEnding(step.identity, senders, command);
    const replies = decodeOutput(output).map(({ reply }) => respOf(reply));
    // A proxy may batch the mix's commands with another workload's scripts, which use their own keys.
    const isWhole = !units.includes(undefined);
    for (const [i, reply] of replies.entries()) {
      const unit = units[i];
      if (unit === undefined || !(isWhole || this.#accounts.has(nameOfUnit(unit)))) continue;
      if (reply instanceof Error && reply.message.includes('stays deleted')) this.#checkRefusal(unit, position - 1);
      else this.#followUnit(keyspace, unit, reply, position - 1 + (i + 1) / replies.length);
    }
    const changed = isWhole ? write.changes.keys() : [];
    const describe = (): string => show(units.map((unit) => unit?.commands));
    this.checkKeys(keyspace, position, changed, describe);
    // Commands that are executed together count one dropped write for each key.
    if (isWhole && !matches([...keyspace.dropped].sort(), dropped.sort()))
      throw new Violation('dropped writes are counted', `${describe()} count ${show(dropped)}`);
  }

  /** Refused commands precede all others of their batch, so they have seen the state at `position`. */
  #checkRefusal(unit: Unit, position: Position): void {
    const run = new UnitRun(new PlainKeyspace(this.#history.at(position)), unit, true);
    run.expect(undefined);
    this.policies.counts.refusedCreations += 1;
    // Without its reply, the model cannot tell which members SPOP has removed.
    if (run.refusedId === undefined && !unit.commands.flat().includes('spop'))
      throw new Violation('errors are true', `${show(unit.commands)} is refused, but creates no deleted key`);
  }

  #followUnit(keyspace: PlainKeyspace, unit: Unit, reply: Resp, order: number): void {
    if ((reply instanceof Error && isRefusal(reply)) || (unit.isTransaction && !Array.isArray(reply))) return;
    // Skip the internal command behind WAIT, because the model does not track replication.
    if (unit.commands[0]?.[0] === 'replicas-at') return;
    const writtenBefore = [...keyspace.written];
    const run = new UnitRun(keyspace, unit, true);
    const expected = run.expect(reply);
    if (run.refusedId !== undefined)
      throw new Violation(
        'no lock on a deleted key',
        `${show(unit.commands)} returns ${show(reply)} for ${run.refusedId}`,
      );
    if (!isSameReply(expected, reply)) {
      throw new Violation(
        'replies match the model',
        `${show(unit.commands)} returns ${show(reply)}; expected ${show(expected)}`,
      );
    }
    checkRights(keyspace, unit);
    const hasWritten = keyspace.written.length > writtenBefore.length;
    this.#accounts.get(nameOfUnit(unit))?.apply({ order, hasWritten, reply, writtenBefore });
  }

  #commit(
    { changes, events, deletions, dropped, ended }: Write,
    { revision, identity, version }: Step,
    named: readonly string[] = [],
    byUser: readonly Deletion[] = [],
  ): Position {
    this.#history.add({ ...this.#history.at(), policies: this.policies.afterDrops(dropped) }, changes, deletions);
    this.policies.noteDeletions(deletions, revision);
    this.endings.add(ended, identity?.actor);
    this.oracle.written(named, changes, byUser, ended);
    for (const { cause, ...event } of events) {
      const hasDetails = cause !== undefined && version >= sinceVersion.eventDetails;
      this.events.push({ ...event, revision, ...(hasDetails && { cause, ...identity?.actor }) });
    }
    return this.#history.position;
  }
}

function hasMoreConflicts(expected: Expected, reply: Reply): boolean {
  if (!reply.ok) return reply.failure.code === 'CONFLICT';
  const conflictsIn = (result: object): number => (result as { conflicts: number }).conflicts;
  return expected.ok && conflictsIn(reply.answer) > conflictsIn(expected.answer);
}
