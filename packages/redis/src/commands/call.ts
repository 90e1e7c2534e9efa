import type { Requester } from '@holdfast/frontend';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Keyspace } from '../work/keyspace.ts';
import type { Task } from '../work/worker.ts';
import { integerIn, notInteger } from './numbers-in-text.ts';
import { requireAccess, requireKeys } from './permissions.ts';

export interface Named {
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
  readonly keys: KeyPlaces | ((args: readonly Buffer[]) => KeyPlaces);
  /** `read`: it never changes anything. */
  readonly access: 'read' | 'write';
  /** What it looks at of its keys, as a rule. Default: the data. */
  readonly needs?: 'nothing' | 'metadata' | 'data';
  /** @throws {ReplyError} before it has changed anything */
  readonly run: (keyspace: Keyspace, call: Call) => Reply;
  /** What `run` would do, for a call that only stores a string; undefined for others, and for wrong ones. */
  readonly plainSet?: (call: Call) => Task['plainSet'];
  /** For more than can be read or written in one step; not within transactions. */
  readonly inParts?: {
    readonly isNeeded: (call: Call) => boolean;
    readonly run: (call: Call) => Promise<Reply>;
  };
}

export const firstKey: KeyPlaces = [1, 1, 1];
/** The start of the definition of a command whose only key is its first argument. */
export const readsKey = { kind: 'keys', access: 'read', keys: firstKey } as const;
export const writesKey = { kind: 'keys', access: 'write', keys: firstKey } as const;

const nothing = Buffer.alloc(0);

/** One command that somebody asked for: its arguments, its keys, and in the end its reply. */
export class Call implements Task {
  readonly requester: Requester;
  readonly command: KeyCommand;
  /** The first is the name of the command. */
  readonly args: readonly Buffer[];
  /** Ids of its keys, in the order in which they were named. */
  readonly keys: readonly string[];
  readonly ids: readonly string[];
  /** In which they are. */
  readonly database: number;
  blockers = 0;
  onSettled: (reply: Reply) => void = ignore;

  /** @throws {ReplyError} NOPERM: a call exists only once it is authorized */
  constructor(
    requester: Requester,
    command: KeyCommand,
    args: readonly Buffer[],
    keys: readonly string[],
    database: number,
  ) {
    requireAccess(requester, command.name, command.access);
    requireKeys(requester, command.name, keys);
    this.requester = requester;
    this.command = command;
    this.args = args;
    this.keys = keys;
    this.database = database;
    this.ids = keys.length === 1 ? keys : [...new Set(keys)];
  }

  get isRead(): boolean {
    return this.command.access === 'read';
  }

  get isGet(): boolean {
    return this.command.name === 'get';
  }

  get plainSet(): Task['plainSet'] {
    return this.command.plainSet?.(this);
  }

  get needs(): Task['needs'] {
    return this.command.needs ?? 'data';
  }

  get isBatched(): boolean {
    return this.ids.length === 1;
  }

  /** The first key, which every command on keys has. */
  get key(): string {
    return this.keys[0] ?? '';
  }

  bytes(at: number): Buffer {
    return this.args[at] ?? nothing;
  }

  /** An option, in capitals. */
  word(at: number): string {
    return this.bytes(at).toString('latin1').toUpperCase();
  }

  /** @throws {ReplyError} */
  integer(at: number): bigint {
    const value = integerIn(this.bytes(at));
    if (value === undefined) throw new ReplyError(notInteger);
    return value;
  }

  run(keyspace: Keyspace): Reply {
    return this.command.run(keyspace, this);
  }
}

function ignore(): void {}
