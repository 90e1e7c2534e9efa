import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import type { NodePorts } from './limited-cluster.ts';

/** The connections and the deadline of the loads that run together. */
export class LoadContext {
  readonly #nodes: readonly NodePorts[];
  readonly #untilMs: number;
  readonly #sockets = new Set<Socket>();
  readonly #clients: Client[] = [];

  constructor(nodes: readonly NodePorts[], seconds: number) {
    this.#nodes = nodes;
    this.#untilMs = performance.now() + 1_000 * seconds;
  }

  get isRunning(): boolean {
    return performance.now() < this.#untilMs;
  }

  /** Counts around if the cluster is smaller. */
  node(index: number): NodePorts {
    return this.#nodes[index % this.#nodes.length] as NodePorts;
  }

  /** A connection that reads nothing unless it is resumed. */
  socket(port: number): Socket {
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    this.#sockets.add(socket);
    return socket.once('close', () => this.#sockets.delete(socket));
  }

  client(index: number, timeoutMs = 10_000): Client {
    const client = new Client({ nodes: [`127.0.0.1:${this.node(index).native}`], timeoutMs });
    this.#clients.push(client);
    return client;
  }

  /** Ends early at the deadline. */
  async wait(delayMs = Number.POSITIVE_INFINITY): Promise<void> {
    await sleep(Math.max(0, Math.min(delayMs, this.#untilMs - performance.now())));
  }

  /** Runs `step` again and again in `count` loops. A failure is expected, and only delays the next step. */
  async repeat(count: number, step: (loop: number) => Promise<unknown>): Promise<void> {
    const loop = async (_: unknown, index: number): Promise<void> => {
      while (this.isRunning) await step(index).catch(() => this.wait(100));
    };
    await Promise.all(Array.from({ length: count }, loop));
  }

  /** Again and again: opens `count` connections, sends `request` on each, and reads nothing. */
  stall(port: (round: number) => number, count: number, request: string | Uint8Array, holdMs = 5_000): Promise<void> {
    let round = 0;
    return this.repeat(1, async () => {
      const to = port(round++);
      const sockets = Array.from({ length: count }, () => this.socket(to));
      for (const socket of sockets) socket.write(request);
      await this.wait(holdMs);
      for (const socket of sockets) socket.destroy();
    });
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(this.#clients.map((client) => client.close()));
  }
}
