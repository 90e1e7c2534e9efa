import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { commandOf } from '../../../packages/redis/src/commands/table.ts';
import { OutcomeUnknown } from '../../../packages/redis/src/execution/problems.ts';
import { ReplyWriter } from '../../../packages/redis/src/protocol/reply-writer.ts';
import { RequestReader } from '../../../packages/redis/src/protocol/request-reader.ts';

/** What the relay can drop, with its reply. */
const errors = { writes: new OutcomeUnknown().message, deletions: 'LOADING the cluster has no leader' };

/**
 * Relays Redis connections. On demand, it answers each write as if it had timed out, or refuses only deletions, and then
 * closes the connection. A real outage fails a web request's read first, so it meets a write only if it begins between
 * the two.
 */
export class WriteDropper implements AsyncDisposable {
  dropping: keyof typeof errors | undefined;
  droppedWrites = 0;
  readonly #server = createServer({ noDelay: true }, (client) => this.#relay(client));
  readonly #clients = new Set<Socket>();
  readonly #upstreamPort: number;

  static async start(port: number, upstreamPort: number): Promise<WriteDropper> {
    const dropper = new WriteDropper(upstreamPort);
    await once(dropper.#server.listen(port, '127.0.0.1'), 'listening');
    return dropper;
  }

  private constructor(upstreamPort: number) {
    this.#upstreamPort = upstreamPort;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.destroy();
    await once(this.#server.close(), 'close');
  }

  #relay(client: Socket): void {
    const upstream = connect({ port: this.#upstreamPort, host: '127.0.0.1', noDelay: true });
    const [reader, writer] = [new RequestReader(), new ReplyWriter()];
    let isInTransaction = false;
    let error = '';
    reader.isTrusted = true;
    this.#clients.add(client);
    for (const socket of [client, upstream]) socket.on('error', () => client.destroy());
    client.on('close', () => {
      this.#clients.delete(client);
      upstream.destroy();
    });
    upstream.pipe(client, { end: false });
    upstream.on('end', () => client.end(error));
    client.on('data', (bytes: Buffer) => {
      reader.push(bytes);
      for (let args = reader.next(); args !== undefined && error === ''; args = reader.next()) {
        const { name, access } = commandOf(args[0] ?? Buffer.alloc(0)) ?? {};
        const matches = {
          writes: isInTransaction ? name === 'exec' : access === 'write',
          deletions: !isInTransaction && (name === 'del' || name === 'unlink'),
        };
        isInTransaction = name === 'multi' || (isInTransaction && name !== 'exec' && name !== 'discard');
        if (this.dropping !== undefined && matches[this.dropping]) {
          error = `-${errors[this.dropping]}\r\n`;
          this.droppedWrites += 1;
          // The proxy answers the earlier commands before it closes its side, so the error follows their replies.
          upstream.end();
        } else {
          writer.write(args, 2);
          upstream.write(writer.take());
        }
      }
    });
  }
}
