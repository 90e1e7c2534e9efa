/** A pipelined connection to the source. It never reconnects, because that would silently lose tracked changes. */

import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls, type SecureContext } from 'node:tls';
import { invalid, problemOf } from '@holdfast/protocol';
import { ReplyError } from '@holdfast/redis/values';
import type { SourceAddress } from './address.ts';
import { commandError, SourceUnavailable } from './errors.ts';
import { Pushed, type SourceReply, SourceReplyReader } from './reply-reader.ts';

type Argument = string | number | Buffer;
export type SourceCommand = readonly Argument[];

interface Waiting {
  readonly resolve: (reply: SourceReply) => void;
  readonly reject: (error: Error) => void;
}

const connectTimeoutMs = 10_000;
const replyTimeoutMs = 60_000;
/** Below the shortest idle `timeout` that Redis can be configured with. */
const keepAliveMs = 500;
const busyRetryMs = 100;

interface ConnectionOptions {
  readonly tls: SecureContext | undefined;
  readonly onPush?: (items: readonly SourceReply[]) => void;
}

export class SourceConnection {
  readonly address: string;
  readonly #socket: Socket;
  readonly #reader = new SourceReplyReader();
  readonly #waiting: Waiting[] = [];
  readonly #onPush: ConnectionOptions['onPush'];
  readonly #keepAlive: NodeJS.Timeout;
  #failure: Error | undefined;
  #resolved = 0;
  #database = 0;

  private constructor(socket: Socket, address: string, onPush: ConnectionOptions['onPush']) {
    this.#socket = socket;
    this.address = address;
    this.#onPush = onPush;
    this.#keepAlive = setInterval(() => {
      // A failure surfaces with the next command. Even a denied PING resets the idle timer.
      if (this.#waiting.length === 0) this.#send([['PING']]).catch(() => {});
    }, keepAliveMs);
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', (error) => this.#fail(problemOf(error)));
    socket.on('close', () => this.#fail('it closed the connection'));
    socket.on('timeout', () => {
      if (this.#waiting.length > 0) this.#fail(`no reply for ${replyTimeoutMs / 1_000} s`);
    });
  }

  static async open(source: SourceAddress, { tls, onPush }: ConnectionOptions): Promise<SourceConnection> {
    const { host, port, user, password } = source;
    const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    const connection = new SourceConnection(await dial(source, address, tls), address, onPush);
    try {
      const login = password === undefined ? ['PING'] : ['AUTH', ...(user === undefined ? [] : [user]), password];
      const reply = await connection.tryCall(login);
      if (!(reply instanceof ReplyError) || reply.message.startsWith('NOPERM')) return connection;
      if (!/AUTH|WRONGPASS|invalid password/.test(reply.message)) throw new SourceUnavailable(address, reply.message);
      throw invalid(
        // An "unknown command" error echoes the arguments.
        `authentication to Redis at ${address} failed: ${reply.message.replace(/, with args.*/, '')}`,
        'check the credentials in the URL: redis://USER:PASSWORD@HOST:PORT',
      );
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /** Sends idempotent commands, and repeats them while the server is busy. Other errors are returned as replies. */
  async pipeline(commands: readonly SourceCommand[]): Promise<SourceReply[]> {
    for (let waitedMs = 0; ; waitedMs += busyRetryMs) {
      const replies = await this.#send(commands);
      const busy = replies.find(
        (reply) => reply instanceof ReplyError && /^(BUSY|LOADING|MASTERDOWN) /.test(reply.message),
      );
      if (!(busy instanceof ReplyError)) return replies;
      if (waitedMs >= replyTimeoutMs || busy.message.startsWith('MASTERDOWN'))
        throw new SourceUnavailable(this.address, busy.message);
      await sleep(busyRetryMs);
    }
  }

  /** Like `pipeline`, but throws on every error except WRONGTYPE, which a concurrent write can cause. */
  async callAll(commands: readonly SourceCommand[]): Promise<SourceReply[]> {
    const replies = await this.pipeline(commands);
    for (const [i, reply] of replies.entries()) {
      if (reply instanceof ReplyError && !reply.message.startsWith('WRONGTYPE'))
        throw commandError(this.address, String(commands[i]?.[0]), reply);
    }
    return replies;
  }

  async call(command: SourceCommand): Promise<SourceReply> {
    return (await this.callAll([command]))[0] ?? null;
  }

  /** For optional commands: an error is returned, not thrown. */
  async tryCall(command: SourceCommand): Promise<SourceReply> {
    return (await this.pipeline([command]))[0] ?? null;
  }

  /** @returns false if the server has no such database */
  async select(database: number): Promise<boolean> {
    if (database === this.#database) return true;
    const reply = await this.tryCall(['SELECT', database]);
    if (reply instanceof ReplyError) {
      if (/DB index/.test(reply.message)) return false;
      throw commandError(this.address, 'SELECT', reply);
    }
    this.#database = database;
    return true;
  }

  close(): void {
    this.#fail('the connection was closed');
  }

  #send(commands: readonly SourceCommand[]): Promise<SourceReply[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const replies = commands.map(
      () => new Promise<SourceReply>((resolve, reject) => this.#waiting.push({ resolve, reject })),
    );
    this.#socket.write(Buffer.concat(commands.flatMap(encode)));
    return Promise.all(replies);
  }

  #receive(chunk: Buffer): void {
    this.#reader.add(chunk);
    try {
      for (let reply = this.#reader.next(); reply !== undefined; reply = this.#reader.next()) {
        if (reply instanceof Pushed) this.#onPush?.(reply.items);
        else this.#waiting[this.#resolved++]?.resolve(reply);
      }
    } catch (error) {
      this.#fail(problemOf(error));
    }
    this.#waiting.splice(0, this.#resolved);
    this.#resolved = 0;
  }

  #fail(problem: string): void {
    this.#failure ??= new SourceUnavailable(this.address, problem);
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
    this.#resolved = 0;
    clearInterval(this.#keepAlive);
    this.#socket.destroy();
  }
}

function dial(
  { host, port, isEncrypted }: SourceAddress,
  address: string,
  tls: SecureContext | undefined,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const context = tls === undefined ? {} : { secureContext: tls };
    const socket = isEncrypted
      ? connectTls({ host, port, ...context, ...(/^[\d.]+$|:/.test(host) ? {} : { servername: host }) })
      : connect({ host, port, noDelay: true });
    const fail = (problem: string) => {
      socket.destroy();
      reject(new SourceUnavailable(address, problem));
    };
    const timer = setTimeout(() => fail('connection timed out'), connectTimeoutMs);
    socket.once('error', (error) => {
      clearTimeout(timer);
      fail(problemOf(error));
    });
    socket.once(isEncrypted ? 'secureConnect' : 'connect', () => {
      clearTimeout(timer);
      socket.removeAllListeners('error');
      socket.setTimeout(replyTimeoutMs);
      resolve(socket);
    });
  });
}

function encode(command: SourceCommand): Buffer[] {
  const parts: Buffer[] = [Buffer.from(`*${command.length}\r\n`)];
  for (const argument of command) {
    const bytes = Buffer.isBuffer(argument) ? argument : Buffer.from(String(argument));
    parts.push(Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n'));
  }
  return parts;
}
