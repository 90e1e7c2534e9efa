/** A pipelined connection to Redis. It never reconnects, because that would silently lose CLIENT TRACKING invalidations. */

import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkServerIdentity, type PeerCertificate, type SecureContext } from 'node:tls';
import { joinHostPort } from '@holdfast/base';
import { invalid, problemOf } from '@holdfast/protocol';
import { names } from '@holdfast/transport/names';
import { createClient, ErrorReply, RESP_TYPES } from '@redis/client';
import type { RedisAddress } from './address.ts';
import { commandError, RedisUnavailable } from './errors.ts';

export type Argument = string | number | Buffer;
export type RedisCommand = readonly Argument[];
/** Bulk strings are buffers, and simple strings are strings. */
export type RedisReply = Buffer | string | number | null | ErrorReply | readonly RedisReply[];

const CONNECT_TIMEOUT_MS = 10_000;
const REPLY_TIMEOUT_MS = 60_000;
/** The PING interval. It is below the shortest idle `timeout` that Redis can be configured with. */
const KEEP_ALIVE_MS = 500;
const BUSY_RETRY_MS = 100;

interface ConnectionOptions {
  readonly tls: SecureContext | undefined;
  /** Called with all commands that are sent, including repeated ones. */
  readonly onSend?: (commands: readonly RedisCommand[]) => void;
}

interface Credentials {
  readonly username?: string;
  readonly password?: string;
}

export class RedisConnection {
  readonly address: string;
  readonly #server: RedisAddress;
  readonly #options: ConnectionOptions;
  readonly #client;
  #credentials: Credentials = {};
  #failure: Error | undefined;
  #database = 0;

