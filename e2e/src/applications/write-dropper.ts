import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { commandOf } from '../../../packages/redis/src/commands/table.ts';
import { OutcomeUnknown } from '../../../packages/redis/src/execution/problems.ts';
import { ReplyWriter } from '../../../packages/redis/src/protocol/reply-writer.ts';
import { RequestReader } from '../../../packages/redis/src/protocol/request-reader.ts';

/**
 * Relays Redis connections, and on demand answers each write as if it had timed out. A real outage fails a web request's
 * read first, so it meets a write only if it begins between the two.
 */
export class WriteDropper implements AsyncDisposable {
  isDropping = false;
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
    let [isInTransaction, hasDropped] = [false, false];
    reader.isTrusted = true;
    this.#clients.add(client);
    for (const socket of [client, upstream]) socket.on('error', () => client.destroy());
    client.on('close', () => {
      this.#clients.delete(client);
      upstream.destroy();
    });
    upstream.pipe(client, { end: false });
    upstream.on('end', () => client.end(hasDropped ? `-${new OutcomeUnknown().message}\r\n` : ''));
    client.on('data', (bytes: Buffer) => {
      reader.push(bytes);
      for (let args = reader.next(); args !== undefined && !hasDropped; args = reader.next()) {
        const { name, access } = commandOf(args[0] ?? Buffer.alloc(0)) ?? {};
        hasDropped = this.isDropping && (isInTransaction ? name === 'exec' : access === 'write');
        isInTransaction = name === 'multi' || (isInTransaction && name !== 'exec' && name !== 'discard');
        this.droppedWrites += Number(hasDropped);
        writer.write(args, 2);
        // The proxy answers the earlier commands before it closes its side, so the error follows their replies.
        if (hasDropped) upstream.end();
        else upstream.write(writer.take());
      }
    });
  }
}
