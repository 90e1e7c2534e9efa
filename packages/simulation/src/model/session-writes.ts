/** What each write does to sessions. It shares only protocol helpers with the state machine. */
import {
  type ClientCommand,
  type CollectionKind,
  databaseOf,
  dataOfFields,
  decodeMemberChanges,
  decodeNumber,
  type Effect,
  type EndCause,
  encodeNumber,
  type FieldValue,
  type Guard,
  isSameValue,
  loadedTag,
  type MemberChange,
  type RefreshCommand,
  type RequestOf,
  readFields,
  type Scope,
  sinceVersion,
  storeCommand,
  type UserLimit,
} from '@holdfast/protocol';
import { causeInTransaction, causeOfRevocation, type Ended } from './endings.ts';
import { isLive, isWithin, type Session, type State } from './history.ts';
import { isDeletion, policyOf, staysDeleted } from './policies.ts';
import { changeTree } from './trees.ts';

/** An expected result or failure. Omitted fields are not compared. */
export type Expected =
  { readonly ok: true; readonly answer: object } | { readonly ok: false; readonly failure: object };

type CauseOf = (id: string, session: Session) => EndCause | undefined;
type Fields = Map<string, Uint8Array | undefined>;

/** Thrown when a command fails. It is not an `Error`, because capturing stack traces is slow. */
class ExpectedFailure {
  readonly failure: object;

  constructor(failure: object) {
    this.failure = failure;
  }
}

/** Executes one command against a state, and collects its changes. */
export class Write {
  readonly changes = new Map<string, Session | undefined>();
  /** The events that a watch must report, except touches and expiries. */
  readonly events: {
    readonly type: string;
    readonly id: string;
    readonly user: string | null;
    readonly cause?: string;
  }[] = [];
  /** The sessions that this command has deleted under a policy, with the time. Undefined ends an earlier deletion. */
  readonly deletions = new Map<string, number | undefined>();
  readonly ended: Ended[] = [];
  /** Why a `delete` ends a session, which depends on the transaction or Redis command. Undefined if it moves. */
  causeOfDelete: CauseOf = () => 'deleted';
  /** The ID of each write that a policy has dropped. */
  readonly dropped: string[] = [];
  /** A policy has refused the command. */
  isRefused = false;
  /** The sessions on which the running transaction depends. */
  #guarded: readonly string[] = [];
  readonly #state: State;
  readonly #revision: number;
  readonly #scope: Scope | undefined;

  /** @param revision the revision that the command's changes get */
  constructor(state: State, revision: number, scope?: Scope) {
    this.#state = state;
    this.#revision = revision;
    this.#scope = scope;
  }

  /** Returns undefined if the command's type is not a session write. */
  run(command: ClientCommand | RefreshCommand): Expected | undefined {
    try {
      const result = this.#run(command);
      return result && { ok: true, answer: result };
    } catch (error) {
      if (!(error instanceof ExpectedFailure)) throw error;
      this.changes.clear();
      this.deletions.clear();
      this.events.length = 0;
      this.ended.length = 0;
      this.dropped.length = 0;
      return { ok: false, failure: error.failure };
    }
  }

