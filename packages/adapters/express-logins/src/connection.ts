import { explained, misconfigured } from './errors.ts';

/** A standalone or cluster client of node-redis or ioredis. */
export interface RedisClient {
  sendCommand(...words: never[]): unknown;
}

/** Sends one command, and resolves to its reply. */
export type Send = (...words: string[]) => Promise<unknown>;

/** Outlasts the proxy's timeout. Without it, a client could queue a command for as long as the proxy is down. */
const TIMEOUT_MS = 10_000;

interface AnyClient {
  readonly options?: { readonly keyPrefix?: string };
  readonly call?: Send;
  readonly sendCommand?: (...words: unknown[]) => Promise<unknown>;
}

export function sendThrough(redisClient: RedisClient): Send {
  const client = redisClient as AnyClient;
  const { call, sendCommand } = client ?? {};
  if (typeof sendCommand !== 'function') throw misconfigured('the option client must be one of node-redis or ioredis.');
  if (call !== undefined) {
    // ioredis would add its prefix to the key of a DEL, but not to that of a SESSION.CREATE.
    if (client.options?.keyPrefix) throw misconfigured('the client must have no keyPrefix. Use the option prefix.');
    return guarded((...words) => call.apply(client, words));
  }
  const isCluster = 'getSlotMaster' in client || 'masters' in client;
  if (isCluster) return guarded((...words) => sendCommand.call(client, words[1], false, words));
  return guarded((...words) => sendCommand.call(client, words));
}

export function sendTo(url: string): Send {
  if (!URL.canParse(url) || !/^rediss?:/.test(url))
    throw misconfigured('the URL must look like redis://:TOKEN@127.0.0.1:6379, or be memory://.');
  // A connection's replies keep their order, so a user with very many records would delay everybody's checks.
  const [forUsers, forRecords] = [connecting(url), connecting(url)];
  return (...words) =>
    (words[0] === 'SESSION.LIST' || words[0] === 'SESSION.DELUSER' ? forUsers : forRecords)(...words);
}

/** Connects at the first command, and again at the first one after a failure, so that each request learns why it cannot. */
function connecting(url: string): Send {
  let connection: OwnConnection | undefined;
  return (...words) => {
    if (!connection?.isUsable) connection = new OwnConnection(url);
    const used = connection;
    // A connection that a firewall or a dead host has silenced reports no error, while a new one may work.
    return withTimeout(used.send(words), () => used.close());
  };
}

interface OwnClient {
  readonly isOpen: boolean;
  sendCommand(words: string[]): Promise<unknown>;
  /** node-redis 4 has only `disconnect`. */
  destroy?(): void;
  disconnect(): Promise<void>;
}

class OwnConnection {
  readonly #connected: Promise<OwnClient>;
  #client: OwnClient | undefined;
  #isClosed = false;

  constructor(url: string) {
    this.#connected = this.#connect(url);
    this.#connected.catch(() => this.close());
  }

  get isUsable(): boolean {
    return !this.#isClosed && this.#client?.isOpen !== false;
  }

  async send(words: string[]): Promise<unknown> {
    return (await this.#connected).sendCommand(words);
  }

  close(): void {
    this.#isClosed = true;
    if (!this.#client?.isOpen) return;
    if (this.#client.destroy) this.#client.destroy();
    else this.#client.disconnect().catch(() => {});
  }

  async #connect(url: string): Promise<OwnClient> {
    const { createClient } = await nodeRedis();
    const client = createClient({ url, socket: { reconnectStrategy: false } }).on('error', () => {});
    // Only a running command's timer keeps the process alive.
    client.unref();
    this.#client = client;
    await client.connect();
    return client;
  }
}

async function nodeRedis() {
  // Inside `try`, bundlers accept that the package is missing.
  try {
    return await import('redis');
  } catch {
    throw misconfigured('the option url needs `npm install redis`. With ioredis, use the option client.');
  }
}

function guarded(send: Send): Send {
  return (...words) => withTimeout(send(...words));
}

function withTimeout(reply: Promise<unknown>, onTimeout?: () => void): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(explained(error));
    const timer = setTimeout(() => {
      fail(new Error(`no reply within ${TIMEOUT_MS / 1_000} s`));
      onTimeout?.();
    }, TIMEOUT_MS);
    reply.then(resolve, fail).then(() => clearTimeout(timer));
  });
}
