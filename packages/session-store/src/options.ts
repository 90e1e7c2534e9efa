import type { ClientApi } from '@holdfast/client';
import { type ConflictPolicy, type Failure, legacyLimits, limits, type UserLimit, utf8Bytes } from '@holdfast/protocol';
import {
  amountOf,
  checkChoice,
  checkClient,
  checkFunction,
  checkSwitch,
  type Duration,
  durationOf,
  invalid,
  told,
} from './check-options.ts';
import { type UserName, userNameOf } from './user-name.ts';

export { invalid };

/** What a store calls of its client, which may come from any copy of its package. */
type NeededMethod =
  | 'getRaw'
  | 'store'
  | 'save'
  | 'touch'
  | 'txn'
  | 'delete'
  | 'deleteMatching'
  | 'meta'
  | 'count'
  | 'listAll'
  | 'loadAll'
  | 'decodeValue';
/** Older clients cannot tell the cluster's time. */
export type StoreClient = Pick<ClientApi, NeededMethod> & Partial<Pick<ClientApi, 'clusterNowMs'>>;

/** A session as the application sees it: fields by name. */
export type SessionFields = Record<string, unknown>;

/** How one top-level field is stored: as text, instead of what JSON keeps of it. */
export interface Serializer {
  parse(text: string): unknown;
  stringify(value: unknown): string;
}

export interface SessionStoreOptions {
  /** The application owns it, and closes it after the store. */
  readonly client: StoreClient;
  /** Before every session id. Default `sess:`. */
  readonly prefix?: string;
  /**
   * The cluster gets the SHA-256 of session ids, so that nobody who reads lists, events or backups can use a session. `ids`
   * and `all` tell those then. Default false.
   */
  readonly hashIds?: boolean;
  /** Default: fields are stored as JSON keeps them: dates become text, functions and undefined go. */
  readonly serializer?: Serializer;
  /**
   * How sessions are kept. `json`: as one text, as connect-redis keeps them, so that an application moves from it and back
   * without logging anybody out. Both forms are read then. Default `fields`.
   */
  readonly format?: 'fields' | 'json';
  /** What becomes of a field that two requests changed at once. Default `merge`: the later save has it. */
  readonly conflict?: ConflictPolicy;
  /** Whose session it is, asked at every save: for `destroyByUser` and `userLimit`. Default: not known. */
  readonly user?: (session: SessionFields) => UserName | null | undefined;
  /** Live sessions that a user may have under this prefix. Default: any number. */
  readonly userLimit?: UserLimit;
  /** Sessions end so long after they were made, however much they are used; whole milliseconds. Default: never so. */
  readonly lifetimeMs?: Duration;
  /** A touch that moves the expiry by less is not sent. Default: 1 % of the time to live; half of it at most. */
  readonly touchAfterMs?: Duration;
  /** How long a call may take. Default 3,000. */
  readonly timeoutMs?: Duration;
  /**
   * While no majority of the cluster answers: calls fail with `error`, the default; with `stale-read`, reads answer
   * what one node has, and touches are left out.
   */
  readonly onUnavailable?: 'error' | 'stale-read';
  /** Told when calls begin to fail because the cluster does not answer, and when it answers again. */
  readonly onAvailability?: (isAvailable: boolean, failure?: Failure) => void;
  /** Told of saves in which another request had changed the same fields, or whose session was gone. */
  readonly onSaved?: (saved: SavedEvent) => void;
}
export interface SavedEvent {
  readonly id: string;
  /** Fields that others had changed too. */
  readonly conflicts: number;
  /** The session had ended meanwhile: nothing was written. */
  readonly isDropped: boolean;
}

/** Options with their defaults. */
export interface Settings {
  readonly prefix: string;
  readonly hashIds: boolean;
  readonly serializer: Serializer | undefined;
  readonly format: 'fields' | 'json';
  readonly userOf: ((session: SessionFields) => string | undefined) | undefined;
  readonly userLimit: UserLimit | undefined;
  readonly conflict: ConflictPolicy;
  readonly lifetimeMs: number | undefined;
  readonly touchAfterMs: number | undefined;
  readonly timeoutMs: number;
  readonly onUnavailable: 'error' | 'stale-read';
}

