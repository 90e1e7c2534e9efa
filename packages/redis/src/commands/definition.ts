/** What there is to know of a command. Each group of them has a file; `table.ts` lists all. */
import type { ClientApi } from '@holdfast/client';
import type { ClientSession } from '../connection/client-session.ts';
import type { Reply } from '../protocol/reply.ts';
import type { Keyspace } from '../work/keyspace.ts';
import type { Task } from '../work/worker.ts';
import type { Call } from './call.ts';

interface Named {
  /** In small letters. */
  readonly name: string;
  /** Arguments with the name of the command; negative: at least so many. */
  readonly arity: number;
}

/** Where keys stand among the arguments: the first, the last (negative: from the end) and the step between them. */
export type KeyPlaces = readonly [first: number, last: number, step: number];

/** On some keys: a pure function, carried out by `work/worker.ts`. */
export interface KeyCommand extends Named {
  readonly kind: 'keys';
  /** Default: the first argument. */
  readonly keys?: KeyPlaces | ((args: readonly Buffer[]) => KeyPlaces);
  /** It never changes anything. */
  readonly isRead?: boolean;
  /** What it looks at of its keys, as a rule. Default: the data. */
  readonly needs?: 'nothing' | 'metadata' | 'data';
  /** @throws {ReplyError} before it has changed anything */
  readonly run: (keyspace: Keyspace, call: Call) => Reply;
  /** What `run` would do, for a call that only stores a string; undefined for others, and for wrong ones. */
  readonly plainSet?: (call: Call) => Task['plainSet'];
  /** For more than can be read or written in one step; not within transactions. */
  readonly inParts?: {
    readonly isNeeded: (call: Call) => boolean;
    readonly run: (client: ClientApi, call: Call) => Promise<Reply>;
  };
}

/** About the connection itself, or the node. */
export interface ConnectionCommand extends Named {
  readonly kind: 'connection';
  /** Who has not shown yet that it may ask may ask this. */
  readonly isForAnyone?: boolean;
  /** A subscriber may ask this in RESP2 too. */
  readonly isForSubscribers?: boolean;
  /** It waits for what was asked before, and what is asked after waits for it. */
  readonly isAlone?: boolean;
  /**
   * Between MULTI and EXEC. `unqueued`: carried out and answered at once. `early`: carried out at once, as what follows
   * needs it, and answered by EXEC. Default: carried out when the keys are written.
   */
  readonly inTransaction?: 'unqueued' | 'early';
  /**
   * Answers, or says what is to be done for an answer.
   * @throws {ReplyError}
   */
  readonly run: (session: ClientSession, args: readonly Buffer[]) => Reply | Promise<Reply> | Task;
}

/** On all keys of a database: it waits for what was asked before, and what is asked after waits for it. */
export interface DatabaseCommand extends Named {
  readonly kind: 'database';
  readonly run: (database: Database, args: readonly Buffer[]) => Promise<Reply>;
}

export interface Database {
  readonly client: ClientApi;
  readonly number: number;
  readonly places: ScanPlaces;
}

/** How far a scan came. */
export interface ScanPlace {
  /** Which of the beginnings that ids of such keys have. */
  readonly prefix: number;
  /** Within its list. */
  readonly cursor: string | null;
}

/** Remembers places of scans, since clients can keep a number only. */
export interface ScanPlaces {
  keep(place: ScanPlace): number;
  find(number: number): ScanPlace | undefined;
}

export type Command = KeyCommand | ConnectionCommand | DatabaseCommand;
