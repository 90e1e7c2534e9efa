import {
  type ClientCommand,
  decodeCommandBody,
  definitionOfWrite,
  isDeletion,
  isRequestError,
  limits,
} from '@holdfast/protocol';
import type { Identity } from '../identity/identity.ts';
import type { OpenRequest } from '../requests/open-request.ts';

/** What a write could do if it were applied late. */
export interface LateEffects {
  /** The sessions that the write may create, or change after they were created again. */
  readonly ids: readonly string[];
  readonly createdIds: readonly string[];
  /** Those of `createdIds` that keep whichever user they have, so that any user's login may evict them. */
  readonly anyUserIds: readonly string[];
  /** The users to whom the write may assign a session. */
  readonly users: readonly string[];
}

interface AbandonedWrite extends LateEffects {
  readonly identity: Identity;
  readonly sequence: number;
}

/**
 * Tracks writes that ended with an unknown outcome. A frozen node may still propose one, and so recreate a session that
 * this client has since deleted. To prevent that, the deletion fences the write: it raises `lowestUnanswered` above
 * the write's sequence number, and the cluster refuses writes below that watermark. `Fences` delivers the watermark.
 */
export class AbandonedWrites {
  /** How many writes that may create a session were ever abandoned. */
  creations = 0;
  readonly #fencesAll: boolean;
  #writes: AbandonedWrite[] = [];

  /**
   * @param fencesAll makes every new write fence all abandoned writes. A client inside a Redis proxy needs this,
   *   because its writes do not list the sessions that they affect in `ids`.
   */
  constructor(fencesAll = false) {
    this.#fencesAll = fencesAll;
  }

  add(request: OpenRequest): void {
    const { identity, sequence, operation } = request;
    if (identity === undefined || (isDeletion(operation) && !this.#fencesAll)) return;
    // Bound the list by dropping writes that are already below the watermark or no longer abandoned.
    if (this.#writes.length >= 3 * limits.clientWindow) this.#prune(identity);
    if (this.#writes.some((write) => write.sequence === sequence && write.identity === identity)) return;
    const effects = lateEffectsOf(request);
    if (effects === undefined) return;
    if (effects.createdIds.length > 0) this.creations += 1;
    this.#writes.push({ identity, sequence, ...effects });
  }

  /**
   * Raises the `lowestUnanswered` watermark past the abandoned writes that could undo this request.
   * @returns false if the request must wait, because an older write is still pending
   */
  fence(request: OpenRequest, identity: Identity): boolean {
    if (this.#writes.length === 0) return true;
    return this.#threatsTo(request, identity).every(({ sequence }) => identity.giveUpThrough(sequence));
  }

  /** Whether the cluster must confirm the watermark before this request is sent. A proxy reveals no request IDs. */
  needsFence(request: OpenRequest, identity: Identity): boolean {
    return this.#writes.length > 0 && !this.#fencesAll && this.#threatsTo(request, identity).length > 0;
  }

  /** Forgets a write whose retry has succeeded. */
  remove({ identity, sequence }: OpenRequest): void {
    this.#writes = this.#writes.filter((write) => write.sequence !== sequence || write.identity !== identity);
  }

  #threatsTo(request: OpenRequest, identity: Identity): AbandonedWrite[] {
    // Every write is decoded while the list has entries, so let it empty without scanning it for each write.
    const [oldest] = this.#writes;
    if (oldest !== undefined && !this.#isLive(oldest, identity)) this.#prune(identity);
    const mayUndo = this.#fencesAll ? () => true : undoTest(request);
    if (mayUndo === undefined) return [];
    this.#prune(identity);
    // A retry keeps its place before newer writes. Fencing those would expire its own request ID.
    const end = request.identity === identity ? request.sequence : Number.POSITIVE_INFINITY;
    return this.#writes.filter((write) => write.sequence < end && mayUndo(write));
  }

  #isLive({ identity, sequence }: AbandonedWrite, current: Identity): boolean {
    if (identity !== current) return false;
    return identity.isAbandoned(sequence) || (!this.#fencesAll && identity.isUnconfirmed(sequence));
  }

  #prune(identity: Identity): void {
    this.#writes = this.#writes.filter((write) => this.#isLive(write, identity));
  }
}

/** Undefined if the write is malformed, as plain JavaScript can make it. The node refuses such a write. */
function commandOf({ operationCode, body }: OpenRequest): ClientCommand | undefined {
  try {
    return decodeCommandBody(operationCode, body) as ClientCommand;
  } catch (error) {
    if (isRequestError(error)) return undefined;
    throw error;
  }
}

/** Undefined if the write is malformed. */
export function lateEffectsOf(request: OpenRequest): LateEffects | undefined {
  const command = commandOf(request);
  if (command === undefined) return undefined;
  const { isHarmlessLate, createdIdsOf, usersOf } = definitionOfWrite(command);
  return {
    ids: isHarmlessLate ? [] : request.ids,
    createdIds: createdIdsOf(command),
    anyUserIds: anyUserIdsOf(command),
    users: usersOf(command).map(({ user }) => user),
  };
}

function anyUserIdsOf(command: ClientCommand): readonly string[] {
  if (command.type === 'txn') return [...command.thenDo, ...command.elseDo].flatMap(anyUserIdsOf);
  return command.type === 'store' && command.keepTtl ? definitionOfWrite(command).createdIdsOf(command) : [];
}

/**
 * Tests whether an abandoned write could undo a request's deletions; undefined if it has none. The client does not
 * know whose session an ID is, so any write that may create one could undo a deletion by user. A login that
 * evicts sessions fences only the writes that may be its own user's, because logins are frequent, and a fenced write
 * cannot be retried.
 */
export function undoTest(request: OpenRequest): ((write: LateEffects) => boolean) | undefined {
  const command = commandOf(request);
  if (command === undefined) return undefined;
  const { deletedIdsOf, usersOf } = definitionOfWrite(command);
  const deleted = new Set(deletedIdsOf(command));
  const changes = usersOf(command);
  const revoked = changes.filter((change) => change.action === 'revoke');
  const evicted = changes
    .filter((change) => change.action === 'assign')
    .filter(({ limit }) => limit?.whenFull === 'drop-oldest');
  if (deleted.size === 0 && revoked.length === 0 && evicted.length === 0) return undefined;
  return ({ ids, createdIds, anyUserIds, users }) =>
    ids.some((id) => deleted.has(id)) ||
    evicted.some(
      ({ user, limit }) => users.includes(user) || anyUserIds.some((id) => id.startsWith(limit?.prefix ?? '')),
    ) ||
    revoked.some(({ user, prefix }) => users.includes(user) || createdIds.some((id) => id.startsWith(prefix)));
}
