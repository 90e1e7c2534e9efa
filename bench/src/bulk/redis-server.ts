import assert from 'node:assert/strict';
import { copyFile, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { Program } from '../../../e2e/src/program.ts';
import { idAt, probeId, ttlMs, valueAt } from './dataset.ts';
import type { Server } from './server.ts';

const dumpFile = 'dump.rdb';

/** redis-server with an append-only file that is synced for every write. It has no index of users. */
export class RedisServer implements Server {
  readonly directory: string;
  readonly port: number;
  readonly #command: string;
  #program: Program | undefined;
  #client: Redis | undefined;

  constructor(directory: string, port: number, command: string) {
    this.directory = directory;
    this.port = port;
    this.#command = command;
  }

  get program(): Program {
    return this.#program ?? assert.fail('redis-server was not started');
  }

  get #redis(): Redis {
    return this.#client ?? assert.fail('redis-server was not started');
  }

  async start(source?: Server): Promise<void> {
    const replicaOf = source === undefined ? [] : ['--replicaof', '127.0.0.1', `${source.port}`];
    await this.#start(['--appendonly', 'yes', '--appendfsync', 'always', ...replicaOf]);
    if (source !== undefined) await this.#untilInfo('master_link_status:up');
  }

  async stop(): Promise<void> {
    this.#redis.disconnect();
    await this.program.stop();
    await this.program.succeeded();
  }

  async kill(): Promise<void> {
    await this.#program?.kill();
    this.#client?.disconnect();
  }

  store(index: number, version: number): Promise<unknown> {
    return this.#redis.set(idAt(index), valueAt(index, version), 'PX', ttlMs);
  }

  storeProbe(): Promise<unknown> {
    return this.#redis.set(probeId, 1);
  }

  async holds(index: number): Promise<boolean> {
    return (await this.#redis.getBuffer(idAt(index)))?.equals(valueAt(index, 0)) === true;
  }

  count(): Promise<number> {
    return this.#redis.dbsize();
  }

  flush(): Promise<unknown> {
    return this.#redis.flushdb('SYNC');
  }

  /** Redis refuses `BGSAVE` while it rewrites its append-only file. */
  prepareBackup(): Promise<void> {
    return this.#untilInfo('aof_rewrite_in_progress:0');
  }

  async backUp(directory: string): Promise<void> {
    await this.#redis.bgsave();
    await this.#untilInfo('rdb_bgsave_in_progress:0');
    await mkdir(directory);
    await rename(join(this.directory, dumpFile), join(directory, dumpFile));
  }

  /** Redis loads a dump only at startup, and only without an append-only file. */
  async restore(directory: string): Promise<void> {
    await this.kill();
    await copyFile(join(directory, dumpFile), join(this.directory, dumpFile));
    await this.#start(['--appendonly', 'no']);
  }

  async #start(flags: readonly string[]): Promise<void> {
    await mkdir(this.directory, { recursive: true });
    this.#program = new Program([
      this.#command,
      ...['--port', `${this.port}`, '--bind', '127.0.0.1', '--dir', this.directory, '--save', ''],
      ...['--repl-diskless-sync-delay', '0', '--shutdown-on-sigterm', 'force', ...flags],
    ]);
    await this.program.printed(/Ready to accept connections/);
    const options = { enableAutoPipelining: true, enableReadyCheck: false, retryStrategy: () => null };
    // Connection errors also reject the pending commands.
    this.#client = new Redis(this.port, '127.0.0.1', options).on('error', () => undefined);
    await this.#untilInfo('\nloading:0');
  }

  async #untilInfo(line: string): Promise<void> {
    await this.program.until(async () => (await this.#redis.info()).includes(line), Infinity, 20);
  }
}
