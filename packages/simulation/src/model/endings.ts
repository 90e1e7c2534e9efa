/** Which endings the history of ended sessions must and may contain. */
import type { Actor, EffectsCommand, EndCause, HistoryItem, RequestOf, TxnOperation } from '@holdfast/protocol';
import { idOf, keyOf } from '@holdfast/redis/values';
import type { History, Session } from './history.ts';

/** A session that a command has ended. */
export interface Ended {
  readonly id: string;
  readonly session: Session;
  /** `expired` if the command has also made it expire. */
  readonly cause: EndCause;
}

/** The user is null for a restore, which concerns every user. */
export type Ending = Omit<HistoryItem, 'lastAccessedAt'>;

const noDetails = { by: null, reason: null, addresses: [] } as const;
const databases = Array.from({ length: 16 }, (_, db) => db);

export class Endings {
  readonly #history: History;
  readonly #endings: Ending[] = [];
  #restoredAtMs = -1;

  constructor(history: History) {
    this.#history = history;
  }

  add(ended: readonly Ended[], actor: Actor | undefined): void {
    for (const { id, session, cause } of ended) {
      if (session.user === null) continue;
      const { timeMs } = this.#history.at();
      const addresses = session.tags.flatMap((tag) => /^address:(.*)/s.exec(tag)?.[1] ?? []);
      this.#endings.push(
        cause === 'expired' ? expiryOf(id, session) : { ...endingOf(id, session, cause, timeMs), ...actor, addresses },
      );
    }
  }

  addRestore(endedAt: number): void {
    this.#restoredAtMs = endedAt;
    this.#endings.push({
      ...noDetails,
      user: null,
      endedAt,
      cause: 'restore',
      device: null,
      db: null,
      createdAt: null,
    });
  }

  /** All endings so far. Expiries follow from the sessions' past versions. */
  all(): Ending[] {
    const expired = [...this.#history.expired()].filter(([, { user }]) => user !== null);
    return [...this.#endings, ...expired.map(([id, session]) => expiryOf(id, session))];
  }

  /** False for an expiry before a restore, which may have removed or added the session before a sweep found it. */
  readonly isCertain = ({ cause, endedAt }: Pick<Ending, 'cause' | 'endedAt'>): boolean =>
    endedAt > this.#restoredAtMs || (cause !== 'expired' && cause !== 'lifetime');
}

export function causeOfRevocation(
  command: RequestOf<'delete-by-user' | 'revoke-sessions' | 'revoke-keys'>,
  id: string,
): EndCause {
  if (command.type === 'delete-by-user') return 'revoked';
  if (command.type === 'revoke-sessions') return id === command.prefix ? 'revoked-one' : 'revoked';
  if (command.exceptId !== null) return 'revoked-others';
  return id === idOf(command.db, Buffer.from(command.prefix)) ? 'revoked-one' : 'revoked';
}

/** A transaction that stores a session under a limit evicts the others of that user and prefix that it deletes. */
export function causeInTransaction(branch: readonly TxnOperation[], id: string, user: string | null): EndCause {
  let cause: EndCause = 'deleted';
  for (const part of branch) {
    if (part.type !== 'store' || part.userLimit === null) continue;
    if (part.id === id) return 'deleted';
    if (part.user === user && id.startsWith(part.userLimit.prefix ?? '')) cause = 'user-limit';
  }
  return cause;
}

/** Undefined if RENAME has moved the session, and its user with it. */
export function causeInEffects(
  { operations, causes }: EffectsCommand,
  id: string,
  user: string | null,
): EndCause | undefined {
  const has = (key: string, cause: string): boolean => causes.some((each) => each.id === key && each.cause === cause);
  if (has(id, 'flush')) return 'flushed';
  const stores = operations.map((effect) => (effect.type === 'collection' ? effect.store : effect));
  const isMoved =
    has(id, 'rename_from') && stores.some((to) => to.type === 'store' && to.user === user && has(to.id, 'rename_to'));
  return isMoved ? undefined : 'deleted';
}

function endingOf(id: string, { user, tags, createdAt }: Session, cause: EndCause, endedAt: number): Ending {
  const device = tags.flatMap((tag) => /^device:(.*)/s.exec(tag)?.[1] ?? [])[0] ?? null;
  return {
    ...noDetails,
    user,
    endedAt,
    cause,
    device,
    db: databases.find((db) => keyOf(db, id) !== undefined) ?? null,
    createdAt,
  };
}

function expiryOf(id: string, session: Session): Ending {
  const { createdAt, lifetimeMs, expiresAt } = session;
  const cause = lifetimeMs !== null && expiresAt === createdAt + lifetimeMs ? 'lifetime' : 'expired';
  return endingOf(id, session, cause, expiresAt ?? 0);
}
