/** A real redis-server and an in-process node, emptied before each test. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Request } from '@holdfast/protocol';
import { Redis } from 'ioredis';
import { skip } from '../../base/test/skip.ts';
import { type RedisNode, startRedisNode } from '../../redis/test/redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../redis/test/redis-server.ts';
import { type ImportClient, type ImportOptions, type ImportReport, parseSourceUrl, runImport } from '../src/index.ts';

type Options = Partial<ImportOptions> & { readonly client?: ImportClient };

/** Create it inside `describe`: it registers hooks. */
export class Fixture {
  server!: RedisServer;
  node!: RedisNode;
  source!: Redis;
  target!: Redis;
  client!: ReturnType<RedisNode['node']['client']>;

  constructor() {
    before(function () {
      if (!isRedisInstalled) skip(this, 'requires redis-server');
    });
    before(async () => {
      [this.server, this.node] = await Promise.all([startRedisServer(), startRedisNode()]);
      this.source = this.server.redis;
      this.target = new Redis(this.node.port, this.node.host);
      this.client = this.node.node.client();
    });
    beforeEach(() => Promise.all([this.source.flushall(), this.client.deleteMatching({}), this.target.select(0)]));
    after(async () => {
      this.target?.disconnect();
      await Promise.all([this.server, this.node].map((each) => each?.[Symbol.asyncDispose]()));
    });
  }

  run({ client = this.client, ...options }: Options = {}): Promise<ImportReport> {
    const callbacks = { onProgress: () => {}, onWait: () => {}, onWarning: () => {} };
    return runImport(client, { ...from(this.server), signal: new AbortController().signal, ...callbacks, ...options });
  }

  /** Runs `action` after the initial copy, then stops the import. */
  async follow(action: () => Promise<unknown>, options: Options = {}): Promise<ImportReport> {
    const stop = new AbortController();
    let acting: Promise<unknown> | undefined;
    const onProgress: ImportOptions['onProgress'] = ({ phase }) => {
      if (phase !== 'following' || acting !== undefined) return;
      acting = action();
      acting.catch(() => {}).then(() => stop.abort());
    };
    const report = await this.run({ follow: true, signal: stop.signal, onProgress, ...options });
    await acting;
    return report;
  }

  /** A client that passes each request through `hook`, which may delay, replace or fail it. */
  intercept(hook: (request: Request) => Promise<Request>): Options {
    const execute: ImportClient['execute'] = async (request, options) =>
      this.client.execute((await hook(request)) as typeof request, options);
    return { client: { execute, clusterNowMs: () => this.client.clusterNowMs() } };
  }

  async count(): Promise<number> {
    return (await this.target.keys('*')).length;
  }
}

export function from(
  { port }: { readonly port: number },
  path = '',
  host = '127.0.0.1',
): Pick<ImportOptions, 'source'> {
  return { source: parseSourceUrl(`redis://${host}:${port}${path}`) };
}

export async function fill(redis: Redis, prefix: string, count: number): Promise<void> {
  await redis.mset(Array.from({ length: count }, (_, i) => [`${prefix}${i}`, 'old']).flat());
}

export async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition())) await sleep(10);
}

/** Matches an error's message and hint. */
export function saying(pattern: RegExp): (error: Error) => boolean {
  return (error) => pattern.test(`${error.message} ${JSON.stringify(error)}`);
}

export async function startReplicaOf(primary: RedisServer): Promise<RedisServer> {
  await primary.redis.config('SET', 'repl-diskless-sync-delay', 0);
  const replica = await startRedisServer('--repl-diskless-load', 'swapdb');
  await replica.redis.replicaof('127.0.0.1', primary.port);
  await until(async () => (await replica.redis.info('replication')).includes('master_link_status:up'));
  return replica;
}
