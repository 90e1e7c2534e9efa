import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { watch } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { MACHINE_VERSION_MAX } from '../../../packages/protocol/src/machine-versions.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { AcknowledgedWriter, missingSessions } from '../acknowledged-writer.ts';
import { type ClusterProcess, command, holdfast, NodeProcess } from '../cluster-process.ts';
import { segmentsOf } from '../log-trimming.ts';
import { Pace } from '../pace.ts';
import { runProgram } from '../program.ts';
import { RedisWriter } from './redis-writer.ts';
import { released } from './release.ts';
import { StoreLoad } from './store-load.ts';

export const TIMEOUT_MS = 120_000;

/**
 * Three nodes of any releases, under native and Redis writers and the session stores. Every step ends with progress
 * and equal replicas.
 */
export class LoadedCluster implements AsyncDisposable {
  readonly #processes: ClusterProcess;
  readonly #redisAddresses: ReadonlyMap<NodeProcess, string>;
  readonly #admin: Client;
  readonly #native: AcknowledgedWriter;
  /** The first writes to the nodes, and each other to a proxy. */
  readonly #redis: RedisWriter[];
  readonly #pace = new Pace();
  #stores: StoreLoad | undefined;
  #members = '';

  static async start(processes: ClusterProcess, flags: readonly string[], executable: string): Promise<LoadedCluster> {
    const redisAddresses = new Map<NodeProcess, string>();
    for (const name of ['n1', 'n2', 'n3']) {
      const node = new NodeProcess(name, join(processes.directory, name), []);
      const joins = processes.addresses.flatMap((address) => ['--join', address]);
      processes.nodes.push(node);
      redisAddresses.set(node, `127.0.0.1:${await freePort()}`);
      const identity = ['--name', name, '--listen', `127.0.0.1:${await freePort()}`, ...joins];
      await node.start([...commonFlags(redisAddresses.get(node)), ...identity, ...flags], executable);
    }
    const cluster = new LoadedCluster(processes, redisAddresses);
    cluster.#stores = await StoreLoad.start(processes.addresses, cluster.#pace);
    await cluster.settle();
    cluster.#members = await cluster.run('members', '--json');
    return cluster;
  }

  private constructor(processes: ClusterProcess, redisAddresses: ReadonlyMap<NodeProcess, string>) {
    this.#processes = processes;
    this.#redisAddresses = redisAddresses;
    this.#admin = new Client({ nodes: processes.addresses, timeoutMs: TIMEOUT_MS });
    this.#native = new AcknowledgedWriter(processes.addresses, 'native', this.#pace);
    this.#redis = [new RedisWriter([...redisAddresses.values()], this.#pace)];
    this.#native.start();
  }

