import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export type Command = readonly string[];

/** Returns the command that the proxy gets in the place of a watched one. */
export type Replacement = (name: string) => string;

/** Without its arguments, a command gets an ERR in its place among the replies. phpredis does not even throw for that. */
export const failing: Replacement = (name) => name;
/** The reply is that of a proxy that is too old for the command. */
export const unknown: Replacement = (name) => `${name}?`;

export const handshakeCommands = ['AUTH', 'CLIENT', 'HELLO', 'SELECT'];

export interface Watch extends Disposable {
  readonly commands: readonly Command[];
}

interface Watcher {
  readonly matches: (command: Command) => boolean;
  readonly replacement: Replacement | undefined;
  readonly commands: Command[];
}

interface Delay {
  readonly matches: Watcher['matches'];
  readonly meanwhile: () => Promise<unknown>;
}

/** The first command in `input`, which is Latin-1 text, and its length. Undefined if it is incomplete. */
function firstCommand(input: string): { readonly words: Command; readonly length: number } | undefined {
  let at = input.indexOf('\r\n') + 2;
  if (at === 1) return undefined;
  if (!input.startsWith('*')) return { words: input.slice(0, at - 2).split(' '), length: at };
  const words: string[] = [];
  for (let left = Number(input.slice(1, at)); left > 0; left -= 1) {
    const start = input.indexOf('\r\n', at) + 2;
    const end = start + Number(input.slice(at + 1, start));
    if (start === 1 || end + 2 > input.length) return undefined;
    words.push(input.slice(start, end));
    at = end + 2;
  }
  return { words: words.with(0, words[0]?.toUpperCase() ?? ''), length: at };
}

function replaceReply(far: Socket, near: Socket, reply: string): void {
  far.unpipe(near);
  far.resume().once('data', () => {
    near.write(reply);
    far.pipe(near);
  });
}

/** Stands between the packages and their proxies. It shows a case the commands for its own users, and can fail them. */
export class Tap implements Disposable {
  readonly #watchers = new Set<Watcher>();
  readonly #closers: (() => void)[] = [];
  readonly #delays = new Set<Delay>();
  #loss: { readonly name: string; readonly error: string } | undefined;

  /** Resolves to an address that leads to the proxy. */
  async listen(host: string, port: number): Promise<string> {
    const server = createServer((near) => this.#relay(near, connect(port, host)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.#closers.push(() => server.close());
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  watch(matches: Watcher['matches'], replacement?: Replacement): Watch {
    const watcher = { matches, replacement, commands: [] };
    this.#watchers.add(watcher);
    return { commands: watcher.commands, [Symbol.dispose]: () => this.#watchers.delete(watcher) };
  }

  /** The next matching command, and all that follow it on its connection, wait for `meanwhile`. Resolves when that has. */
  delay(matches: Delay['matches'], meanwhile: () => Promise<unknown>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#delays.add({ matches, meanwhile: () => meanwhile().then(resolve, reject) });
    });
  }

  /** The next command with this name runs, but its sender gets the error. It must be the only one in flight on its connection. */
  loseReply(name: string, error: string): void {
    this.#loss = { name, error };
  }

  [Symbol.dispose](): void {
    for (const close of this.#closers) close();
  }

  #relay(near: Socket, far: Socket): void {
    const close = (): void => {
      near.destroy();
      far.destroy();
    };
    for (const socket of [near, far]) socket.setNoDelay(true).on('error', close).unref();
    near.on('close', close);
    far.pipe(near);
    let input = '';
    let turn: Promise<unknown> = Promise.resolve();
    near.setEncoding('latin1').on('data', (chunk: string) => {
      input += chunk;
      let output = '';
      for (let command = firstCommand(input); command !== undefined; command = firstCommand(input)) {
        const { words, length } = command;
        const watchers = [...this.#watchers].filter(({ matches }) => matches(words));
        for (const { commands } of watchers) commands.push(words);
        const delay = [...this.#delays].find(({ matches }) => matches(words));
        if (delay !== undefined && this.#delays.delete(delay)) turn = turn.then(delay.meanwhile);
        if (this.#loss !== undefined && this.#loss.name === words[0]) {
          replaceReply(far, near, `-${this.#loss.error}\r\n`);
          this.#loss = undefined;
        }
        const name = watchers.find(({ replacement }) => replacement)?.replacement?.(words[0] ?? '');
        output += name === undefined ? input.slice(0, length) : `*1\r\n$${name.length}\r\n${name}\r\n`;
        input = input.slice(length);
      }
      turn = turn.then(() => far.write(output, 'latin1'));
    });
  }
}
