import { Redis } from 'ioredis';
import type { Output } from '../../../packages/linearizability/src/index.ts';
import { type Endpoint, type KeyRequest, timeoutMs, token, Unanswered } from './endpoint.ts';

/** A client of Redis at one node. It repeats nothing by itself. */
export class RedisEndpoint implements Endpoint {
  readonly node: string;
  readonly countsIn = 'text';
  readonly #redis: Redis;

  constructor(node: string, host: string, port: number) {
    this.node = node;
    this.#redis = new Redis({
      port,
      host,
      password: token,
      enableOfflineQueue: false,
      autoResendUnfulfilledCommands: false,
      // What was on its way fails as soon as the connection is lost.
      maxRetriesPerRequest: 0,
      commandTimeout: timeoutMs,
      retryStrategy: () => 100,
    });
    // Nodes are killed here.
    this.#redis.on('error', () => {});
  }

  async execute(request: KeyRequest): Promise<Output> {
    // Nothing was sent.
    if (this.#redis.status !== 'ready') throw new Unanswered('fail');
    try {
      return await this.#send(request);
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'ReplyError') throw new Unanswered('info');
      if (/^LOADING |nothing was written/.test(error.message)) throw new Unanswered('fail');
      if (error.message.startsWith('ERR outcome unknown')) throw new Unanswered('info');
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#redis.disconnect();
  }

  async #send(request: KeyRequest): Promise<Output> {
    const { key } = request;
    switch (request.type) {
      case 'store':
        return { ok: (await this.#redis.set(key, request.value)) === 'OK' };
      case 'create':
        return { ok: (await this.#redis.set(key, request.value, 'NX')) === 'OK' };
      case 'read':
        return outputOf(await (request.field ? this.#redis.hget(key, request.field) : this.#redis.get(key)));
      case 'delete':
        return { ok: true, deleted: await this.#redis.del(key) };
      case 'take': {
        const taken = outputOf(await this.#redis.getdel(key));
        return { ...taken, ok: true, deleted: taken.ok ? 1 : 0 };
      }
      case 'increment':
        return { ok: true, value: String(await this.#redis.incr(key)) };
    }
  }
}

function outputOf(value: string | null): Output {
  return value === null ? { ok: false } : { ok: true, value };
}
