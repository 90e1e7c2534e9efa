import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** For each connection, the `onEnd` callbacks of the pipelined responses that wait behind an earlier response. */
const waiting = new WeakMap<Socket, Set<() => void>>();

/** Calls `onEnd` once, when the response has been sent or can no longer be sent. */
export function whenEnded(response: ServerResponse, onEnd: () => void): void {
  const { socket } = response.req;
  if (response.destroyed || socket.destroyed) onEnd();
  else if (response.socket !== null) response.once('close', onEnd);
  else {
    // Node.js reports a closed connection only to the active response, not to queued ones.
    const all = waitingAt(socket);
    const end = (): void => {
      if (all.delete(end)) onEnd();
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
