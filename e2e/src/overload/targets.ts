/** The clients of the overload test. They are cheap, so that the cluster is what is measured. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Client } from '../../../packages/client/src/index.ts';
import { isRequestError, mayBeApplied } from '../../../packages/protocol/src/index.ts';
import { print } from '../proofs/telling.ts';

/** `refused`: certainly not executed. */
export type Result = 'ok' | 'refused' | 'unknown';
export type Done = (result: Result) => void;

/** Sends one kind of write. */
export interface Target extends AsyncDisposable {
  send(done: Done): void;
}

/** A prime, so that every client writes all of them. */
const keys = 20_011;
/** With much smaller values, one core cannot generate three times the capacity through the native client. */
const nativeValue = 'session data '.repeat(150);
const value = 'session data '.repeat(70);

/** @param runLength so many consecutive writes go to one client, which saves system calls */
export function nativeTarget(clients: readonly Client[], runLength = 1): Target {
  let sent = 0;
  return {
    send(done) {
      sent += 1;
      clients[Math.floor(sent / runLength) % clients.length]?.store(`native:${sent % keys}`, nativeValue).then(
        () => done('ok'),
        (error) => done(isRequestError(error) && !mayBeApplied(error.failure) ? 'refused' : 'unknown'),
      );
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map((client) => client.close()));
    },
  };
}

/** Each stays with its node, so that followers forward writes. */
export function pinnedClients(addresses: readonly string[], count: number): Client[] {
  return Array.from(
    { length: count },
    (_, at) => new Client({ nodes: addresses[at % addresses.length] ?? '', leaderWrites: false }),
  );
}

export function encodeCommand(...words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

export function setCommand(number: number): string {
  return encodeCommand('SET', `string:${number % keys}`, value);
}

/** The leader has to execute it. */
export function hashCommand(number: number): string {
  return encodeCommand('HSET', `hash:${number % keys}`, 'data', value);
}

/** Pipelines commands whose replies have one line, as ioredis does: it never waits for a reply before it sends. */
export class RedisConnection {
  /** The last reply. */
  line = '';
  readonly #socket: Socket;
  #waiting: Done[] = [];
  #answered = 0;
  #unsent = '';
  #partialLine = '';

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('latin1').on('data', (text: string) => this.#receive(text));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      for (const done of this.#waiting.splice(this.#answered)) done('unknown');
    });
  }

  static async open(port: number): Promise<RedisConnection> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    await once(socket, 'connect');
    return new RedisConnection(socket);
  }

  send(command: string, done: Done): void {
    if (this.#socket.destroyed) {
      setImmediate(done, 'unknown');
      return;
    }
    if (this.#unsent === '') process.nextTick(this.#flush);
    this.#unsent += command;
    this.#waiting.push(done);
  }

  close(): void {
    this.#socket.destroy();
  }

  readonly #flush = (): void => {
    this.#socket.write(this.#unsent, 'latin1');
    this.#unsent = '';
  };

  #receive(text: string): void {
    const lines = (this.#partialLine + text).split('\r\n');
    this.#partialLine = lines.pop() ?? '';
    for (const line of lines) {
      this.line = line;
      if (line[0] === '-' && !line.startsWith('-LOADING')) print(`  unexpected reply: ${line}`);
      this.#waiting[this.#answered++]?.(line[0] !== '-' ? 'ok' : line.startsWith('-LOADING') ? 'refused' : 'unknown');
    }
    if (2 * this.#answered < this.#waiting.length) return;
    this.#waiting = this.#waiting.slice(this.#answered);
    this.#answered = 0;
  }
}

/** @param runLength so many consecutive commands go to one connection, which saves system calls */
export async function redisTarget(
  ports: readonly number[],
  count: number,
  commandOf: (number: number) => string,
  runLength = 1,
): Promise<Target> {
  const connections: RedisConnection[] = [];
  for (let at = 0; at < count; at += 1) connections.push(await RedisConnection.open(ports[at % ports.length] ?? 0));
  let sent = 0;
  return {
    send: (done) => connections[Math.floor(sent / runLength) % count]?.send(commandOf(sent++), done),
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
    },
  };
}
