/** A whole node in this process that clients of Redis can ask. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type EmbeddedNode, type NodeConfig, startNode } from '../../node/src/index.ts';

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
