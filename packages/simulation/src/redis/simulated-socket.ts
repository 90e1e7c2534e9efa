import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { RedisListener } from '@holdfast/redis';
import type { Incarnation } from '../cluster/incarnation.ts';
import { RespClient } from './resp-client.ts';

const LATENCY_MS = 0.1;

/** The machine of a node or of a proxy. */
export interface RedisServer {
  readonly name: string;
  readonly who: string;
  readonly incarnation: Incarnation | undefined;
  readonly redisListener: RedisListener | undefined;
  onDeath(run: () => void): unknown;
}

/** Opens a loopback connection to a machine's Redis listener. Returns a closed client if no listener is running. */
export function connectRedis(machine: RedisServer): RespClient {
  const { incarnation, redisListener } = machine;
  let inbound = '';
  let isAccepted = false;
  const accept = (): void => {
    if (!isAccepted) redisListener?.accept(socket as unknown as Socket);
    isAccepted = true;
  };
  // One buffer keeps the bytes in order across a pause of the process.
  const deliver = (): void => {
    // After a pause, new input can overtake the connection that waited for it to end.
    accept();
    const bytes = Buffer.from(inbound, 'latin1');
    inbound = '';
    if (!client.isClosed && bytes.length > 0) socket.emit('data', bytes);
  };
  const send = (text: string): void => {
    inbound += text;
    incarnation?.after(LATENCY_MS, deliver);
  };
  const end = (): void => {
    deliver();
    if (!client.isClosed) socket.emit('end');
  };
  const client = new RespClient(send, () => incarnation?.after(LATENCY_MS, end));
  const close = (isOrderly: boolean): void => {
    client.onClose(isOrderly);
    incarnation?.after(0, () => socket.emit('close'));
  };
  const socket = Object.assign(new EventEmitter(), {
    remoteAddress: '127.0.0.1',
    writableLength: 0,
    write: (bytes: Buffer) => incarnation?.effect() && client.onData(bytes.toString('latin1')),
    pause: () => {},
    resume: () => {},
    destroy: () => close(false),
    end: () => close(true),
    destroySoon: () => close(true),
  });
  if (redisListener === undefined) client.onClose();
  else {
    // A paused process leaves the connection in its listen queue. Accepting it would make one pause look like several.
    if (incarnation?.isPaused === true) incarnation.enter(accept);
    else accept();
    machine.onDeath(() => client.onClose());
  }
  return client;
}
