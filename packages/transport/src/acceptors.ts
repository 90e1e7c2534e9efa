/**
 * Node.js accepts one connection per listening descriptor in each turn of the event loop. A busy node has few turns, so
 * a flood would keep members and administrators in the backlog until they give up. Copies of the descriptor multiply
 * the rate. Node.js has no `dup`, but a descriptor that is sent to a child process and back is a copy.
 */
import { spawn } from 'node:child_process';
import { createServer, type Server, type ServerOpts } from 'node:net';
import { basename } from 'node:path';
import { monotonicMs, setImmediate } from './timers.ts';

/** Linux's default maximum. Beyond it, the kernel drops connection attempts, and each is repeated only after seconds. */
export const backlog = 4_096;
const copies = 15;
/** The backlog is not keeping up if every turn has accepted a connection, for this many turns and this long. */
const behind = { turns: 8, durationMs: 500 } as const;
const retryMs = 10_000;
const echo = `process.once('message', (_, handle) => {
  for (let i = 1; i <= ${copies}; i += 1) process.send(i, handle);
  process.on('message', () => process.exit());
});`;
/** In a packaged application, `process.execPath` would start that application. */
const canCopy = process.platform !== 'win32' && /^node(js)?$/.test(basename(process.execPath));

/** Adds listening descriptors to a server once it falls behind. Their connections are emitted by that server. */
export class Acceptors {
  readonly #server: Server;
  readonly #copies: Server[] = [];
  #row: { readonly sinceMs: number; turns: number } | undefined;
  #hasAccepted = false;
  #triedAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(server: Server) {
    this.#server = server;
    if (canCopy) server.on('connection', () => this.#accepted());
  }

  close(): void {
    this.#isClosed = true;
    for (const copy of this.#copies.splice(0)) copy.close();
  }

  #accepted(): void {
    this.#hasAccepted = true;
    if (this.#row !== undefined || this.#copies.length > 0) return;
    this.#row = { sinceMs: monotonicMs(), turns: 0 };
    setImmediate(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    const row = this.#row;
    const isBehind =
      row !== undefined && ++row.turns >= behind.turns && monotonicMs() - row.sinceMs >= behind.durationMs;
    if (this.#hasAccepted && !isBehind) setImmediate(this.#endTurn);
    else this.#row = undefined;
    if (this.#hasAccepted && isBehind) this.#copy();
    this.#hasAccepted = false;
  };

  /** A failure, as without free descriptors or processes, leaves the server as it is. */
  #copy(): void {
    if (!this.#server.listening || monotonicMs() - this.#triedAtMs < retryMs) return;
    this.#triedAtMs = monotonicMs();
    try {
      const child = spawn(process.execPath, ['-e', echo], {
        env: { ...process.env, NODE_OPTIONS: '' },
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
        timeout: retryMs,
      });
      child.on('error', () => {});
      child.on('message', (count, handle) => {
        if (handle !== undefined) this.#listen(handle);
        if (count === copies) child.send('exit');
      });
      // Given the server itself, the child would accept connections too.
      child.send('copy', (this.#server as unknown as { _handle: Server })._handle);
    } catch {
      // The next flood tries again.
    }
  }

  #listen(handle: object): void {
    if (this.#isClosed) {
      (handle as { close(): unknown }).close();
      return;
    }
    const { allowHalfOpen, keepAlive, noDelay } = this.#server as ServerOpts;
    const copy = createServer({ allowHalfOpen, keepAlive, noDelay }, (socket) => {
      this.#server.emit('connection', socket);
    });
    this.#copies.push(copy.on('error', () => {}).listen(handle, backlog));
  }
}