/** @throws {RequestError} VALIDATION: names the value, and what to give instead */
export function settingsOf(options: SessionStoreOptions): Settings {
  const {
    client,
    prefix = 'sess:',
    hashIds = false,
    format = 'fields',
    conflict = 'merge',
    timeoutMs = 3_000,
    onUnavailable = 'error',
  } = Object(options) as SessionStoreOptions;
  checkClient(client);
  checkPrefix(prefix);
  checkSwitch('hashIds', hashIds);
  checkChoice('format', format, ['fields', 'json']);
  if (format === 'json' && options.serializer) {
    throw invalid(
      'format is json, and there is a serializer',
      'leave one of them out: a serializer makes text of fields',
    );
  }
  checkChoice('conflict', conflict, ['merge', 'last-write', 'reject']);
  checkChoice('onUnavailable', onUnavailable, ['error', 'stale-read']);
  const user = options.user ?? undefined;
  const userLimit = options.userLimit ?? undefined;
  checkFunction('user', user, 'give a function that tells whose session it is: (session) => session.userId');
  if (userLimit !== undefined) checkUserLimit(userLimit, user !== undefined);
  for (const name of ['onAvailability', 'onSaved'] as const) {
    checkFunction(name, options[name], 'give a function, or leave it out');
  }
  return {
    prefix,
    hashIds,
    serializer: serializerOf(options.serializer),
    format,
    userOf: user && ((session) => userNameOf(user(session))),
    userLimit,
    conflict,
    lifetimeMs: lifetimeOf(options.lifetimeMs),
    touchAfterMs: touchAfterOf(options.touchAfterMs),
    timeoutMs: Math.min(durationOf('timeoutMs', timeoutMs, 'ms'), limits.timeoutMsMax),
    onUnavailable,
  };
}

function checkPrefix(prefix: unknown): void {
  if (typeof prefix !== 'string') throw invalid(`prefix is ${told(prefix)}`, "give text, such as 'sess:'");
  if (utf8Bytes(prefix) < legacyLimits.idBytesMax) return;
  throw invalid(`the prefix has ${utf8Bytes(prefix)} bytes`, `leave room for ids: ${legacyLimits.idBytesMax} in all`);
}

function checkUserLimit(userLimit: unknown, hasUser: boolean): void {
  const { sessions, whenFull } = Object(userLimit) as Partial<UserLimit>;
  const { sessionsPerUserMax } = limits;
  if (!(Number.isInteger(sessions) && Number(sessions) > 0 && Number(sessions) <= sessionsPerUserMax)) {
    throw invalid(`userLimit.sessions is ${told(sessions)}`, `give a whole number, 1 to ${sessionsPerUserMax}`);
  }
  checkChoice('userLimit.whenFull', whenFull, ['reject', 'drop-oldest']);
  if (!hasUser) throw invalid('there is a userLimit, and no user', 'give user too: (session) => session.userId');
}

function serializerOf(serializer: unknown): Serializer | undefined {
  if (serializer === undefined || serializer === null) return undefined;
  const { parse, stringify } = Object(serializer) as Partial<Serializer>;
  if (typeof parse === 'function' && typeof stringify === 'function') return serializer as Serializer;
  throw invalid(
    `serializer is ${told(serializer)} without the functions parse and stringify`,
    'give both, as JSON has them, or leave it out',
  );
}

function lifetimeOf(value: unknown): number | undefined {
  if (value === undefined) return undefined;
  const lifetimeMs = amountOf(value, 'ms');
  if (Number.isInteger(lifetimeMs) && lifetimeMs > 0 && lifetimeMs <= limits.ttlMsMax) return lifetimeMs;
  throw invalid(
    `lifetimeMs is ${told(value)}`,
    `give a whole number of milliseconds, 1 to ${limits.ttlMsMax}, or text such as 12h`,
  );
}

function touchAfterOf(value: unknown): number | undefined {
  if (value === undefined) return undefined;
  const touchAfterMs = amountOf(value, 'ms');
  if (touchAfterMs >= 0) return touchAfterMs;
  throw invalid(`touchAfterMs is ${told(value)}`, 'give a number of milliseconds, or 0 to send every touch');
}
