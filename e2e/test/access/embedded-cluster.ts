/**
 * In-process nodes with all three listeners, and callers that present tokens to them. With
 * `HOLDFAST_TEST_ROUTE=proxy`, a proxy in front of each node replaces its Redis listener.
 */
import { randomBytes } from 'node:crypto';
import { Redis } from 'ioredis';
import type { Logger } from '../../../packages/base/src/index.ts';
import { Client } from '../../../packages/client/src/index.ts';
import { send } from '../../../packages/http/test/http-node.ts';
import { formatToken, type RequestOf, verifierOf } from '../../../packages/protocol/src/index.ts';
import { type RunningProxy, startProxy } from '../../../packages/proxy/src/index.ts';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isThroughProxy } from '../../src/redis-route.ts';

export type Rights = Pick<RequestOf<'create-token'>, 'role'> & { readonly prefix?: string; readonly db?: number };

export interface TokenHolder {
  readonly native: Client;
  readonly redis: Redis;
  /** @param what such as `GET /v1/count` */
  http(what: string, body?: unknown): ReturnType<typeof send>;
  /** The status alone, without waiting for the end of a stream. */
  httpStatus(method: string, path: string): Promise<number>;
  connectRedis(nodeIndex?: number): Redis;
}

export class EmbeddedCluster {
  readonly rootSecret = randomBytes(32).toString('hex');
  readonly auditRecords: Readonly<Record<string, unknown>>[] = [];
  readonly #servers: RedisNode[] = [];
  readonly #proxies: RunningProxy[] = [];
  readonly #closers: (() => unknown)[] = [];
  #root: TokenHolder | undefined;

  async start(nodes: number): Promise<void> {
    const log: Logger = (_level, message, fields) => {
      if (fields?.audit !== undefined) this.auditRecords.push({ message, ...fields });
    };
    for (let i = 0; i < nodes; i += 1) {
      const server = await startRedisNode({
        join: this.#servers.map(({ node }) => node.address),
        token: Buffer.from(this.rootSecret),
        http: { listen: '127.0.0.1:0' },
        log,
      });
      this.#servers.push(server);
      const proxy = { nodes: [server.node.address], redis: { listen: '127.0.0.1:0' }, log, memoryBytesMax: 0 };
      if (isThroughProxy) this.#proxies.push(await startProxy(proxy));
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#closers.map((close) => close()));
    await Promise.all(this.#proxies.map((proxy) => proxy.stop()));
    for (const server of this.#servers.toReversed()) await server[Symbol.asyncDispose]();
  }

  get nodes(): RedisNode['node'][] {
    return this.#servers.map(({ node }) => node);
  }

  get root(): TokenHolder {
    this.#root ??= this.#holder(this.rootSecret, 0);
    return this.#root;
  }

  async createToken(name: string, { role, prefix, db }: Rights): Promise<TokenHolder> {
    const token = formatToken(name, randomBytes(32));
    const { storedKey, serverKey } = verifierOf(Buffer.from(token));
    const rights = { name, role, prefix: prefix ?? null, db: db ?? null };
    await this.root.native.execute({ type: 'create-token', ...rights, validMs: null, storedKey, serverKey });
    return this.#holder(token, db ?? 0);
  }

  /** It uses the last node, which is a follower if there are several. */
  #holder(token: string, db: number): TokenHolder {
    const { address, http = '' } = this.#servers.at(-1)!.node;
    const headers = { authorization: `Bearer ${token}` };
    const native = new Client({ nodes: address, token, timeoutMs: 30_000 });
    this.#closers.push(() => native.close());
    const connectRedis = (nodeIndex = -1): Redis => {
      const { host, port } = this.#servers.at(nodeIndex)!;
      const proxyPort = this.#proxies.at(nodeIndex)?.redis.split(':')[1];
      const redis = new Redis({ host, port: Number(proxyPort ?? port), db, password: token });
      this.#closers.push(() => redis.disconnect());
      return redis;
    };
    return {
      native,
      redis: connectRedis(),
      connectRedis,
      http: (what, body) => send(http, what, body, headers),
      async httpStatus(method, path) {
        const response = await fetch(`http://${http}${path}`, { method, headers });
        await response.body?.cancel();
        return response.status;
      },
    };
  }
}
