import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** By connection: who waits for the end of a response that stands behind another one. */
const waiting = new WeakMap<Socket, Set<() => void>>();

/** Tells once that a response has left, or never will. */
export function whenEnded(response: ServerResponse, tell: () => void): void {
  const { socket } = response.req;
  if (response.destroyed || socket.destroyed) tell();
  else if (response.socket !== null) response.once('close', tell);
  else {
    // Node.js tells of a broken connection only the response whose turn it is.
    const all = waitingAt(socket);
    const end = (): void => {
      if (all.delete(end)) tell();
    };
    all.add(end);
    response.once('close', end);
  }
}

function waitingAt(socket: Socket): Set<() => void> {
  const known = waiting.get(socket);
  if (known !== undefined) return known;
  const all = new Set<() => void>();
  waiting.set(socket, all);
  socket.once('close', () => {
    for (const end of all) end();
  });
  return all;
}
