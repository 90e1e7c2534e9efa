/** A real redis-server and an in-process node, emptied before each test. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Request } from '@holdfast/protocol';
import { Redis } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, type RedisServer, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import {
  type ClusterClient,
  type ExportOptions,
  type ExportReport,
  type ImportOptions,
  type ImportReport,
  type MigrationOptions,
  parseRedisUrl,
  runExport,
  runImport,
} from '../src/index.ts';

type Options = Partial<ImportOptions> & { readonly client?: ClusterClient };
type ExportOverrides = Partial<ExportOptions> & { readonly client?: ClusterClient };

const callbacks = { onProgress: () => {}, onWait: () => {}, onWarning: () => {} };

/** Create it inside `describe`: it registers hooks. */
export class Fixture {
  server!: RedisServer;
  node!: RedisNode;
  source!: Redis;
  target!: Redis;
  client!: ReturnType<RedisNode['node']['client']>;

  constructor(...config: Parameters<typeof startRedisNode>) {
    before(function () {
      if (!isRedisInstalled) skip(this, 'requires redis-server');
    });
    before(async () => {
      [this.server, this.node] = await Promise.all([startRedisServer(), startRedisNode(...config)]);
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
    return runImport(client, { ...from(this.server), signal: new AbortController().signal, ...callbacks, ...options });
  }

  /** Runs `action` after the initial copy, then stops the import. */
  follow(action: () => Promise<unknown>, options: Options = {}): Promise<ImportReport> {
    return following(action, (hooks) => this.run({ ...hooks, ...options }));
  }

  /** Exports from `target` to `source`. */
  export({ client = this.client, ...options }: ExportOverrides = {}): Promise<ExportReport> {
    const { signal } = new AbortController();
    return runExport(client, { ...to(this.server), signal, quietMs: 0, ...callbacks, ...options });
  }

  /** Runs `action` after the initial copy, then stops the export. */
  followExport(action: () => Promise<unknown>, options: ExportOverrides = {}): Promise<ExportReport> {
    return following(action, (hooks) => this.export({ ...hooks, ...options }));
  }

  /** A client that passes each request through `hook`, which may delay, replace or fail it. */
  intercept(hook: (request: Request) => Promise<Request>): { readonly client: ClusterClient } {
    const execute: ClusterClient['execute'] = async (request, options) =>
      this.client.execute((await hook(request)) as typeof request, options);
    return { client: { execute, clusterNowMs: () => this.client.clusterNowMs() } };
  }

  async count(): Promise<number> {
    return (await this.target.keys('*')).length;
  }
}

async function following<Report>(
  action: () => Promise<unknown>,
  run: (hooks: Pick<MigrationOptions, 'follow' | 'signal' | 'onProgress'>) => Promise<Report>,
): Promise<Report> {
  const stop = new AbortController();
  let acting: Promise<unknown> | undefined;
  const onProgress: MigrationOptions['onProgress'] = ({ phase }) => {
    if (phase !== 'following' || acting !== undefined) return;
    acting = action();
    acting.catch(() => {}).then(() => stop.abort());
  };
  const report = await run({ follow: true, signal: stop.signal, onProgress });
  await acting;
  return report;
}

export function to(...address: Parameters<typeof from>): Pick<ExportOptions, 'target'> {
  return { target: from(...address).source };
}

export function from(
  { port }: { readonly port: number },
  path = '',
  host = '127.0.0.1',
): Pick<ImportOptions, 'source'> {
  return { source: parseRedisUrl(`redis://${host}:${port}${path}`) };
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