  /** @param tracking makes a connection for RESP3, which logs in and turns CLIENT TRACKING on when it connects */
  private constructor(server: RedisAddress, options: ConnectionOptions, tracking?: Credentials) {
    this.address = server.path ?? joinHostPort(server.host, server.port);
    this.#server = server;
    this.#options = options;
    this.#client = createClient({
      socket: {
        ...socketOptions(server, options.tls),
        reconnectStrategy: false,
        connectTimeout: CONNECT_TIMEOUT_MS,
        socketTimeout: REPLY_TIMEOUT_MS,
      },
      RESP: tracking === undefined ? 2 : 3,
      emitInvalidate: tracking !== undefined,
      ...tracking,
      pingInterval: KEEP_ALIVE_MS,
      disableClientInfo: true,
      maintNotifications: 'disabled',
      commandOptions: { timeout: 0, typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer } },
    });
    // A denied PING is an `error` too, but it still resets the idle timer. A lost connection fails the next command.
    this.#client.on('error', () => {}).on('terminated', (cause) => this.#fail(cause));
  }

  static async open(server: RedisAddress, options: ConnectionOptions): Promise<RedisConnection> {
    const connection = new RedisConnection(server, options);
    try {
      await connection.#client.connect().catch((error: unknown) => Promise.reject(connection.#fail(error)));
      await connection.#logIn();
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /**
   * Opens another connection to this server, which reports each changed key that starts with `prefix`.
   * @param onChange gets null for FLUSHDB and FLUSHALL
   * @returns undefined if the server does not support or permit tracking
   */
  async track(prefix: Buffer, onChange: (key: Buffer | null) => void): Promise<RedisConnection | undefined> {
    const connection = new RedisConnection(this.#server, this.#options, this.#credentials);
    try {
      await connection.#client.on('invalidate', onChange).connect();
      await connection.tryCall(['CLIENT', 'TRACKING', 'OFF']);
      const reply = await connection.tryCall(['CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', prefix]);
      if (reply instanceof ErrorReply) throw reply;
      return connection;
    } catch (error) {
      const failure = connection.#fail(error);
      if (error instanceof ErrorReply && !/^(BUSY|LOADING) |max number of clients/.test(error.message))
        return undefined;
      throw failure;
    }
  }

  /** Sends idempotent commands, and repeats them while the server is busy. Other errors are returned as replies. */
  async pipeline(commands: readonly RedisCommand[]): Promise<RedisReply[]> {
    for (let waitedMs = 0; ; waitedMs += BUSY_RETRY_MS) {
      const replies = await this.#send(commands);
      const busy = replies.find(
        (reply) => reply instanceof ErrorReply && /^(BUSY|LOADING|MASTERDOWN) /.test(reply.message),
      );
      if (!(busy instanceof ErrorReply)) return replies;
      if (waitedMs >= REPLY_TIMEOUT_MS || busy.message.startsWith('MASTERDOWN'))
        throw new RedisUnavailable(this.address, busy.message);
      await sleep(BUSY_RETRY_MS);
    }
  }

  /** Like `pipeline`, but throws on every error except WRONGTYPE, which a concurrent write can cause. */
  async callAll(commands: readonly RedisCommand[]): Promise<RedisReply[]> {
    const replies = await this.pipeline(commands);
    for (const [i, reply] of replies.entries()) {
      if (reply instanceof ErrorReply && !reply.message.startsWith('WRONGTYPE'))
        throw commandError(this.address, String(commands[i]?.[0]), reply);
    }
    return replies;
  }

  async call(command: RedisCommand): Promise<RedisReply> {
    return (await this.callAll([command]))[0] ?? null;
  }

  /** Runs commands atomically. If Redis rejects one while it queues them, none takes effect. */
  async transaction(commands: readonly RedisCommand[]): Promise<readonly RedisReply[]> {
    const results = (await this.callAll([['MULTI'], ...commands, ['EXEC']])).at(-1) as readonly RedisReply[];
    for (const [i, reply] of results.entries()) {
      if (reply instanceof ErrorReply) throw commandError(this.address, String(commands[i]?.[0]), reply);
    }
    return results;
  }

  /** For optional commands: returns an error reply instead of throwing it, unless Redis is unavailable. */
  async tryCall(command: RedisCommand): Promise<RedisReply> {
    return (await this.pipeline([command]))[0] ?? null;
  }

  /** @returns false if the server has no such database */
  async select(database: number): Promise<boolean> {
    if (database === this.#database) return true;
    const reply = await this.tryCall(['SELECT', database]);
    if (reply instanceof ErrorReply) {
      // Services with a single database word this error differently, or lack SELECT.
      if (/DB index|database|unknown command|not (allowed|supported)/i.test(reply.message)) return false;
      throw commandError(this.address, 'SELECT', reply);
    }
    this.#database = database;
    return true;
  }

  close(): void {
    this.#fail('the connection was closed');
  }

  async #logIn(): Promise<void> {
    const { user, password } = this.#server;
    let attempts: Credentials[] = [{ ...(user && { username: user }), ...(password && { password }) }];
    // `redis://WORD@HOST` holds a password, or else a user who needs none, and for whom Redis accepts any.
    if (user && !password) attempts = [{ password: user }, { username: user, password: user }];
    let problem = '';
    for (const credentials of attempts) {
      const words = [credentials.username ?? [], credentials.password ?? []].flat();
      const reply = await this.tryCall(words.length === 0 ? ['PING'] : ['AUTH', ...words]);
      this.#credentials = credentials;
      if (!(reply instanceof ErrorReply) || reply.message.startsWith('NOPERM')) return;
      // Cut off the arguments that an "unknown command" error echoes, because they include the password.
      problem = reply.message.replace(/, with args.*/, '');
      if (!/AUTH|WRONGPASS|invalid password/.test(problem)) throw new RedisUnavailable(this.address, problem);
    }
    throw invalid(
      `authentication to Redis at ${this.address} failed: ${problem}`,
      `${(user ?? password) ? 'check the credentials in' : 'add the password to'} the URL: redis://USER:PASSWORD@HOST:PORT`,
    );
  }

  #send(commands: readonly RedisCommand[]): Promise<RedisReply[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.#options.onSend?.(commands);
    const asReply = (error: unknown) => (error instanceof ErrorReply ? error : Promise.reject(this.#fail(error)));
    const send = (command: RedisCommand) =>
      this.#client
        .sendCommand<RedisReply>(command.map((word) => (typeof word === 'number' ? String(word) : word)))
        .catch(asReply);
    return Promise.all(commands.map(send));
  }

  /** Closes the connection. @returns the error for its first failure */
  #fail(cause: unknown): Error {
    this.#failure ??= new RedisUnavailable(this.address, problemOf(cause));
    this.#client.destroy();
    return this.#failure;
  }
}

function socketOptions(
  { host, port, path, isEncrypted, clusterHost = host }: RedisAddress,
  secureContext: SecureContext | undefined,
) {
  if (path !== undefined) return { path, tls: false as const };
  if (!isEncrypted) return { host, port, ...names.connectOptions };
  return {
    host,
    port,
    ...names.connectOptions,
    tls: true as const,
    ...(secureContext && { secureContext }),
    ...(isIP(host) === 0 && { servername: host }),
    checkServerIdentity: (_: string, certificate: PeerCertificate) =>
      checkServerIdentity(clusterHost, certificate) && checkServerIdentity(host, certificate),
  };
}
