/**
 * Answers what clients ask a Redis Sentinel: which server is the master? Each node names itself, since each takes every
 * command. A client has a list of sentinels; when the node that it uses is gone, the next sentinel names the next node.
 */
import { createServer, type Server, type Socket } from 'node:net';
import { listenAt } from '@holdfast/frontend';
import { problemOf, RequestError } from '@holdfast/protocol';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Subject } from '../subject.ts';
import { SentinelConnection, type SentinelFacts } from './sentinel-connection.ts';

const connectionsMax = 10_000;
const keepAliveMs = 300_000;
const lookEveryMs = 1_000;

/** The node behind the port. */
export interface SentinelSubject extends SentinelFacts, Pick<Subject, 'otherPorts'> {
  /** Ends the connections to its Redis port: most clients ask a sentinel only when they connect. */
  readonly sendClientsAway: () => Promise<void>;
}

export class SentinelPort {
  readonly #server: Server;
  readonly #subject: SentinelSubject;
  readonly #connections = new Set<SentinelConnection>();
  readonly #writer = new ReplyWriter();
  #timer: NodeJS.Timeout | undefined;
  #isStopping = false;
  /** Clients may take this node for the master. */
  #hasServed = false;
  /** Redis ports of the other nodes that served at the last look. */
  #others: readonly string[] = [];

  private constructor(server: Server, subject: SentinelSubject) {
    this.#server = server;
    this.#subject = subject;
    const facts: SentinelFacts = { redisAddress: subject.redisAddress, isServing: () => this.#isServing() };
    server.on('connection', (socket: Socket) => this.#accept(socket, facts));
    this.#lookLater();
  }

  /** @throws {RequestError} VALIDATION */
  static async open(listen: string, subject: SentinelSubject): Promise<SentinelPort> {
    const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs });
    try {
      await listenAt(server, listen);
    } catch (error) {
      const problem = `the Sentinel port cannot listen on ${listen}: ${problemOf(error)}`;
      throw new RequestError({ code: 'VALIDATION', problem, hint: 'choose another --redis-sentinel HOST:PORT' });
    }
    return new SentinelPort(server, subject);
  }

  /** From now on this node is no master. Clients that listen are told which one is. */
  async close(): Promise<void> {
    this.#isStopping = true;
    clearTimeout(this.#timer);
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#resign(await this.#askOthers());
    for (const connection of this.#connections) connection.end();
    await closed;
  }

  #isServing(): boolean {
    const isServing = !this.#isStopping && this.#subject.isServing();
    this.#hasServed ||= isServing;
    return isServing;
  }

  #lookLater(): void {
    if (this.#isStopping) return;
    this.#timer = setTimeout(() => void this.#look().then(() => this.#lookLater()), lookEveryMs).unref();
  }

  /** Some clients change their master only when they are told to, and a node that was killed tells nothing. */
  async #look(): Promise<void> {
    const others = await this.#askOthers();
    if (this.#isStopping) return;
    if (this.#isServing()) {
      const gone = this.#others.find((address) => !others.includes(address));
      if (gone !== undefined) this.#announce(gone, this.#subject.redisAddress);
    } else if (this.#hasServed) {
      this.#hasServed = false;
      this.#resign(others);
      await this.#subject.sendClientsAway();
    }
    this.#others = others;
  }

  async #askOthers(): Promise<readonly string[]> {
    if (![...this.#connections].some(({ isListening }) => isListening)) return [];
    return (await this.#subject.otherPorts()).map(({ address }) => address);
  }

  #resign([successor]: readonly string[]): void {
    if (successor !== undefined) this.#announce(this.#subject.redisAddress, successor);
  }

  #announce(from: string, to: string): void {
    for (const connection of this.#connections) connection.tellSwitch(from, to);
  }

  #accept(socket: Socket, facts: SentinelFacts): void {
    if (this.#isStopping || this.#connections.size >= connectionsMax) {
      socket.on('error', () => {});
      socket.destroy();
      return;
    }
    const connection = new SentinelConnection(socket, facts, this.#writer);
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
  }
}
