/** The clients of the overload test. They are cheap, so that the cluster is what is measured. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Client } from '../../../packages/client/src/index.ts';
import { isRequestError, mayBeApplied } from '../../../packages/protocol/src/index.ts';
import { print } from '../stress-tests/output.ts';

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

const printedErrors = new Set<string>();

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
  #completed = 0;
  #unsent = '';
  #partialLine = '';

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('latin1').on('data', (text: string) => this.#receive(text));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      for (const done of this.#waiting.splice(this.#completed)) done('unknown');
    });
  }

  static async open(port: number): Promise<RedisConnection> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    await once(socket, 'connect');
    return new RedisConnection(socket);
  }

  send(command: string, done: Done): void {
    if (this.#socket.destroyed) {
      // A closed loop must not spin.
      setTimeout(done, 100, 'unknown');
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
      if (line[0] === '-' && !printedErrors.has(line)) {
        printedErrors.add(line);
        print(`  first such reply: ${line}`);
      }
      this.#waiting[this.#completed++]?.(line[0] !== '-' ? 'ok' : line.startsWith('-LOADING') ? 'refused' : 'unknown');
    }
    if (2 * this.#completed < this.#waiting.length) return;
    this.#waiting = this.#waiting.slice(this.#completed);
    this.#completed = 0;
  }
}

async function openAll(ports: readonly number[], count: number): Promise<RedisConnection[]> {
  const connections: RedisConnection[] = [];
  for (let at = 0; at < count; at += 1) connections.push(await RedisConnection.open(ports[at % ports.length] ?? 0));
  return connections;
}

export async function redisTarget(
  ports: readonly number[],
  count: number,
  commandOf: (number: number) => string,
): Promise<Target> {
  const connections = await openAll(ports, count);
  let sent = 0;
  return {
    send: (done) => connections[sent % count]?.send(commandOf(sent++), done),
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
    },
  };
}

/**
 * Every command increments its connection's counter, so each reply shows that all before it ran, once and in order.
 * @param runLength so many consecutive commands go to one connection, which saves system calls
 */
export async function counterTarget(
  ports: readonly number[],
  count: number,
  runLength: number,
): Promise<Target & { readonly wrongCounts: number }> {
  const connections = await openAll(ports, count);
  const counters = connections.map((connection) => ({
    connection,
    command: encodeCommand('INCR', `counter:${randomUUID()}`),
    sent: 0,
  }));
  let sent = 0;
  const target = {
    wrongCounts: 0,
    send(done: Done): void {
      const counter = counters[Math.floor(sent++ / runLength) % count] ?? assert.fail();
      const expected = ++counter.sent;
      counter.connection.send(counter.command, (result) => {
        if (counter.connection.line !== `:${expected}`) target.wrongCounts += 1;
        done(result);
      });
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const connection of connections) connection.close();
    },
  };
  return target;
}

/** Each deletion opens a connection of its own. */
export function logoutTarget(ports: readonly number[]): Target {
  let sent = 0;
  return {
    async send(done) {
      const connection = await RedisConnection.open(ports[sent++ % ports.length] ?? 0);
      connection.send(encodeCommand('DEL', 'session'), (result) => {
        connection.close();
        done(result);
      });
    },
    async [Symbol.asyncDispose]() {},
  };
}
