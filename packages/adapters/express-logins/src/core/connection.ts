import { type EventEmitter, once } from 'node:events';
import { explained, isNetworkFailure, misconfigured, unavailable } from './errors.ts';

/** A standalone or cluster client of node-redis or ioredis. */
export interface RedisClient {
  sendCommand(...words: never[]): unknown;
}

/** Sends one command, and resolves to its reply. */
export type Send = (...words: string[]) => Promise<unknown>;

/** Stands in for an AbortSignal, which costs more than the rest of a command. */
interface Timeout {
  hasPassed: boolean;
  onPassed: (() => void) | undefined;
}

/** Sends a command once. It must not send it after the timeout has passed. */
type Attempt = (words: string[], timeout: Timeout) => Promise<unknown>;

/** Outlasts the proxy's timeout. */
const TIMEOUT_MS = 10_000;

interface NodeRedis {
  sendCommand(...words: unknown[]): Promise<unknown>;
}

interface IoRedis extends NodeRedis, EventEmitter {
  readonly options?: { readonly keyPrefix?: string };
  readonly status: string;
  call(this: unknown, ...words: string[]): Promise<unknown>;
  connect(): Promise<void>;
}

/** A client queues commands while it is disconnected. One that has timed out must not run later, when it could end newer logins. */
export function sendThrough(redisClient: RedisClient): Send {
  const client = redisClient as NodeRedis | IoRedis;
  if (typeof client?.sendCommand !== 'function')
    throw misconfigured('the option client must be one of node-redis or ioredis.');
  return guarded('call' in client ? throughIoRedis(client) : throughNodeRedis(client));
}

function throughNodeRedis(client: NodeRedis): Attempt {
  const isCluster = 'getSlotMaster' in client || 'masters' in client;
  return (words, timeout) => {
    const abort = new AbortController();
    timeout.onPassed = () => abort.abort();
    // node-redis 4 names the option `signal`.
    const options = { abortSignal: abort.signal, signal: abort.signal };
    return isCluster ? client.sendCommand(words[1], false, words, options) : client.sendCommand(words, options);
  };
}

/** ioredis cannot take a command back, and resends it after any outage. So a command that has failed becomes a PING. */
function throughIoRedis(client: IoRedis): Attempt {
  // ioredis cannot add its prefix to the key of a command that it does not know, such as SESSION.CREATE.
  if (client.options?.keyPrefix) throw misconfigured('the client must have no keyPrefix. Use the option prefix.');
  /** Fails with the client's next error. All waiting commands share it. */
  let ready: Promise<unknown> | undefined;
  return async (words, timeout) => {
    // This is the state of a client with `lazyConnect`.
    if (client.status === 'wait') await client.connect();
    if (client.status !== 'ready' && client.status !== 'end') {
      ready ??= once(client, 'ready').finally(() => {
        ready = undefined;
      });
      await ready;
      if (timeout.hasPassed) return undefined;
    }
    function sendCommand(command: object): Promise<unknown> {
      const disarm = () => Object.assign(command, { name: 'ping', args: [] });
      timeout.onPassed = disarm;
      // The client's own `commandTimeout` leaves the command in its queue too.
      return client.sendCommand(command).catch((error: unknown) => {
        disarm();
        throw error;
      });
    }
    // `call` builds the command, and hands it to its receiver. That spares an import of ioredis, which is optional.
    return client.call.call({ options: {}, sendCommand }, ...words);
  };
}

/** @param closed closes the connections for good */
export function sendTo(url: string, closed?: AbortSignal): Send {
  if (!URL.canParse(url) || !/^rediss?:/.test(url))
    throw misconfigured('the URL must look like redis://:TOKEN@127.0.0.1:6379, or be memory://.');
  // A connection's replies keep their order, so a user with very many records would delay everybody's checks.
  const [forUsers, forRecords] = [connecting(url, closed), connecting(url, closed)];
  return (...words) => (/\.(DEVICES|END\w+|DELUSER)$/.test(words[0] ?? '') ? forUsers : forRecords)(...words);
}

/** Connects at the first command, and again at the first one after a failure, so that each request learns why it cannot. */
function connecting(url: string, closed: AbortSignal | undefined): Send {
  let connection: OwnConnection | undefined;
  closed?.addEventListener('abort', () => connection?.close());
  return guarded((words, timeout) => {
    closed?.throwIfAborted();
    if (!connection?.isUsable) connection = new OwnConnection(url);
    const used = connection;
    // A connection that a firewall or a dead host has silenced reports no error, while a new one may work.
    timeout.onPassed = () => used.close();
    return used.send(words);
  });
}

interface OwnClient {
  readonly isOpen: boolean;
  sendCommand(words: string[]): Promise<unknown>;
  /** node-redis 4 has only `disconnect`. */
  destroy?(): void;
  disconnect(): Promise<void>;
}

type OnInvalidate = (key: Buffer | null) => void;

export class OwnConnection {
  readonly #connected: Promise<OwnClient>;
  #client: OwnClient | undefined;
  #isClosed = false;

  /** @param onInvalidate turns tracking on, and gets each invalidated key, or null for all keys */
  constructor(url: string, onInvalidate?: OnInvalidate) {
    this.#connected = this.#connect(url, onInvalidate);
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

  async #connect(url: string, onInvalidate: OnInvalidate | undefined): Promise<OwnClient> {
    const { createClient } = await nodeRedis();
    if (this.#isClosed) throw new Error('the connection was closed');
    const tracking = onInvalidate && ({ RESP: 3, emitInvalidate: true } as const);
    const client = createClient({ url, socket: { reconnectStrategy: false }, ...tracking }).on('error', () => {});
    if (onInvalidate) client.on('invalidate', onInvalidate);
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

/** Gives a command its timeout, and repeats it once if its connection fails. Each command on records may run twice. */
function guarded(attempt: Attempt): Send {
  return (...words) =>
    new Promise((resolve, reject) => {
      const timeout: Timeout = { hasPassed: false, onPassed: undefined };
      const timer = setTimeout(() => {
        reject(unavailable(`no reply within ${TIMEOUT_MS / 1_000} s. Check the URL, the proxy and its nodes.`));
        timeout.hasPassed = true;
        timeout.onPassed?.();
      }, TIMEOUT_MS);
      const send = async (mayRepeat: boolean): Promise<void> => {
        try {
          resolve(await attempt(words, timeout));
        } catch (error) {
          if (mayRepeat && isNetworkFailure(error) && !timeout.hasPassed) return send(false);
          reject(explained(error));
        }
        clearTimeout(timer);
      };
      void send(true);
    });
}