  async start(node: NodeProcess, flags: readonly string[], executable?: string): Promise<void> {
    await node.start([...commonFlags(this.#redisAddresses.get(node)), ...flags], executable);
    await this.settle();
  }

  redisAddress(node: NodeProcess): string {
    return this.#redisAddresses.get(node) ?? assert.fail(`${node.name} is not a member`);
  }

  /** Adds a writer for each proxy. */
  async writeThrough(proxies: readonly string[]): Promise<void> {
    this.#redis.push(...proxies.map((address) => new RedisWriter([address], this.#pace, address)));
    await this.settle();
  }

  /** Runs steps that restart no proxy, so no write through one may fail. */
  async withoutProxyFailures(steps: () => Promise<void>): Promise<void> {
    const writers = this.#redis.slice(1);
    for (const { failures } of writers) failures.length = 0;
    await steps();
    for (const { failures } of writers) assert.deepEqual(failures, []);
  }

  async leadBy(node: NodeProcess): Promise<void> {
    await this.#admin.execute({ type: 'step-down', to: this.#processes.nodes.indexOf(node) + 1 });
    await this.settle();
  }

  /** Keeps a node down twice: until it needs the log of the others, and until it needs a snapshot. */
  async catchUp(node: NodeProcess, flags: readonly string[], executable?: string): Promise<void> {
    const newestSegment = async ({ dataDirectory }: NodeProcess) => (await segmentsOf(dataDirectory)).at(-1) ?? '';
    const keeps = async ({ dataDirectory }: NodeProcess, name: string) =>
      (await segmentsOf(dataDirectory)).includes(name);
    for (const needsSnapshot of [false, true]) {
      await node.stop();
      await this.#native.acknowledge(50, TIMEOUT_MS);
      for (const other of this.#processes.nodes.filter((one) => needsSnapshot && one !== node)) {
        const missed = await newestSegment(other);
        const isTrimmed = () =>
          this.#admin.store('filler', randomBytes(500_000)).then(async () => !(await keeps(other, missed)));
        await until('the missed entries are trimmed', isTrimmed, TIMEOUT_MS);
      }
      let hasFetchedSnapshot = false;
      const watcher = watch(join(node.dataDirectory, 'snapshots'), (_, name) => {
        hasFetchedSnapshot ||= name?.endsWith('.partial') === true;
      });
      await this.start(node, flags, executable).finally(() => watcher.close());
      assert.equal(hasFetchedSnapshot, needsSnapshot);
    }
  }

  async run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await holdfast([...args, '--node', this.#processes.addresses.join(',')]);
    assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Reads every acknowledged write through every node. @returns what was checked */
  async verify(): Promise<string> {
    const ids = [...this.#native.ids];
    for (const address of this.#processes.addresses)
      assert.deepEqual(await missingSessions(address, ids, TIMEOUT_MS), []);
    // A node that could not read its directory would have rejoined under a new id.
    assert.equal(await this.run('members', '--json'), this.#members);
    for (const { stderr } of this.#processes.nodes) assert.doesNotMatch(stderr, /damaged/);
    for (const address of this.#processes.addresses) await this.#logOutThrough(address);
    const listeners = this.#redis.flatMap(({ addresses }) => addresses);
    const counts: number[] = [];
    for (const writer of this.#redis) counts.push(await writer.verify(listeners));
    const users = await this.#stores?.verify();
    return `${users} users of the stores served, ${ids.length} native and ${counts.join(' + ')} Redis writes acknowledged, all on every node; ${this.#native.failures} native writes failed`;
  }

  /** The command line of each release must be able to count and delete a user's sessions. */
  async #logOutThrough(address: string): Promise<void> {
    const selection = ['--user', 'leaving', '--prefix', 'leaving:', '--node', address, '--timeout', '2m'];
    for (const executable of [released, command]) {
      await this.#admin.store(`leaving:${randomBytes(16).toString('hex')}`, {}, { user: 'leaving' });
      for (const action of ['count', 'delete']) {
        const { code, stdout, stderr } = await runProgram([process.execPath, executable, action, ...selection]);
        assert.deepEqual([code, stdout.trim()], [0, '1'], `${executable} ${action}: ${stderr}`);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stores?.[Symbol.asyncDispose]();
    await Promise.all([this.#native.stop(), ...this.#redis.map((writer) => writer.stop()), this.#admin.close()]);
  }

  /** Waits until every writer makes progress, and compares the replicas. */
  async settle(): Promise<void> {
    await this.#native.acknowledge(50, TIMEOUT_MS);
    for (const writer of this.#redis) writer.streak = 0;
    const accepted = until(
      'every node and proxy accepts every kind of Redis write',
      async () => this.#redis.every(({ streak }) => streak >= 50),
      TIMEOUT_MS,
    );
    await this.#pace
      .during(accepted)
      .catch((error: Error) => assert.fail(`${error.message}: ${this.#redis.map(({ failures }) => failures.at(-1))}`));
    await this.#stores?.progress(TIMEOUT_MS);
    const { equal, nodes } = await this.#admin.check();
    assert.ok(equal && nodes.every(({ shardHashes }) => shardHashes !== null), JSON.stringify(nodes));
  }
}

export async function untilSwitched(nodes: readonly NodeProcess[]): Promise<void> {
  const line = `switched to state machine version ${MACHINE_VERSION_MAX}`;
  await until('the switch is logged', async () => nodes.every(({ stderr }) => stderr.includes(line)), TIMEOUT_MS);
}

function commonFlags(redisAddress = ''): string[] {
  return ['--http', 'none', '--log-keep-size', '1M', '--redis', redisAddress];
}
