/** A closed loop over bare connections: the client costs next to nothing, so that servers are what is measured. */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Histogram } from '../histogram.ts';
import { Choice, idOf } from '../workload.ts';

const keys = 10_000;
const valueBytes = 512;
const value = 'session data '.repeat(40).slice(0, valueBytes);
/** Of a server that has stopped answering. */
const answerWithinMs = 20_000;

export type Command = 'SET' | 'GET' | 'INCR';

/** So large that all replies have the same length. */
const counterStart = '1000000000000';

/** What one kind of request looks like, and how long its reply is: any other length is an error. */
interface Shape {
  readonly requests: readonly Buffer[];
  readonly replyBytes: number;
  /** Sent behind each pipeline. */
  readonly end: Buffer;
  readonly endReplyBytes: number;
}

function requestOf(...words: readonly string[]): Buffer {
  return Buffer.from(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`);
}

const ids = Array.from({ length: keys }, (_, index) => idOf(index));
const nothing = Buffer.alloc(0);
const shapes: Readonly<Record<Command, Omit<Shape, 'end' | 'endReplyBytes'>>> = {
  SET: { requests: ids.map((id) => requestOf('SET', id, value)), replyBytes: '+OK\r\n'.length },
  INCR: { requests: [requestOf('INCR', 'counter')], replyBytes: `:${counterStart}\r\n`.length },
  GET: { requests: ids.map((id) => requestOf('GET', id)), replyBytes: `$${valueBytes}\r\n\r\n`.length + valueBytes },
};

/** @param waits ends pipelines of writes with WAIT 1: until a replica has them they are not acknowledged */
export function shapeOf(command: Command, waits: boolean): Shape {
  const end = waits && command !== 'GET' ? requestOf('WAIT', '1', '0') : nothing;
  return { ...shapes[command], end, endReplyBytes: end.length === 0 ? 0 : ':1\r\n'.length };
}

/** Connections that stay open. */
export class Connections implements Disposable {
  readonly #sockets: readonly Socket[];

  private constructor(sockets: readonly Socket[]) {
    this.#sockets = sockets;
  }

  /** Spreads them evenly over the addresses. */
  static async open(addresses: readonly string[], count: number): Promise<Connections> {
    const sockets: Socket[] = [];
    for (let i = 0; i < count; i += 1) {
      const [host = '', port = ''] = addresses[i % addresses.length]?.split(':') ?? [];
      const socket = connect({ host, port: Number(port), noDelay: true });
      await once(socket, 'connect');
      sockets.push(socket);
    }
    return new Connections(sockets);
  }

  /** Keeps `pipeline` requests in flight on each for so long, and resolves to how many were answered. */
  async run(shape: Shape, pipeline: number, durationMs: number, seed: number, latencies: Histogram): Promise<number> {
    const choice = new Choice(seed);
    const untilMs = performance.now() + durationMs;
    let answered = 0;
    const work = async (socket: Socket): Promise<void> => {
      const expected = pipeline * shape.replyBytes + shape.endReplyBytes;
      await new Promise<void>((resolve, reject) => {
        let received = 0;
        let askedMs = 0;
        const ask = () => {
          askedMs = performance.now();
          received = 0;
          const requests = Array.from(
            { length: pipeline },
            () => shape.requests[choice.index(shape.requests.length)] ?? nothing,
          );
          socket.write(Buffer.concat([...requests, shape.end]));
        };
        socket.removeAllListeners('data').on('data', (bytes: Buffer) => {
          received += bytes.length;
          if (bytes[0] === 0x2d || received > expected)
            reject(new Error(`an answer: ${bytes.toString('latin1', 0, 200)}`));
          if (received !== expected) return;
          answered += pipeline;
          latencies.record(1_000 * (performance.now() - askedMs));
          if (performance.now() < untilMs) ask();
          else resolve();
        });
        ask();
      });
    };
    const late = new AbortController();
    const all = Promise.all(this.#sockets.map(work));
    const deadline = sleep(durationMs + answerWithinMs, undefined, { signal: late.signal }).then(() => {
      throw new Error('a server does not answer, or says less than it should');
    });
    try {
      await Promise.race([all, deadline]);
    } finally {
      late.abort();
      deadline.catch(() => {});
    }
    return answered;
  }

  /** Stores every key once. */
  async fill(): Promise<void> {
    const [socket] = this.#sockets;
    if (socket === undefined) return;
    const { replyBytes } = shapes.SET;
    const requests = [...shapes.SET.requests, requestOf('SET', 'counter', counterStart)];
    let received = 0;
    await new Promise<void>((resolve) => {
      socket.on('data', (bytes: Buffer) => {
        received += bytes.length;
        if (received === requests.length * replyBytes) resolve();
      });
      for (const request of requests) socket.write(request);
    });
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
