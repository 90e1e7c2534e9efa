import { type ClientCommand, decodeCommandBody, isDeletion, limits, type Operation } from '@holdfast/protocol';
import type { Identity } from './identity.ts';
import type { OpenRequest } from './open-request.ts';

/** Writes that do nothing to a session that does not exist. */
const updates: readonly Operation[] = ['save', 'touch', 'persist'];

interface AbandonedWrite {
  readonly identity: Identity;
  readonly sequence: number;
  /** The sessions that the write may create. */
  readonly ids: readonly string[];
  readonly users: readonly string[];
}

/**
 * Tracks writes that ended with an unknown outcome. A frozen node may still propose one, and so recreate a session that
 * this client has since deleted. To prevent that, the deletion fences the write: it carries a `lowestUnanswered` above
 * the write's sequence number, and the cluster refuses writes below that watermark.
 */
export class AbandonedWrites {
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
    if (this.#writes.length >= 2 * limits.clientWindow) this.#prune(identity);
    if (this.#writes.some((write) => write.sequence === sequence && write.identity === identity)) return;
    const ids = updates.includes(operation) ? [] : request.ids;
    this.#writes.push({ identity, sequence, ids, users: usersOf(commandOf(request)) });
  }

  /**
   * Raises the `lowestUnanswered` watermark past the abandoned writes that could undo this request.
   * @returns false if the request must wait, because an older write is still pending
   */
  fence(request: OpenRequest, identity: Identity): boolean {
    if (this.#writes.length === 0) return true;
    if (this.#fencesAll) {
      this.#prune(identity);
      return this.#writes.every(({ sequence }) => identity.giveUpThrough(sequence));
    }
    const { operation } = request;
    if (operation !== 'txn' && operation !== 'regenerate' && !isDeletion(operation)) return true;
    this.#prune(identity);
    const command = commandOf(request);
    const ids = new Set(command.type === 'txn' ? deletedIds([...command.thenDo, ...command.elseDo]) : request.ids);
    const user = 'user' in command ? command.user : null;
    return this.#writes
      .filter((write) => write.ids.some((id) => ids.has(id)) || (user !== null && write.users.includes(user)))
      .every(({ sequence }) => identity.giveUpThrough(sequence));
  }

  #prune(identity: Identity): void {
    this.#writes = this.#writes.filter((write) => write.identity === identity && identity.isAbandoned(write.sequence));
  }
}

function commandOf({ operationCode, body }: OpenRequest): ClientCommand {
  return decodeCommandBody(operationCode, body) as ClientCommand;
}

function deletedIds(commands: readonly ClientCommand[]): string[] {
  return commands.flatMap((command) => (command.type === 'delete' ? command.ids : []));
}

/** The users that a command assigns as owners of sessions. */
function usersOf(command: ClientCommand): string[] {
  if (command.type === 'txn') return [...command.thenDo, ...command.elseDo].flatMap(usersOf);
  const labels = 'labels' in command ? command.labels : command;
  return labels !== null && 'user' in labels && labels.user !== null ? [labels.user] : [];
}
