import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Keyspace } from '../work/keyspace.ts';
import type { Task } from '../work/worker.ts';
import type { KeyCommand } from './definition.ts';
import { integerIn, notInteger } from './numbers-in-text.ts';

const nothing = Buffer.alloc(0);

/** One command that somebody asked for: its arguments, its keys, and in the end its reply. */
export class Call implements Task {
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

  constructor(command: KeyCommand, args: readonly Buffer[], keys: readonly string[], database: number) {
    this.command = command;
    this.args = args;
    this.keys = keys;
    this.database = database;
    this.ids = keys.length === 1 ? keys : [...new Set(keys)];
  }

  get isRead(): boolean {
    return this.command.isRead === true;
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
