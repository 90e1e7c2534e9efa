/** Members that come back under other addresses, in virtual time. */
import assert from 'node:assert/strict';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { Incarnation } from '../../simulation/src/cluster/incarnation.ts';
import { configOf, platformOf } from '../../simulation/src/cluster/platform.ts';
import type { NodeConfig } from '../src/config.ts';
import { startNodeOn } from '../src/node.ts';
import { silentLog } from './silent-log.ts';

/** A host stands for `10.0.0.HOST:7400`. Node N was first at host N. */
type Start = readonly [node: number, host: number, ...join: (number | 'all')[]];

const addressOf = (host: number | 'all') => (host === 'all' ? 'all:7400' : `10.0.0.${host}:7400`);

describe('members that moved', () => {
  let cluster: ScriptedCluster;

  function start(...[number, host, ...join]: Start) {
    const node = cluster.node(number);
    const running = () => cluster.live.map(({ machine }) => machine.address);
    node.adapt = (platform) => ({
      ...platform,
      resolveAddress: async (name) => (name === 'all:7400' ? running() : [name]),
    });
    node.machine.move(`10.0.0.${host}`);
    node.start(...join.map(addressOf));
    return node;
  }

  /** Stops all, and starts them so, one after the other. */
  async function moveTo(...starts: readonly Start[]): Promise<void> {
    for (const machine of cluster.machines) machine.kill();
    for (const one of starts) {
      start(...one);
      await cluster.run(700);
    }
    await cluster.serve(...starts.map(([number]) => cluster.node(number)));
  }

  it('three nodes find each other again, however many moved, in any order of starts', async () => {
    cluster = await new ScriptedCluster().grow(3);
    // All new; two are told of the one that starts last, by its address and by a name that stands for all.
    await moveTo([2, 12, 11], [3, 13, 'all'], [1, 11]);
    // One address is still right: nobody is told anything.
    await moveTo([2, 22], [3, 23], [1, 11]);
    // Each has the address of another.
    await moveTo([1, 22], [2, 23], [3, 11]);
    // Back where they were long ago: that is remembered.
    await moveTo([3, 3], [2, 2], [1, 1]);
  });

  it('five nodes that all moved find each other along a chain of --join, and the last one late', async () => {
    cluster = await new ScriptedCluster().grow(5);
    await moveTo([2, 12, 11], [4, 14, 13], [3, 13, 12], [1, 11]);
    await cluster.run(10_000);
    await cluster.serve(start(5, 15, 14));
  });

  it('are found although another node, even of another cluster, has the address of one that is down', async () => {
    cluster = await new ScriptedCluster().grow(3);
    for (const machine of cluster.machines.slice(1)) machine.kill();
    await cluster.serve(start(3, 2));
    await cluster.serve(start(2, 12));
    for (const machine of cluster.machines) machine.kill();
    // A `--join` that leads to another cluster at the start is refused, so that one comes later.
    start(3, 23, 2, 22);
    await cluster.run(700);
    // Outside the checker, which allows only one cluster.
    const { world } = cluster;
    let otherId = '';
    for (const host of [1, 2]) {
      const { machine } = cluster.node(3 + host);
      machine.move(`10.0.0.${host}`);
      const platform = platformOf(world, machine, new Incarnation(world.scheduler), { report: silentLog });
      const config = { ...configOf(world, machine), join: host === 1 ? [] : [addressOf(1)], log: silentLog };
      otherId = (await cluster.complete(startNodeOn(platform, config))).clusterId;
    }
    await cluster.run(3_000);
    await cluster.serve(start(2, 22, 21), start(1, 21), cluster.node(3));
    const refusal = `node at ${addressOf(2)}: it belongs to cluster ${otherId}, not ${world.identities.clusterId}`;
    assert.ok(cluster.node(3).log.join().includes(refusal), cluster.node(3).log.join('\n'));
  });
});

describe('an empty node without --join', () => {
  function startEmpty(cluster: ScriptedCluster, host: number, config: Partial<NodeConfig> = {}) {
    const { world } = cluster;
    const { machine } = cluster.node(4);
    machine.move(`10.0.0.${host}`);
    const platform = platformOf(world, machine, new Incarnation(world.scheduler), { report: silentLog, isCopy: true });
    const waiting = { ...platform, instruments: { ...platform.instruments, bootstrapsAtOnce: false } };
    return cluster.complete(startNodeOn(waiting, { ...configOf(world, machine), join: [], log: silentLog, ...config }));
  }

  it('starts no cluster at the address of a lost member, however long that has been down, unless it is told to', async () => {
    const cluster = await new ScriptedCluster().grow(3);
    cluster.node(1).machine.kill();
    await cluster.run(35_000);
    await assert.rejects(startEmpty(cluster, 1), /an existing cluster is looking for its member at 10.0.0.1:7400/);
    const { clusterId } = await startEmpty(cluster, 1, { join: [addressOf(1)], expect: 1 });
    assert.notEqual(clusterId, cluster.world.identities.clusterId);
  });

  it('starts a cluster at any other address', async () => {
    const cluster = await new ScriptedCluster().grow(1);
    assert.notEqual((await startEmpty(cluster, 9)).clusterId, cluster.world.identities.clusterId);
  });
});
