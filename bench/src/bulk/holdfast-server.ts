import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { Program } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { idAt, probeId, ttlMs, userAt, valueAt } from './dataset.ts';
import type { Server } from './server.ts';

export interface HoldfastSettings {
  /** The CLI's entry point. */
  readonly command: string;
  readonly keyFile: string | undefined;
  readonly sessionMemory: string | undefined;
  readonly profileDirectory: string | undefined;
}

export class HoldfastServer implements Server {
  readonly directory: string;
  readonly port: number;
  readonly #settings: HoldfastSettings;
  readonly #address: string;
  #redisPort = 0;
  #preload: readonly string[] = [];
  #program: Program | undefined;
  #client: Client | undefined;

  constructor(directory: string, port: number, settings: HoldfastSettings) {
    this.directory = directory;
    this.port = port;
    this.#settings = settings;
    this.#address = `127.0.0.1:${port}`;
  }

  get program(): Program {
    return this.#program ?? assert.fail('the node was not started');
  }

  get client(): Client {
    return this.#client ?? assert.fail('the node was not started');
  }

  async start(source?: Server): Promise<void> {
    const { sessionMemory } = this.#settings;
    this.#redisPort = await freePort();
    this.#program = this.#run('start', [
      ...['--redis', `127.0.0.1:${this.#redisPort}`],
      ...['--name', basename(this.directory), '--data', this.directory, '--listen', this.#address],
      ...(sessionMemory === undefined ? [] : ['--session-memory', sessionMemory]),
      ...(source === undefined ? [] : ['--join', `127.0.0.1:${source.port}`]),
    ]);
    await this.program.printed(/^ready /m);
    this.#client = new Client({ nodes: this.#address, timeoutMs: 600_000 });
    await this.program.whileRunning(this.client.meta(probeId));
  }

  /** Restarts the node with its wall clock set past the expiry of all sessions. */
  async restartAfterExpiry(): Promise<void> {
    await this.stop();
    const file = `${this.directory}-clock.cjs`;
    await writeFile(file, `const { now } = Date;\nDate.now = () => now() + ${ttlMs + 60_000};\n`);
    this.#preload = ['--require', file];
    await this.start();
  }

  async stop(): Promise<void> {
    await this.client.close();
    await this.program.stop();
    await this.program.succeeded();
  }

  async kill(): Promise<void> {
    await this.#program?.kill();
    await this.#client?.close();
  }

  store(index: number, version: number): Promise<unknown> {
    return this.client.store(idAt(index), valueAt(index, version), { user: userAt(index), ttlMs });
  }

  storeProbe(): Promise<unknown> {
    return this.client.store(probeId, 1);
  }

  async holds(index: number): Promise<boolean> {
    const session = await this.client.get<Uint8Array>(idAt(index), { stale: true });
    if (session === undefined) return false;
    const { data, metadata } = session;
    return valueAt(index, 0).equals(data) && metadata.user === userAt(index) && metadata.ttlMs === ttlMs;
  }

  /** The sweep continues if the request times out, and the next request waits for it. */
  async removeExpired(): Promise<void> {
    await this.program.until(() => succeeds(this.client.cleanup()));
  }

  async count(): Promise<number> {
    return (await this.client.stats()).totalSessions;
  }

  flush(): Promise<unknown> {
    const redis = new Redis(this.#redisPort, '127.0.0.1', { enableReadyCheck: false });
    return redis.flushdb('SYNC').finally(() => redis.disconnect());
  }

  backUp(directory: string): Promise<void> {
    return this.#command('backup', ['create', directory]);
  }

  async restore(directory: string, flags: readonly string[] = []): Promise<void> {
    try {
      // This flag keeps the logins, and earlier releases know it too.
      await this.#command('restore', [directory, '--include-uncertain', ...flags]);
    } catch (error) {
      // The command of version 0.1.0 gives up after a minute, while the node carries on.
      if (!String(error).includes('a restored backup is being taken over')) throw error;
      await this.program.until(() => succeeds(this.client.meta(probeId)));
    }
  }

  #command(verb: string, args: readonly string[]): Promise<void> {
    const command = this.#run(verb, [...args, '--node', this.#address]);
    return this.program.whileRunning(command.succeeded()).finally(() => command.kill());
  }

  #run(verb: string, args: readonly string[]): Program {
    const { command, keyFile, profileDirectory } = this.#settings;
    const name = `${basename(this.directory)}-${verb}`;
    return new Program([
      process.execPath,
      ...this.#preload,
      ...(profileDirectory === undefined ? [] : ['--cpu-prof', '--cpu-prof-dir', join(profileDirectory, name)]),
      ...[command, verb, ...args],
      ...(keyFile === undefined ? [] : ['--encryption-key-file', keyFile]),
    ]);
  }
}

async function succeeds(request: Promise<unknown>): Promise<boolean> {
  return (await Promise.allSettled([request]))[0].status === 'fulfilled';
}
