/** Follows docs/operating/upgrading.md from 0.11.0 and back, with a writer on a proxy of each release. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ClusterProcess, command, type NodeProcess, succeed } from '../cluster-process.ts';
import { settled } from '../failure-detection/settled.ts';
import { Program } from '../program.ts';
import { requires } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { namesTokenThrough } from './actors.ts';
import { LoadedCluster, TIMEOUT_MS, untilSwitched } from './loaded-cluster.ts';
import { LoginRecords } from './login-records.ts';
import { servesPolicies } from './policies.ts';
import { released, runReleased } from './release.ts';
import { servesStreams } from './streams.ts';

/** The proxy of one application host, at an address that outlasts its releases. */
class HostProxy implements AsyncDisposable {
  readonly address: string;
  readonly #words: readonly string[];
  #program: Program | undefined;

  constructor(nodes: readonly string[], port: number) {
    this.address = `127.0.0.1:${port}`;
    this.#words = ['proxy', '--node', nodes.join(), '--redis', this.address];
  }

  /** As with the socket unit, the next connection starts it. */
  async upgrade(): Promise<void> {
    await this.#replace([
      'systemd-socket-activate',
      `--listen=${this.address}`,
      process.execPath,
      command,
      ...this.#words,
    ]);
  }

  async runRelease(): Promise<void> {
    await this.#replace([process.execPath, released, ...this.#words]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program?.kill();
  }

  async #replace(words: readonly string[]): Promise<void> {
    await this.#program?.stop();
    this.#program = new Program(words);
    await this.#program.printed(/^ready proxy /m, TIMEOUT_MS);
  }
}

export async function upgradesWithProxies(): Promise<void> {
  requires(spawnSync('systemd-socket-activate', ['--version']).status === 0, 'systemd-socket-activate');
  await using processes = await ClusterProcess.start(0);
  await using cluster = await LoadedCluster.start(processes, [], released);
  await using early = new HostProxy(processes.addresses, await freePort());
  await using late = new HostProxy(processes.addresses, await freePort());
  await Promise.all([early.runRelease(), late.runRelease()]);
  await cluster.writeThrough([early.address, late.address]);
  const nodeFlags = ['--node', processes.addresses.join(), '--timeout', '2m'];
  const leaderLast = async (): Promise<NodeProcess[]> => {
    const { leader, followers } = await settled(processes);
    return [...followers, leader];
  };
  const verify = async (phase: string, release: string): Promise<void> => {
    const { nodes }: { nodes: { version: string }[] } = JSON.parse(await processes.run('status', '--json'));
    assert.deepEqual(new Set(nodes.map(({ version }) => version)), new Set([release]));
    print(`proxies, ${phase}: ${await cluster.verify()}`);
  };

  await runReleased('backup', 'create', join(processes.directory, 'before-upgrade'), ...nodeFlags);
  // Earlier than the page says, so that the nodes of each release serve the proxies of both.
  await early.upgrade();
  await cluster.settle();
  await servesStreams([early.address, late.address]);
  using logins = new LoginRecords(early.address);
  await logins.check();
  await cluster.withoutProxyFailures(async () => {
    for (const node of await leaderLast()) {
      await runReleased('drain', node.name, ...nodeFlags);
      await node.stop();
      await cluster.start(node, ['--hold-upgrade']);
      await logins.check();
    }
  });
  await late.upgrade();
  await cluster.settle();
  await servesStreams([late.address, early.address]);
  await processes.run('check');
  await verify('upgrade, and check passes', JSON.parse(await succeed('version', '--json')).version);

  await late.runRelease();
  await cluster.settle();
  const nodes = await leaderLast();
  await cluster.withoutProxyFailures(async () => {
    for (const node of nodes) {
      // The leader is killed under load, so that 0.11.0 replays a log that this release wrote.
      if (node === nodes.at(-1)) await node.kill();
      else await processes.run('drain', node.name, '--timeout', '1m').then(() => node.stop());
      await succeed('downgrade', '--data', node.dataDirectory);
      await cluster.start(node, [], released);
      await logins.check();
    }
  });
  await early.runRelease();
  await cluster.settle();
  await runReleased('check', ...nodeFlags);
  await verify('rollback, also after a kill, and the check of 0.11.0 passes', '0.11.0');

  await early.upgrade();
  await cluster.settle();
  const order = await leaderLast();
  await cluster.withoutProxyFailures(async () => {
    for (const node of order) {
      await node.stop();
      // Only the end of a node's output is kept, and the load's audit records soon displace the message of the switch.
      await Promise.all([cluster.start(node, []), node === order.at(-1) && untilSwitched(processes.nodes)]);
    }
  });
  await namesTokenThrough([late.address, early.address], processes.addresses);
  await logins.check();
  await servesPolicies(processes.addresses, [late.address, early.address]);
  await servesStreams([late.address, early.address]);
  await cluster.settle();
  print(`proxies, second upgrade with a proxy of each release: ${await cluster.verify()}`);
}
