import type { Requester } from '@holdfast/frontend';
import type { Keyspace } from '../execution/keyspace.ts';
import { writtenKeys } from '../protocol/limits.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { requireInteger } from './numbers-in-text.ts';
import { requireAccess, requireKeys } from './permissions.ts';

/**
 * Write commands that may read a key without writing it, such as the source of COPY. For other writes, `run` may log a
 * missing key as deleted, so that a pending restore from a backup cannot revive it. That would be wrong for a key that
 * is only read.
 */
const readsSomeKeys = /^eval|^bitop$|^copy$|^pfmerge$|^sort$|store$/;

/** An unconditional SET or SETEX. */
interface PlainSet {
  readonly value: Uint8Array;
  readonly ttlMs: number | undefined;
}

/** The elements that a blocking command waits for. */
export interface BlockingPop {
  readonly type: 'list' | 'zset' | 'stream';
  /** Pops use the first non-empty key. Stream reads use all keys. */
  readonly ids: readonly string[];
  /** The maximum number of elements per key. */
  readonly count: number;
  /** May be infinite. */
  readonly timeoutMs: number;
}

export interface Named {
  /** Lowercase. */
  readonly name: string;
  /** The argument count, including the command name. Negative: a minimum, as in Redis. */
  readonly arity: number;
}

/** The positions of keys among the arguments. A negative `last` counts from the end. */
export type KeyPositions = readonly [first: number, last: number, step: number];

/** A command on specific keys: a pure function that `execution/run.ts` executes. */
export interface KeyCommand extends Named {
  readonly kind: 'keys';
  readonly keys: KeyPositions;
  /** The positions of further keys, which depend on the arguments. None if those are invalid: `run` reports that. */
  readonly movableKeys?: (args: readonly Buffer[]) => readonly number[];
  /** Whether its execution time can grow with a collection's size. */
  readonly isLinear?: boolean;
  /** A `read` command never changes anything. */
  readonly access: 'read' | 'write';
  /** @throws {ReplyError} before it has changed anything, except for a script's error or an `Abort` */
  readonly run: (keyspace: Keyspace, call: Call) => Reply;
  /** Recognizes common valid calls that only store a string, for a fast path. */
  readonly plainSet?: (call: Call) => PlainSet | undefined;
  /** Recognizes common valid calls that only set a TTL. */
  readonly plainTtlMs?: (call: Call) => number | undefined;
  /**
   * Outside transactions and scripts, a blocking call waits until `run` has a non-null result. Returns undefined if
   * this call does not block.
   * @throws {ReplyError}
   */
  readonly blocking?: (call: Call) => BlockingPop | undefined;
  /** Runs the command as several writes, if it has too many keys for one atomic write. */
  readonly inParts?: (call: Call) => Promise<Reply>;
}

export const firstKey: KeyPositions = [1, 1, 1];
/** Shared fields of commands whose only key is their first argument. */
export const readsKey = { kind: 'keys', access: 'read', keys: firstKey } as const;
export const writesKey = { kind: 'keys', access: 'write', keys: firstKey } as const;
export const readsMembers = { ...readsKey, isLinear: true } as const;
export const writesMembers = { ...writesKey, isLinear: true } as const;

const QUICK_ARGUMENTS_MAX = 1_000;
const nothing = Buffer.alloc(0);

export class Call {
  readonly requester: Requester;
  readonly command: KeyCommand;
  /** Starts with the command name. */
  readonly args: readonly Buffer[];
  /** The IDs under which the keys are stored, in argument order. */
  readonly keys: readonly string[];
  readonly database: number;

  /** @throws {ReplyError} NOPERM if the requester may not use the command or its keys */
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

  /**
   * Whether the command may block the event loop for long. Such commands are spaced out, to let heartbeats through.
   * Scripts are detected separately.
   */
  get mayBeSlow(): boolean {
    return this.command.isLinear === true || (this.isRead && this.args.length > QUICK_ARGUMENTS_MAX);
  }

  get hasTooManyKeys(): boolean {
    return writtenKeys.isExceededBy(this.keys.length);
  }

  /** Undefined unless the call may block. `run` reports invalid arguments. */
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

  get key(): string {
    return this.keys[0] ?? '';
  }

  bytes(at: number): Buffer {
    return this.args[at] ?? nothing;
  }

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
    // EVAL_RO counts no keyspace hits or misses itself: the commands that it calls do.
    const isLookup = this.isRead && this.command.name !== 'eval_ro';
    // Record the keys for CLIENT TRACKING before the command can throw, because a client may cache an error reply.
    if (isLookup && keyspace.readIds !== undefined) for (const id of this.keys) keyspace.readIds.set(id, true);
    if (isLookup && keyspace.guard !== undefined) for (const id of this.keys) keyspace.guard.noteTested(id);
    const reply = this.command.run(keyspace, this);
    keyspace.endCommand(this);
    if (isLookup) for (const id of this.keys) this.#countLookup(keyspace.has(id), keyspace);
    if (keyspace.view.leader?.recordsMisses && !this.isRead && !readsSomeKeys.test(this.command.name))
      for (const id of this.keys) keyspace.noteIfMissing(id);
    return reply;
  }

  #countLookup(isHit: boolean, { view: { leader, tentative } }: Keyspace): void {
    const count = (): void => this.requester.service.meter.countLookup(isHit);
    if (leader?.whenKept !== undefined) leader.whenKept(count);
    else if (tentative !== undefined) tentative.counts.push(count);
    else count();
  }
}

export function fitsArity(arity: number, args: readonly Buffer[]): boolean {
  return arity < 0 ? args.length >= -arity : args.length === arity;
}

/** @param name `command` or `command|subcommand` */
export function wrongArity(name: string): ReplyError {
  return new ReplyError(`ERR wrong number of arguments for '${name}' command`);
}
