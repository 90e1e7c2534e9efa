import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { commandOf } from '../../../packages/redis/src/commands/table.ts';
import { OutcomeUnknown } from '../../../packages/redis/src/execution/problems.ts';
import { ReplyWriter } from '../../../packages/redis/src/protocol/reply-writer.ts';
import { RequestReader } from '../../../packages/redis/src/protocol/request-reader.ts';

/**
 * Relays Redis connections. On demand, it answers each write as if it had timed out, or refuses only deletions, and then
 * closes the connection. A real outage fails a web request's read first, so it meets a write only if it begins between
 * the two.
 */
export class WriteDropper implements AsyncDisposable {
  dropping: 'writes' | 'deletions' | undefined;
  droppedWrites = 0;
  readonly #servers: Server[] = [];
  /** The reply to what is dropped. */
  readonly #errors: { readonly writes: string; readonly deletions: string };
  readonly #clients = new Set<Socket>();
  readonly #upstreamPort: number;

  /** Listens on port 6379 of each host, and relays to `upstreamPort` of the same host. */
  static async start(hosts: readonly string[], upstreamPort: number, isCluster: boolean): Promise<WriteDropper> {
    const dropper = new WriteDropper(upstreamPort, isCluster);
    for (const host of hosts) {
      const server = createServer({ noDelay: true }, (client) => dropper.#relay(client, host));
      dropper.#servers.push(server);
      await once(server.listen(6379, host), 'listening');
    }
    return dropper;
  }

  private constructor(upstreamPort: number, isCluster: boolean) {
    const deletions = `${isCluster ? 'CLUSTERDOWN' : 'LOADING'} the cluster has no leader`;
    this.#errors = { writes: new OutcomeUnknown().message, deletions };
    this.#upstreamPort = upstreamPort;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.destroy();
    await Promise.all(this.#servers.map((server) => once(server.close(), 'close')));
  }

  #relay(client: Socket, host: string): void {
    const upstream = connect({ port: this.#upstreamPort, host, noDelay: true });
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
          error = `-${this.#errors[this.dropping]}\r\n`;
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
