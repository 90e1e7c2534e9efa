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

interface Exchange {
  readonly reply: Buffer;
  readonly totalBytes: number;
  receivedBytes: number;
  resolve(): void;
  reject(error: Error): void;
}

export class RedisConnection {
  readonly #socket: Socket;
  #exchange: Exchange | undefined;
  #failure: Error | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (bytes) => this.#receive(bytes));
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the server closed the connection')));
    socket.setTimeout(REPLY_TIMEOUT_MS).on('timeout', () => {
      if (this.#exchange !== undefined) this.#fail(new Error(`no complete reply within ${REPLY_TIMEOUT_MS} ms`));
    });
  }

  static async open(address: string, password?: string): Promise<RedisConnection> {
    const [host = '', port = ''] = address.split(':');
    const socket = connect({ host, port: Number(port), noDelay: true });
    await once(socket, 'connect');
    const connection = new RedisConnection(socket);
    if (password !== undefined) await connection.exchange(encodeCommand('AUTH', password), OK, false);
    return connection;
  }

  /**
   * Sends encoded commands. One exchange runs at a time.
   * @param waits appends `WAIT 1`, so that Redis replies once a replica has the writes
   * @throws {Error} unless the server sends exactly `reply`; the connection then stays closed
   */
  exchange(commands: string, reply: Buffer, waits: boolean): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      const totalBytes = reply.length + (waits ? WAIT_REPLY_BYTES : 0);
      this.#exchange = { reply, totalBytes, receivedBytes: 0, resolve, reject };
      this.#socket.write(waits ? commands + WAIT : commands, 'latin1');
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(bytes: Buffer): void {
    const exchange = this.#exchange;
    const expected = exchange?.reply.subarray(exchange.receivedBytes, exchange.receivedBytes + bytes.length);
    if (exchange === undefined || expected?.equals(bytes.subarray(0, expected.length)) !== true) {
      this.#fail(new Error(`unexpected reply: ${JSON.stringify(bytes.toString('latin1', 0, 200))}`));
      return;
    }
    exchange.receivedBytes += bytes.length;
    if (exchange.receivedBytes < exchange.totalBytes) return;
    this.#exchange = undefined;
    exchange.resolve();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#exchange?.reject(this.#failure);
    this.#exchange = undefined;
    this.close();
  }
}
