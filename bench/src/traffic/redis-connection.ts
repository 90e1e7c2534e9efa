/** A bare Redis connection. It costs little CPU time, so that the servers are what is measured. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

const REPLY_TIMEOUT_MS = 20_000;

export function encodeCommand(...words: readonly string[]): string {
  let text = `*${words.length}\r\n`;
  for (const word of words) text += `$${word.length}\r\n${word}\r\n`;
  return text;
}

const OK = Buffer.from('+OK\r\n');
const WAIT = encodeCommand('WAIT', '1', '0');
const WAIT_REPLY_BYTES = ':1\r\n'.length;

/** Finds the end of one request's replies. */
export interface ReplyReader {
  readonly isDone: boolean;
  /** Returns where it stopped. @throws {Error} if the reply is wrong */
  read(bytes: Buffer, at: number): number;
}

class ExactReply implements ReplyReader {
  readonly #reply: Buffer;
  readonly #totalBytes: number;
  #receivedBytes = 0;

  constructor(reply: Buffer, uncheckedBytes: number) {
    this.#reply = reply;
    this.#totalBytes = reply.length + uncheckedBytes;
  }

  get isDone(): boolean {
    return this.#receivedBytes === this.#totalBytes;
  }

  read(bytes: Buffer, at: number): number {
    const expected = this.#reply.subarray(this.#receivedBytes, this.#receivedBytes + bytes.length - at);
    if (!expected.equals(bytes.subarray(at, at + expected.length)))
      throw new Error(`unexpected reply: ${JSON.stringify(bytes.toString('latin1', at, at + 200))}`);
    const taken = Math.min(bytes.length - at, this.#totalBytes - this.#receivedBytes);
    this.#receivedBytes += taken;
    return at + taken;
  }
}

interface Exchange {
  readonly reader: ReplyReader;
  resolve(): void;
  reject(error: Error): void;
}

export class RedisConnection {
  readonly #socket: Socket;
  readonly #isShared: boolean;
  /** Those that await their replies, oldest first. */
  readonly #exchanges: Exchange[] = [];
  #failure: Error | undefined;

  private constructor(socket: Socket, isShared: boolean) {
    this.#socket = socket;
    this.#isShared = isShared;
    socket.on('data', (bytes) => this.#receive(bytes));
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the server closed the connection')));
    socket.setTimeout(REPLY_TIMEOUT_MS).on('timeout', () => {
      if (this.#exchanges.length > 0) this.#fail(new Error(`no complete reply within ${REPLY_TIMEOUT_MS} ms`));
    });
  }

  /** @param isShared sends the commands of one event loop iteration together, as node-redis does */
  static async open(address: string, password?: string, isShared = false): Promise<RedisConnection> {
    const [host = '', port = ''] = address.split(':');
    const socket = connect({ host, port: Number(port), noDelay: true });
    await once(socket, 'connect');
    const connection = new RedisConnection(socket, isShared);
    if (password !== undefined) await connection.exchange(encodeCommand('AUTH', password), OK, false);
    return connection;
  }

  /**
   * Sends encoded commands. Exchanges may overlap.
   * @param waits appends `WAIT 1`, so that Redis replies once a replica has the writes
   * @throws {Error} unless the server sends exactly `reply`; the connection then stays closed
   */
  exchange(commands: string, reply: Buffer, waits: boolean): Promise<void> {
    return this.send(waits ? commands + WAIT : commands, new ExactReply(reply, waits ? WAIT_REPLY_BYTES : 0));
  }

  /** Like `exchange`, for replies that vary, or for another protocol. */
  send(request: string, reader: ReplyReader): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#exchanges.push({ reader, resolve, reject });
      if (this.#isShared && this.#socket.writableCorked === 0) {
        this.#socket.cork();
        setImmediate(() => this.#socket.uncork());
      }
      this.#socket.write(request, 'latin1');
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(bytes: Buffer): void {
    try {
      for (let at = 0; at < bytes.length;) {
        const reader = this.#exchanges[0]?.reader;
        if (reader === undefined) throw new Error(`unexpected reply: ${bytes.toString('latin1', at, at + 200)}`);
        at = reader.read(bytes, at);
        if (reader.isDone) this.#exchanges.shift()?.resolve();
      }
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#exchanges.splice(0)) reject(this.#failure);
    this.close();
  }
}
