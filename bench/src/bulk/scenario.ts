/** Takes one system through the paths. Each path reuses the data that the previous one left, if it can. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { HoldfastServer } from './holdfast-server.ts';
import { load, probing, verify, type Waits } from './load.ts';
import type { Options, Path } from './options.ts';
import type { Server } from './server.ts';
import { diskBytesOf, type Usage, usageDuring } from './usage.ts';

/** Disk space counts as reclaimed below this share of its use before the expiry, plus an allowance for the WAL. */
const reclaimedShare = 0.1;
const walAllowanceBytes = 192 * 2 ** 20;

export interface Metrics extends Usage {
  readonly path: Path | 'load';
  /** Size of the data directory afterwards, or of the backup. */
  readonly diskBytes: number;
  readonly waits?: Waits;
}

export interface ScenarioPorts {
  readonly directory: string;
  readonly createServer: (directory: string, port: number) => Server;
  readonly report: (metrics: Metrics) => void;
}

export class Scenario {
  readonly #options: Options;
  readonly #ports: ScenarioPorts;
  readonly #backupDirectory: string;
  readonly #servers: Server[] = [];
  /** A single-node cluster that has all sessions. */
  #populated: Server | undefined;
  #isStopped = false;
  #hasBackup = false;
  #expired: { readonly server: Server; readonly bytesBefore: number } | undefined;

  constructor(options: Options, ports: ScenarioPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#backupDirectory = join(ports.directory, 'backup');
  }

  /** After a failure, the next path still runs, if necessary with newly loaded data. */
  async run(path: Path): Promise<void> {
    try {
      await this[path]();
    } catch (error) {
      for (const { directory, program } of this.#servers) process.stderr.write(`${directory}:\n${program.output}\n`);
      if (this.#populated !== undefined) await this.#verify(this.#populated).catch(() => this.discardServers());
      throw error;
    }
  }

  async discardServers(): Promise<void> {
    for (const server of this.#servers.splice(0)) {
      // Only a process that exits normally writes its profile.
      if (this.#options.profileDirectory !== undefined) await server.stop().catch(() => undefined);
      await server.kill();
      await rm(server.directory, { recursive: true, force: true, maxRetries: 3 });
    }
    this.#populated = undefined;
    this.#isStopped = false;
  }

  async crash(): Promise<void> {
    const server = await this.#load(true);
    await this.#measure('crash', server.directory, () => server.start());
    await this.#verify(server);
  }

  async stop(): Promise<void> {
    const server = await this.#running();
    await this.#measure('stop', server.directory, () => server.stop());
    this.#isStopped = true;
  }

  async start(): Promise<void> {
    const server = this.#populated ?? (await this.#load(false));
    if (!this.#isStopped) await server.stop();
    this.#isStopped = false;
    await this.#measure('start', server.directory, () => server.start());
    await this.#verify(server);
  }

  async backup(): Promise<void> {
    const server = await this.#running();
    await rm(this.#backupDirectory, { recursive: true, force: true });
    await server.prepareBackup?.();
    await this.#measure('backup', this.#backupDirectory, () => server.backUp(this.#backupDirectory), server);
    this.#hasBackup = true;
    await this.#verify(server);
  }

  async join(): Promise<void> {
    const source = await this.#running();
    this.#populated = undefined;
    const joiner = await this.#create('joiner');
    await this.#measure('join', joiner.directory, () => joiner.start(source), source);
    await this.#verify(joiner);
  }

  async restore(): Promise<void> {
    if (!this.#hasBackup) await this.backup();
    const server = await this.#startEmpty('restored');
    await this.#measure('restore', server.directory, () => server.restore(this.#backupDirectory));
    await this.#verify(server);
    this.#populated = server;
  }

  async replace(): Promise<void> {
    if (!this.#hasBackup) await this.backup();
    const server = await this.#running();
    assert(server instanceof HoldfastServer);
    // The restore must undo both writes to pass verification.
    await server.store(this.#options.sessions - 1, 1);
    await server.store(this.#options.sessions, 0);
    const replace = () => server.restore(this.#backupDirectory, ['--replace', '--yes']);
    await this.#measure('replace', server.directory, replace, server);
    await this.#verify(server);
  }

  async expiry(): Promise<void> {
    const server = await this.#running();
    assert(server instanceof HoldfastServer);
    this.#populated = undefined;
    await server.restartAfterExpiry();
    const bytesBefore = await diskBytesOf(server.directory);
    await this.#measure('expiry', server.directory, () => server.removeExpired(), server);
    await verify(server, 0);
    this.#expired = { server, bytesBefore };
  }

  async reclaim(): Promise<void> {
    const { server, bytesBefore } = this.#expired ?? assert.fail('the sessions have not expired');
    const { reclaimSeconds } = this.#options;
    const deadlineMs = performance.now() + 1_000 * reclaimSeconds;
    let isReclaimed = false;
    const isOver = async (): Promise<boolean> => {
      isReclaimed = (await diskBytesOf(server.directory)) <= reclaimedShare * bytesBefore + walAllowanceBytes;
      return isReclaimed || performance.now() > deadlineMs;
    };
    await this.#measure('reclaim', server.directory, () => server.program.until(isOver, Infinity, 1_000), server);
    if (!isReclaimed) throw new Error(`disk space was not reclaimed within ${reclaimSeconds} s`);
  }

  /** The worst case: the cluster has a tenth as many other sessions, and lacks all of the backup. */
  async merge(): Promise<void> {
    if (!this.#hasBackup) await this.backup();
    const server = await this.#startEmpty('merged');
    assert(server instanceof HoldfastServer);
    const { sessions } = this.#options;
    const total = Math.ceil(1.1 * sessions);
    await load(server, total, 1, false, sessions);
    await this.#measure('merge', server.directory, () => server.restore(this.#backupDirectory, ['--merge']), server);
    await verify(server, total);
  }

  async flush(): Promise<void> {
    const server = await this.#running();
    this.#populated = undefined;
    await this.#measure('flush', server.directory, () => server.flush(), server);
    await server.storeProbe();
    await verify(server, 0);
  }

  /** @param serving a server that keeps running during the work */
  async #measure(
    path: Metrics['path'],
    directory: string,
    work: () => Promise<unknown>,
    serving?: Server,
  ): Promise<void> {
    const timed = () => usageDuring(() => serving?.program.whileRunning(work()) ?? work());
    const usage = await (serving instanceof HoldfastServer ? probing(serving, timed) : timed());
    this.#ports.report({ path, ...usage, diskBytes: await diskBytesOf(directory) });
  }

  #verify(server: Server): Promise<void> {
    return verify(server, this.#options.sessions);
  }

  async #running(): Promise<Server> {
    if (this.#isStopped) await this.start();
    return this.#populated ?? this.#load(false);
  }

  async #load(kills: boolean): Promise<Server> {
    const server = await this.#startEmpty('source');
    const { sessions, writes } = this.#options;
    await this.#measure('load', server.directory, () => load(server, sessions, writes, kills));
    this.#populated = server;
    return server;
  }

  async #startEmpty(name: string): Promise<Server> {
    await this.discardServers();
    const server = await this.#create(name);
    await server.start();
    return server;
  }

  async #create(name: string): Promise<Server> {
    const server = this.#ports.createServer(join(this.#ports.directory, name), await freePort());
    this.#servers.push(server);
    return server;
  }
}
