/** An in-process node with a Redis listener. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis, type RedisOptions } from 'ioredis';
import { type EmbeddedNode, type NodeConfig, startNode } from '../../packages/node/src/index.ts';

export interface RedisNode extends AsyncDisposable {
  readonly node: EmbeddedNode;
  readonly host: string;
  readonly port: number;
}

export async function startRedisNode(config: Partial<NodeConfig> = {}, hasListener = true): Promise<RedisNode> {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-redis-'));
  const node = await startNode({
    dataDirectory: join(directory, 'node'),
    listen: '127.0.0.1:0',
    ...(hasListener && { redis: { listen: '127.0.0.1:0' } }),
    join: [],
    backend: 'memory',
    log: () => {},
    ...config,
  });
  return {
    node,
    host: '127.0.0.1',
    port: Number(node.redis?.split(':').at(-1)),
    async [Symbol.asyncDispose]() {
      await node.stop();
      await rm(directory, { recursive: true, force: true });
    },
  };
}

interface SuiteNode extends Omit<RedisNode, keyof AsyncDisposable> {
  /** A connection for the whole suite. Call this where the suite is defined. */
  connect(options?: RedisOptions): Redis;
}

/** A node that runs from before the first test of the calling suite until after its last. */
export function useRedisNode(config: Partial<NodeConfig> = {}): SuiteNode {
  const connections: Redis[] = [];
  const connect = (options: RedisOptions = {}): Redis => {
    const redis = new Redis({ ...options, lazyConnect: true });
    connections.push(redis);
    return redis;
  };
  const suite = { connect } as SuiteNode;
  let server: RedisNode | undefined;
  before(async () => {
    server = await startRedisNode(config);
    Object.assign(suite, server);
    for (const redis of connections) Object.assign(redis.options, { host: server.host, port: server.port });
    await Promise.all(connections.map((redis) => redis.connect()));
  });
  after(async () => {
    for (const redis of connections) redis.disconnect();
    await server?.[Symbol.asyncDispose]();
  });
  return suite;
}