  /** Applies the effects that the leader has logged for Redis commands. */
  applyEffects(effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type === 'touch') this.#touch(effect, true);
      else if (effect.type !== 'collection') this.#run(effect);
      else this.#storeTree(effect.store, effect.kind, effect.source, decodeMemberChanges(effect.store.data));
    }
  }

  remove(ids: Iterable<string>, causeOf: CauseOf = () => 'deleted'): number {
    let deleted = 0;
    for (const id of ids) {
      const session = this.#get(id);
      if (session === undefined) continue;
      this.changes.set(id, undefined);
      this.deletions.set(id, isDeletion(this.#state, id, session.tags) ? this.#state.timeMs : undefined);
      const cause = causeOf(id, session);
      this.events.push({ type: 'delete', id, user: session.user, cause: cause ?? 'renamed' });
      if (cause !== undefined) this.ended.push({ id, session, cause });
      deleted += 1;
    }
    return deleted;
  }

  #run(command: ClientCommand | RefreshCommand): object | undefined {
    switch (command.type) {
      case 'store':
        return this.#store(command, { data: Uint8Array.from(command.data) });
      case 'touch':
        return this.#touch(command, false);
      case 'refresh':
        return { isFound: this.#get(command.id) !== undefined && this.#touch(command, true) !== undefined };
      case 'persist':
        return this.#put(command.id, this.#restarted({ ...this.#require(command.id), ttlMs: null }));
      case 'patch': {
        const { id, ifRevision, set, unset } = command;
        if (ifRevision !== null) this.#requireRevision(id, ifRevision);
        return this.#revise(id, this.#withFields(this.#require(id), wantedBy(set, unset)).after);
      }
      case 'save':
        return this.#save(command);
      case 'increment':
        return this.#increment(command);
      case 'regenerate': {
        const session = this.#require(command.id);
        this.#requireRevision(command.newId, null);
        this.#isDropped(command.newId, true);
        this.remove([command.id], () => undefined);
        const fields = { storedRevision: this.#revision, fieldRevisions: new Map() };
        return this.#put(command.newId, { ...session, ...fields, createdRevision: this.#revision });
      }
      case 'take': {
        const session = this.#require(command.id);
        this.remove([command.id]);
        return { id: command.id, data: session.data, metadata: metadataOf(session) };
      }
      case 'delete':
        return { deleted: this.remove(command.ids, this.causeOfDelete) };
      case 'delete-unchanged': {
        let [deleted, changed] = [0, 0];
        for (const { id, revision } of command.sessions) {
          if (this.#get(id)?.revision === revision) deleted += this.remove([id], () => 'deleted-by-filter');
          else if (this.#get(id) !== undefined) changed += 1;
        }
        return { deleted, changed };
      }
      case 'delete-by-user':
      case 'revoke-sessions': {
        const prefix = 'prefix' in command ? command.prefix : '';
        const ids = this.#idsOf(command.user).filter((id) => id.startsWith(prefix));
        return { deleted: this.remove(ids, (id) => causeOfRevocation(command, id)), left: 0 };
      }
      case 'revoke-keys': {
        for (const id of command.requiredIds ?? [])
          if (!isWithin(this.#scope, id) || !this.#get(id)) throw new ExpectedFailure({ code: 'NOT_FOUND', id });
        const isKept = (id: string) =>
          command.exceptId !== null && (id === command.exceptId || command.requiredIds?.includes(id));
        const ids = this.#idsOf(command.user).filter((id) => !isKept(id) && isWithin(command, id));
        return { deleted: this.remove(ids, (id) => causeOfRevocation(command, id)), left: 0 };
      }
      case 'set-user':
        return { outcome: this.#setUser(command) };
      case 'set-tags':
        this.#requireRevision(command.id, command.ifRevision);
        return this.#put(command.id, { ...this.#require(command.id), tags: command.tags });
      case 'txn': {
        this.#guarded = command.guards.map(({ id }) => id);
        const succeeded = command.guards.every((guard) => this.#holds(guard));
        const branch = succeeded ? command.thenDo : command.elseDo;
        this.causeOfDelete = (id, { user }) => causeInTransaction(branch, id, user);
        return { succeeded, results: branch.map((part) => ({ operation: part.type, answer: this.#run(part) })) };
      }
      case 'load-members':
        return this.#loadMembers(command);
      default:
        return undefined;
    }
  }

  #store(command: RequestOf<'store'>, content: Pick<Session, 'data' | 'tree'>): object {
    const { id, ifAbsent, ifRevision } = command;
    if (ifAbsent || ifRevision !== null) this.#requireRevision(id, ifRevision);
    const before = this.#get(id);
    const kept = command.keepTtl ? before : undefined;
    const { tags, ttlMs, lifetimeMs } = kept ?? command;
    // Under a policy, a write that looks like a Redis SET keeps the user.
    const isSet = command.user === null && ifRevision === null && isString(content.data);
    const { user } = kept ?? (isSet && before && policyOf(this.#state, id) ? before : command);
    const isDropped = this.#isDropped(id, ifAbsent);
    if (!isDropped && !this.#admit(id, user, command.userLimit))
      throw new ExpectedFailure({ code: 'USER_LIMIT', user });
    const { createdAt = this.#state.timeMs, createdRevision = this.#revision } = before ?? {};
    const { data, tree } = content;
    const revision = this.#revision;
    const session: Session = {
      ...{ data, tree, user, tags, ttlMs, lifetimeMs, createdAt, expiresAt: kept?.expiresAt ?? null },
      ...{ revision, createdRevision, storedRevision: revision, fieldRevisions: new Map() },
    };
    const stored = kept === undefined ? this.#restarted(session) : session;
    return isDropped ? metadataOf(stored) : this.#put(id, stored);
  }

  /** Whether a policy drops the creation of a session. A command that has removed it itself only replaces it. */
  #isDropped(id: string, isConditional: boolean): boolean {
    if (this.changes.has(id) || !staysDeleted(this.#state, id)) return false;
    this.isRefused = isConditional || this.#guarded.includes(id);
    if (this.isRefused) throw new ExpectedFailure({ code: 'VALIDATION' });
    this.dropped.push(id);
    return true;
  }

  #setUser({ id, user, userLimit }: RequestOf<'set-user'>): string {
    if (user !== null && policyOf(this.#state, id) === undefined) throw new ExpectedFailure({ code: 'VALIDATION' });
    const session = this.#get(id);
    if (session === undefined) return 'missing';
    if (!this.#admit(id, user, userLimit, 'set-user')) {
      this.ended.push({ id, session: { ...session, user }, cause: 'rejected' });
      this.remove([id], () => (session.user === null ? 'rejected' : 'user-removed'));
      return 'rejected';
    }
    if (session.user !== user) this.#put(id, { ...session, user });
    return 'set';
  }

  /**
   * Stores the collection `source` with `changes` applied. Reads `source` from the state before this command, which may
   * already have renamed that key.
   */
  #storeTree(store: RequestOf<'store'>, kind: CollectionKind, source: string | null, changes: Iterable<MemberChange>) {
    const members = source === null ? [] : (this.#state.get(source)?.tree?.members ?? []);
    return this.#store(store, changeTree(kind, members, changes));
  }

  #touch({ id, ttlMs }: { readonly id: string; readonly ttlMs: number | null }, isChange: boolean): object {
    const before = this.#require(id);
    const after = this.#restarted({ ...before, ttlMs: ttlMs ?? before.ttlMs });
    return isChange || after.ttlMs !== before.ttlMs ? this.#put(id, after) : this.#revise(id, after);
  }

  #save({ id, baseRevision, ownChanges, set, unset, policy, labels, ...expiry }: RequestOf<'save'>): object {
    const before = this.#get(id);
    if (before === undefined || before.createdRevision > baseRevision) return { metadata: null, conflicts: 0 };
    const wanted = wantedBy(set, unset);
    if (policy === 'last-write') for (const name of fieldsOf(before).keys()) wanted.set(name, wanted.get(name));
    const { after, changed } = this.#withFields(before, wanted);
    const conflicts = changed.filter((name) => {
      const seen = Math.max(baseRevision, ownChanges.findLast(({ field }) => field === name)?.revision ?? 0);
      return (before.fieldRevisions.get(name) ?? before.storedRevision) > seen;
    }).length;
    if (policy === 'reject' && conflicts > 0) this.#requireRevision(id, null);
    const { user, tags } = labels ?? before;
    if (!this.#admit(id, user, labels?.userLimit ?? null)) throw new ExpectedFailure({ code: 'USER_LIMIT', user });
    const [ttlMs, lifetimeMs] = [expiry.ttlMs ?? before.ttlMs, expiry.lifetimeMs ?? before.lifetimeMs];
    const isSame = ttlMs === before.ttlMs && lifetimeMs === before.lifetimeMs && user === before.user;
    const revision = isSame && tags.join() === before.tags.join() ? after.revision : this.#revision;
    const saved = this.#restarted({ ...after, user, tags, ttlMs, lifetimeMs, revision });
    return { metadata: this.#revise(id, saved), conflicts };
  }

  #increment({ id, field, by, create, ttlMs }: RequestOf<'increment'>): object {
    if (create && this.#get(id) === undefined) {
      const data = dataOfFields(new Map([[field, encodeNumber(by)]]));
      return { value: by, metadata: this.#store({ ...storeCommand(id, data, {}), ttlMs }, { data }) };
    }
    const before = this.#require(id);
    const current = decodeNumber(fieldsOf(before).get(field) ?? encodeNumber(0));
    if (current === undefined) throw new ExpectedFailure({ code: 'VALIDATION' });
    const { after } = this.#withFields(before, new Map([[field, encodeNumber(current + by)]]));
    return { value: current + by, metadata: this.#revise(id, after) };
  }

  #loadMembers({ id, ifRevision, kind, base, ttlMs, tags, members }: RequestOf<'load-members'>): object {
    const source = base === null ? undefined : this.#get(base.id);
    if (base !== null && (source?.revision !== base.revision || source.tree === undefined))
      throw new ExpectedFailure({ code: 'NOT_FOUND', id: base.id });
    this.#requireRevision(id, ifRevision);
    this.#isDropped(id, true);
    if (source !== undefined && source.tree?.kind !== kind) throw new ExpectedFailure({ code: 'VALIDATION' });
    if (base !== null && base.id !== id) this.remove([base.id]);
    const size = source?.tree?.members.length ?? 0;
    const changes = members.map(
      (member, i): MemberChange =>
        kind === 'list' ? { type: 'insert', rank: size + i, value: member.value } : { type: 'put', ...member },
    );
    const tag = loadedTag({ revision: this.#revision, expiresAt: ttlMs && this.#state.timeMs + ttlMs });
    const store = { ...storeCommand(id, new Uint8Array(0), { tags: [...tags, tag] }), ttlMs };
    return this.#storeTree(store, kind, base?.id ?? null, changes);
  }

  /** Enforces the per-user session limit before `user` gets a session. Returns false if it rejects the session. */
  #admit(id: string, user: string | null, limit: UserLimit | null, by?: 'set-user'): boolean {
    if (user === null || limit === null || this.#get(id)?.user === user) return true;
    const isCounted = (other: string): boolean => by === undefined || databaseOf(other) === databaseOf(id);
    const others = this.#idsOf(user).filter((other) => other.startsWith(limit.prefix ?? '') && isCounted(other));
    if (others.length < limit.sessions) return true;
    if (limit.whenFull === 'reject') return false;
    const age = (other: string): number => this.#get(other)?.createdRevision ?? 0;
    const isByTime = by !== undefined || this.#state.version >= sinceVersion.oldestByTime;
    const timeMs = (other: string): number => (isByTime ? (this.#get(other)?.createdAt ?? 0) : 0);
    others.sort((a, b) => timeMs(a) - timeMs(b) || age(a) - age(b) || (a < b ? -1 : 1));
    this.remove(others.slice(0, others.length + 1 - limit.sessions), () => 'user-limit');
    return true;
  }

  #idsOf(user: string): string[] {
    const ids = new Set([...this.#state.ids(), ...this.changes.keys()]);
    return [...ids].filter((id) => this.#get(id)?.user === user && isWithin(this.#scope, id));
  }

  #holds(guard: Guard): boolean {
    const session = this.#get(guard.id);
    if (guard.type === 'revision') return session?.revision === guard.revision;
    if (guard.type !== 'field') return (session !== undefined) === (guard.type === 'exists');
    const value = session !== undefined && isMap(session) ? fieldsOf(session).get(guard.field) : undefined;
    return value !== undefined && isSameValue(value, guard.value);
  }

  #withFields(before: Session, wanted: Fields): { readonly after: Session; readonly changed: string[] } {
    const fields = fieldsOf(before);
    const changed = [...wanted].flatMap(([name, value]) => {
      const old = fields.get(name);
      return (old === undefined || value === undefined ? old === value : isSameValue(old, value)) ? [] : [name];
    });
    if (changed.length === 0) return { after: before, changed };
    const fieldRevisions = new Map(before.fieldRevisions);
    for (const name of changed) {
      fields.set(name, wanted.get(name));
      fieldRevisions.set(name, this.#revision);
    }
    const after = { ...before, data: dataOfFields(fields), tree: undefined, fieldRevisions, revision: this.#revision };
    return { after, changed };
  }

  /** Returns the session with its TTL counted from now. */
  #restarted(session: Session): Session {
    const { ttlMs, lifetimeMs, createdAt } = session;
    const never = Number.POSITIVE_INFINITY;
    const endMs = Math.min(this.#state.timeMs + (ttlMs ?? never), createdAt + (lifetimeMs ?? never));
    return { ...session, expiresAt: endMs === never ? null : endMs };
  }

  /**
   * Stores `after`. If it has this command's revision and differs from the current session, that is a change, with an
   * event. Otherwise it is a touch: it is stored only if the expiry has moved, and emits no event.
   */
  #revise(id: string, after: Session): object {
    if (after.revision === this.#revision && after !== this.#get(id) && this.#differs(id, after))
      return this.#put(id, after);
    if (after.expiresAt !== this.#get(id)?.expiresAt) this.changes.set(id, after);
    return metadataOf(after);
  }

  /** Whether `after` changes the session. Operations of one transaction share a revision, so the data is compared too. */
  #differs(id: string, after: Session): boolean {
    const before = this.#get(id);
    return before?.revision !== after.revision || before.data !== after.data;
  }

  #put(id: string, session: Session): object {
    const after = { ...session, revision: this.#revision };
    const before = this.#get(id);
    if (before !== undefined && before.user !== after.user)
      this.ended.push({ id, session: before, cause: 'user-removed' });
    const drafted = this.changes.get(id);
    if (before === undefined && drafted !== undefined) this.ended.push({ id, session: drafted, cause: 'expired' });
    this.events.push({ type: before === undefined ? 'create' : 'update', id, user: after.user });
    this.changes.set(id, after);
    this.deletions.delete(id);
    return metadataOf(after);
  }

  #get(id: string): Session | undefined {
    const session = this.changes.has(id) ? this.changes.get(id) : this.#state.get(id);
    return isLive(session, this.#state.timeMs) ? session : undefined;
  }

  #require(id: string): Session {
    const session = this.#get(id);
    if (session === undefined) throw new ExpectedFailure({ code: 'NOT_FOUND', id });
    return session;
  }

  /** @param revision null: the session must be absent */
  #requireRevision(id: string, revision: number | null): void {
    const currentRevision = this.#get(id)?.revision ?? null;
    if (currentRevision !== revision) throw new ExpectedFailure({ code: 'CONFLICT', id, currentRevision });
  }
}

/** Omits what the model does not track, such as sizes and read counts. */
export function metadataOf({ createdAt, expiresAt, ttlMs, lifetimeMs, revision, user, tags }: Session): object {
  return { createdAt, expiresAt, ttlMs, lifetimeMs, revision, user, tags };
}

function isMap({ data: [token = 0] }: Session): boolean {
  return token >> 4 === 0x8 || token === 0xde || token === 0xdf;
}

/** Whether the data is text or bytes. */
function isString([token = 0]: Uint8Array): boolean {
  return token >> 5 === 0b101 || [0xc4, 0xc5, 0xc6, 0xd9, 0xda, 0xdb].includes(token);
}

function fieldsOf(session: Session): Fields {
  if (!isMap(session)) throw new ExpectedFailure({ code: 'VALIDATION' });
  const { data } = session;
  return new Map([...readFields(data)].map(([name, { valueStart, end }]) => [name, data.subarray(valueStart, end)]));
}

function wantedBy(set: readonly FieldValue[], unset: readonly string[]): Fields {
  const wanted: Fields = new Map(set.map(({ field, value }) => [field, value]));
  for (const field of unset) wanted.set(field, undefined);
  return wanted;
}
