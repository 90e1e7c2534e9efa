/** One connection to the Redis that is copied. */
import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { invalid, problemOf } from '@holdfast/protocol';
import { ReplyError } from '@holdfast/redis/values';
import { Pushed, type SourceReply, SourceReplyReader } from './reply-reader.ts';
import type { SourceAddress } from './source-address.ts';

type Argument = string | number | Buffer;
export type SourceCommand = readonly Argument[];

interface Waiting {
  readonly resolve: (reply: SourceReply) => void;
  readonly reject: (error: Error) => void;
}

const connectTimeoutMs = 10_000;
/** A Redis that says nothing for so long while it owes a reply is taken for lost. */
const silenceMs = 60_000;

export interface LinkOptions {
  /** Certificates to trust, as a PEM file, beside those that Node.js trusts. */
  readonly caFile?: string | undefined;
  readonly onPush?: (items: readonly SourceReply[]) => void;
}

export class SourceLink {
  readonly address: string;
  readonly #socket: Socket;
  readonly #reader = new SourceReplyReader();
  readonly #waiting: Waiting[] = [];
  readonly #onPush: LinkOptions['onPush'];
  #failure: Error | undefined;
  #taken = 0;
  #database = 0;

  private constructor(socket: Socket, address: string, onPush: LinkOptions['onPush']) {
    this.#socket = socket;
    this.address = address;
    this.#onPush = onPush;
    socket.on('data', (chunk: Buffer) => this.#take(chunk));
    socket.on('error', (error) => this.#fail(problemOf(error)));
    socket.on('close', () => this.#fail('it closed the connection'));
    socket.on('timeout', () => {
      if (this.#waiting.length > 0) this.#fail(`no answer for ${silenceMs / 1_000} s`);
    });
  }

  /** @throws {SourceUnreachable | RequestError} VALIDATION when it does not let us in */
  static async open(source: SourceAddress, { caFile, onPush }: LinkOptions = {}): Promise<SourceLink> {
    const { host, port, user, password } = source;
    const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    const ca = caFile === undefined ? undefined : await readCertificates(caFile);
    const link = new SourceLink(await dial(source, address, ca), address, onPush);
    try {
      if (password !== undefined) await link.ask(user === undefined ? ['AUTH', password] : ['AUTH', user, password]);
      await link.ask(['PING']);
    } catch (error) {
      link.close();
      if (!(error instanceof ReplyError)) throw error;
      if (/^(NOAUTH|WRONGPASS|NOPERM|ERR.*AUTH)/.test(error.message)) {
        const hint = 'give them in the URL: redis://USER:PASSWORD@HOST:PORT';
        throw invalid(`the Redis at ${address} takes no such user and password: ${error.message}`, hint);
      }
      throw unreachable(address, error.message);
    }
    return link;
  }

  /** Asks for all at once. Errors of single commands are among the replies. @throws {SourceUnreachable} */
  send(commands: readonly SourceCommand[]): Promise<SourceReply[]> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const replies = commands.map(
      () => new Promise<SourceReply>((resolve, reject) => this.#waiting.push({ resolve, reject })),
    );
    this.#socket.write(Buffer.concat(commands.flatMap(encode)));
    return Promise.all(replies);
  }

  /** @throws {ReplyError | SourceUnreachable} */
  async ask(command: SourceCommand): Promise<SourceReply> {
    const [reply = null] = await this.send([command]);
    if (reply instanceof ReplyError) throw reply;
    return reply;
  }

  /** What is asked afterwards is asked of this database. */
  async select(database: number): Promise<void> {
    if (database === this.#database) return;
    await this.ask(['SELECT', database]);
    this.#database = database;
  }

  close(): void {
    this.#fail('the connection was closed');
  }

  #take(chunk: Buffer): void {
    this.#reader.add(chunk);
    try {
      for (let reply = this.#reader.next(); reply !== undefined; reply = this.#reader.next()) {
        if (reply instanceof Pushed) this.#onPush?.(reply.items);
        else this.#waiting[this.#taken++]?.resolve(reply);
      }
    } catch (error) {
      this.#fail(problemOf(error));
    }
    this.#waiting.splice(0, this.#taken);
    this.#taken = 0;
  }

  #fail(problem: string): void {
    this.#failure ??= unreachable(this.address, problem);
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
    this.#taken = 0;
    this.#socket.destroy();
  }
}

/** The Redis that is copied does not answer. Named like the failure of a node, so that programs are told the same. */
export class SourceUnreachable extends Error {
  override readonly name = 'SourceUnreachable';
  readonly code = 'UNREACHABLE';
  readonly hint = 'is it running, and may this machine connect to it? what was copied stays: run the import again';
}

function unreachable(address: string, problem: string): SourceUnreachable {
  return new SourceUnreachable(`the Redis at ${address} does not answer: ${problem}`);
}

async function readCertificates(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    throw invalid(`cannot read ${file}: ${problemOf(error)}`, 'give a PEM file with the certificates to trust');
  }
}

function dial({ host, port, isEncrypted }: SourceAddress, address: string, ca: string | undefined): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const trusted = ca === undefined ? {} : { ca };
    const socket = isEncrypted
      ? connectTls({ host, port, ...trusted, ...(/^[\d.]+$|:/.test(host) ? {} : { servername: host }) })
      : connect({ host, port, noDelay: true });
    const fail = (problem: string) => {
      socket.destroy();
      reject(unreachable(address, problem));
    };
    const timer = setTimeout(() => fail('no connection in time'), connectTimeoutMs);
    socket.once('error', (error) => {
      clearTimeout(timer);
      fail(problemOf(error));
    });
    socket.once(isEncrypted ? 'secureConnect' : 'connect', () => {
      clearTimeout(timer);
      socket.removeAllListeners('error');
      socket.setTimeout(silenceMs);
      resolve(socket);
    });
  });
}

function encode(command: SourceCommand): Buffer[] {
  const parts: Buffer[] = [Buffer.from(`*${command.length}\r\n`)];
  for (const argument of command) {
    const bytes = Buffer.isBuffer(argument) ? argument : Buffer.from(String(argument));
    parts.push(Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n'));
  }
  return parts;
}
