import type { Requester } from '@holdfast/frontend';
import type { Keyspace } from '../execution/keyspace.ts';
import { writtenKeys } from '../protocol/limits.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { requireInteger } from './numbers-in-text.ts';
import { requireAccess, requireKeys } from './permissions.ts';

/** Writes that only read some of their keys. They store or delete the others, or call commands that do. */
const readsSomeKeys = /^eval|^bitop$|^copy$|^pfmerge$|^sort$|store$/;

/** A string that replaces whatever its key holds. */
interface PlainSet {
  readonly value: Uint8Array;
  readonly ttlMs: number | undefined;
}

/** What a blocking command waits for. */
export interface BlockingPop {
  readonly type: 'list' | 'zset' | 'stream';
  /** It pops from the first of these keys that has an element. */
  readonly ids: readonly string[];
  /** The number of elements that it takes at most. */
  readonly count: number;
  /** May be infinite. */
  readonly timeoutMs: number;
}

export interface Named {
  /** In small letters. */
  readonly name: string;
  /** Arguments with the name of the command; negative: at least so many. */
  readonly arity: number;
}

/** Where keys stand among the arguments: the first, the last (negative: from the end) and the step between them. */
export type KeyPlaces = readonly [first: number, last: number, step: number];

/** On some keys: a pure function, carried out by `execution/run.ts`. */
export interface KeyCommand extends Named {
  readonly kind: 'keys';
  readonly keys: KeyPlaces;
  /** The positions of further keys, which depend on the arguments. None if those are invalid: `run` reports that. */
  readonly movableKeys?: (args: readonly Buffer[]) => readonly number[];
  /** Its time can grow with the size of a collection. */
  readonly isLinear?: boolean;
  /** `read`: it never changes anything. */
  readonly access: 'read' | 'write';
  /** @throws {ReplyError} before it has changed anything */
  readonly run: (keyspace: Keyspace, call: Call) => Reply;
  /** What `run` would do, for a call that only stores a string; undefined for others, and for wrong ones. */
  readonly plainSet?: (call: Call) => PlainSet | undefined;
  /** The same for a call that only gives its key a TTL. */
  readonly plainTtlMs?: (call: Call) => number | undefined;
  /**
   * Outside transactions and scripts, the command waits until `run` has a result other than null. Undefined: this call does not.
   * @throws {ReplyError}
   */
  readonly blocking?: (call: Call) => BlockingPop | undefined;
  /** Runs it in steps, for more keys than one atomic write holds. */
  readonly inParts?: (call: Call) => Promise<Reply>;
}

export const firstKey: KeyPlaces = [1, 1, 1];
/** The start of the definition of a command whose only key is its first argument. */
export const readsKey = { kind: 'keys', access: 'read', keys: firstKey } as const;
export const writesKey = { kind: 'keys', access: 'write', keys: firstKey } as const;
export const readsMembers = { ...readsKey, isLinear: true } as const;
export const writesMembers = { ...writesKey, isLinear: true } as const;

const quickArgumentsMax = 1_000;
const nothing = Buffer.alloc(0);

/** One command that somebody asked for, with its arguments and keys. */
export class Call {
  readonly requester: Requester;
  readonly command: KeyCommand;
  /** The first is the name of the command. */
  readonly args: readonly Buffer[];
  /** Ids of its keys, in the order in which they were named. */
  readonly keys: readonly string[];
  /** In which they are. */
  readonly database: number;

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
  }

  get isRead(): boolean {
    return this.command.access === 'read';
  }

  get isGet(): boolean {
    return this.command.name === 'get';
  }

  /** Such commands are paced like scripts. */
  get mayBeSlow(): boolean {
    return this.command.isLinear === true || (this.isRead && this.args.length > quickArgumentsMax);
  }

  /** For one atomic write. */
  get hasTooManyKeys(): boolean {
    return writtenKeys.isExceededBy(this.keys.length);
  }

  /** Undefined unless it may wait. `run` reports invalid arguments. */
  get blocking(): BlockingPop | undefined {
    try {
      return this.command.blocking?.(this);
    } catch (error) {
      if (error instanceof ReplyError) return undefined;
      throw error;
    }
  }

  get plainSet(): PlainSet | undefined {
    return this.command.plainSet?.(this);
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
    return requireInteger(this.args[at]);
  }

  /** An index or count, for which rounding beyond 2^53 does not matter. @throws {ReplyError} */
  number(at: number): number {
    return Number(this.integer(at));
  }

  run(keyspace: Keyspace): Reply {
    // A script's lookups are those of the commands that it calls.
    const isLookup = this.isRead && this.command.name !== 'eval_ro';
    // Before it runs, because a client may cache an error.
    if (isLookup && keyspace.readIds !== undefined) for (const id of this.keys) keyspace.readIds.set(id, true);
    const reply = this.command.run(keyspace, this);
    if (isLookup) for (const id of this.keys) this.#countLookup(keyspace.has(id), keyspace);
    if (keyspace.view.leader?.recordsMisses && !this.isRead && !readsSomeKeys.test(this.command.name))
      for (const id of this.keys) keyspace.noteIfMissing(id);
    return reply;
  }

  #countLookup(isHit: boolean, { view: { leader } }: Keyspace): void {
    const { meter } = this.requester.service;
    if (leader?.whenKept === undefined) meter.countLookup(isHit);
    else leader.whenKept(() => meter.countLookup(isHit));
  }
}

export function fitsArity(arity: number, args: readonly Buffer[]): boolean {
  return arity < 0 ? args.length >= -arity : args.length === arity;
}

/** @param name of a command, or `command|subcommand` */
export function wrongArity(name: string): ReplyError {
  return new ReplyError(`ERR wrong number of arguments for '${name}' command`);
}
