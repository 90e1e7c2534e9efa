/** Matches clients' calls to their executions in the log by content, without trusting request IDs. */
import {
  type Actor,
  affectedUsers,
  type Command,
  databaseOf,
  decodeCommandBody,
  type ExecuteCommand,
  encodeCommandBody,
  operationCodes,
  type RequestIdentity,
  type Scope,
  storeCommand,
} from '@holdfast/protocol';
import { encodeText, ReplyError } from '@holdfast/redis/values';
import type { Replica } from '@holdfast/replica';
import { Violation } from '../invariants/violation.ts';
import type { Resp } from '../redis/resp-client.ts';
import type { Position } from './history.ts';
import { callOf, type Unit } from './redis-units.ts';
import type { Expected } from './session-writes.ts';
import { userWriteOf, withoutEvictions } from './user-commands.ts';

/** One execution of a request in the log. */
export interface Application {
  /**
   * The history position after the request. Redis requests that are logged together share one position, so fractions
   * preserve their order: two requests at position 8 get 7.5 and 8.
   */
  readonly order: number;
  readonly hasWritten: boolean;
  /** The model's result, if the request was a native command. */
  readonly expected?: Expected;
  /** The request was a deletion that reached its work limit before deleting everything. */
  readonly isPartial?: boolean;
  /** For a Redis request: its reply, and the keys written by earlier requests in the same logged batch. */
  readonly reply?: Resp;
  readonly writtenBefore?: readonly string[];
}

/**
 * Tracks all calls that send the same request content. Only one such call may be pending at a time, so that each
 * execution in the log can be matched to its call.
 */
export class Account {
  isPending = false;
  /** The executions during the latest call. */
  applications: Application[] = [];
  /** The token and reason of each call so far, because any of them may still write. */
  readonly senders: Actor[] = [];
  readonly #describe: () => string;
  /** The number of calls that may have written. `#writes`, the executions that did write, must not exceed it. */
  #calls = 0;
  #writes = 0;
  #lastWrite = 0;
  #fence = Number.POSITIVE_INFINITY;

  constructor(describe: () => string) {
    this.#describe = describe;
  }

  begin(sender: Actor): void {
    this.senders.push(sender);
    this.applications = [];
    this.isPending = true;
    this.#calls += 1;
    this.#fence = Number.POSITIVE_INFINITY;
  }

  /** @param mayHaveWritten false if the reply rules out a write @throws {Violation} */
  end(mayHaveWritten: boolean, outcome: () => string): void {
    this.isPending = false;
    if (!mayHaveWritten) this.withdraw(outcome);
  }

  /** Records that one call has not written, and never will. @throws {Violation} */
  withdraw(outcome: () => string): void {
    this.#calls -= 1;
    if (this.#writes <= this.#calls) return;
    throw new Violation('errors are true', `${this.#describe()} has written, but ended with ${outcome()}`);
  }

  /** @throws {Violation} */
  apply(application: Application): void {
    if (this.isPending) this.applications.push(application);
    if (!application.hasWritten) return;
    this.#lastWrite = application.order;
    this.fence(this.#fence);
    if (++this.#writes <= this.#calls) return;
    const problem = `${this.#describe()} has written ${this.#writes} times, for ${this.#calls} calls that may write`;
    throw new Violation(this.#calls === 0 ? 'errors are true' : 'commands once', problem);
  }

  /**
   * Forbids this request to write after `position`. Applies only if exactly one of its calls may write, because the
   * writes of several calls cannot be told apart.
   * @throws {Violation}
   */
  fence(position: Position): void {
    if (this.#calls !== 1) return;
    this.#fence = Math.min(this.#fence, position);
    if (this.#lastWrite > this.#fence)
      throw new Violation('no late write', `${this.#describe()} has written after a later request of its client`);
  }

  /** Permits one more write. A node that continues a partial deletion may send a request identical to a client's. */
  allowOneMore(senders: readonly Actor[]): void {
    this.senders.push(...senders);
    this.#calls += 1;
  }

  /** The first matching execution after a position, preferring one that wrote. */
  find(after: Position, fits: (application: Application) => boolean): Application | undefined {
    const fitting = this.applications.filter((application) => application.order > after && fits(application));
    return fitting.find(({ hasWritten }) => hasWritten) ?? fitting[0];
  }
}

export function requestIdOf({ clientId, sequence }: RequestIdentity): string {
  return `${Buffer.from(clientId).toString('latin1')}${sequence}`;
}

/** Calls `note` for each write that reaches a replica, with the encoded Redis commands if it is an `execute` request. */
export function watchWrites(
  { requests }: Replica,
  note: (identity: RequestIdentity, input: Uint8Array | undefined) => void,
): void {
  const submitWrite = requests.submitWrite.bind(requests);
  requests.submitWrite = (identity, code, body, ...rest) => {
    const isExecution = code === operationCodes.execute;
    if (identity)
      note(identity, isExecution ? (decodeCommandBody(code, new Uint8Array(body)) as ExecuteCommand).input : undefined);
    return submitWrite(identity, code, body, ...rest);
  };
}

/** A key that identifies equal requests. The token's scope matters only for deletions by user and per-user limits. */
export function nameOfCommand(command: Command, scope?: Scope): string {
  // A compromised proxy ignores the token's scope, so it does not narrow the prefix. The node's effect is the same.
  const isWider = command.type === 'revoke-keys' && scope?.prefix.startsWith(command.prefix) === true;
  const named = command.type === 'txn' ? withoutEvictions(command) : command;
  const body = encodeCommandBody(isWider ? { ...command, prefix: scope.prefix } : named);
  // The limit of `set-user` covers one database, which a node may log as its scope although the token has none.
  const isWholeDatabase = command.type === 'set-user' && scope?.prefix === '' && scope.db === databaseOf(command.id);
  const isScoped = scope !== undefined && !isWholeDatabase && affectedUsers(named as never).length > 0;
  const text = Buffer.from(body.buffer, body.byteOffset, body.length).toString('latin1');
  return `${command.type} ${isScoped ? `${scope.db}:${scope.prefix}` : ''} ${text}`;
}

/** Like `nameOfCommand`, for Redis. A plain SET, EXPIRE or DEL may be logged as a native command, so it gets that name. */
export function nameOfUnit(unit: Unit): string {
  const { principal, database, commands, isTransaction } = unit;
  const [words = []] = commands;
  const ofUser = userWriteOf(unit);
  if (ofUser !== undefined) return nameOfCommand(ofUser, principal.scope);
  const plain = isTransaction || !/^(set|setex|p?expire|del|unlink)$/.test(words[0] ?? '') ? undefined : plainOf(unit);
  if (plain !== undefined) return nameOfCommand(plain);
  return `${principal.name} ${principal.role} ${principal.scope?.prefix} ${database} ${isTransaction} ${commands.join('\n')}`;
}

function plainOf(unit: Unit): Command | undefined {
  try {
    const call = callOf(unit, unit.commands[0] ?? []);
    const { plainSet, key: id, command } = call;
    if (plainSet !== undefined)
      return { ...storeCommand(id, encodeText(plainSet.value), {}), ttlMs: plainSet.ttlMs ?? null };
    const ttlMs = command.plainTtlMs?.(call);
    if (ttlMs !== undefined) return { type: 'refresh', id, ttlMs };
    return command.inParts === undefined ? undefined : { type: 'delete', ids: call.keys };
  } catch (error) {
    if (error instanceof ReplyError) return undefined;
    throw error;
  }
}
