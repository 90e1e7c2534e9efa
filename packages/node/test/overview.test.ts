import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { localPrincipal } from '@holdfast/frontend';
import type { Overview } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { Incarnation } from '../../simulation/src/cluster/incarnation.ts';

describe('the overview of a cluster', () => {
  let cluster: ScriptedCluster;

  beforeEach(async () => {
    cluster = await new ScriptedCluster().grow(3);
    await cluster.run(5_000);
  });

  const seenBy = (name: string): Overview => cluster.node(Number(name.slice(1))).internals.observation.overview();

  it('is the same whichever node is asked', () => {
    for (const name of ['m1', 'm2', 'm3']) {
      const { toldBy, leader, verdict, nodes, history } = seenBy(name);
      assert.deepEqual([toldBy, leader, verdict.level], [name, 'm1', 'good']);
      assert.deepEqual(
        nodes.map((node) => [node.name, node.role, node.state, node.memoryBytes]),
        ['m1', 'm2', 'm3'].map((each) => [each, each === 'm1' ? 'leader' : 'follower', 'up', 100 * 1_048_576]),
      );
      assert.equal(history.sessions.length, 120);
      assert.equal(history.sessions.at(-1), 0);
    }
  });

  it('reports the loss of the leader once, in the log and in the overview', async () => {
    cluster.node(1).machine.kill();
    await cluster.run(10_000);
    const { log } = cluster.node(2);
    assert.equal(
      log.filter((line) => /^m[23] became leader after m1 became unreachable/.test(line)).length,
      1,
      log.join('\n'),
    );
    assert.equal(log.filter((line) => line === 'm1 is unreachable').length, 1, log.join('\n'));
    const { verdict, happened, nodes } = seenBy('m2');
    assert.equal(verdict.title, 'Available, but one more failure loses the quorum');
    assert.deepEqual(new Set(happened.slice(0, 2).map(({ kind }) => kind)), new Set(['leader', 'member']));
    assert.equal(nodes[0]?.state, 'down');
    await cluster.join(cluster.node(1));
    await cluster.run(3_000);
    assert.match(log.at(-1) ?? '', /^m1 is reachable again after 1\d s$/);
    assert.equal(seenBy('m3').verdict.level, 'good');
  });

  it('counts requests of other protocols like those of native clients', async () => {
    const {
      requests,
      environment: { meters },
    } = cluster.node(2).internals;
    const codes: string[] = [];
    const reply = { reply: () => {}, fail: (_: number, failure: { code: string }) => codes.push(failure.code) };
    requests.submitQuery(localPrincipal('test'), { type: 'get', id: 'nobody', stale: false }, 1_000, reply);
    await cluster.run(1_000);
    assert.deepEqual([codes, meters.requests.reads.count], [['NOT_FOUND'], 1]);
  });

  it('omits requests that failed without a quorum from its rates', async () => {
    for (const number of [1, 3]) cluster.node(number).machine.kill();
    const {
      requests,
      environment: { meters },
    } = cluster.node(2).internals;
    const reply = { reply: () => {}, fail: () => {} };
    for (let i = 0; i < 50; i += 1) {
      requests.submitQuery(localPrincipal('test'), { type: 'get', id: 'nobody', stale: false }, 100, reply);
      await cluster.run(100);
    }
    assert.ok(meters.requests.reads.count > 30);
    assert.equal(seenBy('m2').nodes[1]?.readsPerSecond, 0);
  });

  it('shows unknown values instead of a growing lag when the gossip of a healthy follower stops', async () => {
    const gossip = cluster.world.network.listenerAt(cluster.node(3).machine.address)?.gossip;
    assert.ok(gossip);
    const shown = () => {
      const status = cluster.node(1).internals.status().nodes[2];
      const node = seenBy('m1').nodes[2];
      return [status?.state, status?.lag, status?.sessions, status?.disk, node?.behind, node?.writesPerSecond];
    };
    const silenced = mock.method(gossip, 'publish', () => {});
    await cluster.run(7_000);
    assert.deepEqual(shown(), ['up', null, null, null, null, null]);
    silenced.mock.restore();
    await cluster.run(3_000);
    assert.deepEqual(shown(), ['up', 0, 0, 'ok', 0, 0]);
  });

  it('points to recover, and not to start, when the missing voters run with empty disks', async () => {
    for (const number of [1, 2]) cluster.node(number).machine.kill();
    await cluster.run(5_000);
    assert.match(seenBy('m3').verdict.findings[0]?.text ?? '', /Bring back m1 .* and m2 .* with the original data/);
    const { network, scheduler } = cluster.world;
    for (const { name, ip, address } of cluster.machines.slice(0, 2)) {
      network.createHost(
        { name, incarnation: new Incarnation(scheduler) },
        { peerId: `new key of ${name}`, ip, address },
      );
    }
    await cluster.run(7_000);
    const { findings } = seenBy('m3').verdict;
    assert.match(findings[0]?.text ?? '', /empty data directories cannot restore the quorum/);
    assert.deepEqual(
      findings.map(({ command }) => command),
      ['holdfast recover --data DIR --dry-run', null, null],
    );
  });

  it('applies the rules to the info of other members, and discards that info at a restart', async () => {
    const codes = () => seenBy('m1').verdict.findings.map(({ code }) => code);
    cluster
      .node(3)
      .internals.environment.meters.info.provide('test', () => ({ anonymousMemoryBytes: 95, memoryLimitBytes: 100 }));
    await cluster.run(6_000);
    assert.deepEqual(codes(), ['memory-low']);
    cluster.node(3).machine.kill();
    await cluster.boot(cluster.node(3));
    await cluster.run(2_000);
    assert.deepEqual(codes(), []);
  });

  it('is available without a quorum, and during startup', async () => {
    for (const number of [1, 2, 3]) cluster.node(number).machine.kill();
    await cluster.boot(cluster.node(3));
    await cluster.run(5_000);
    const { leader, verdict, nodes } = seenBy('m3');
    assert.deepEqual([leader, verdict.level, verdict.findings[0]?.code], [null, 'bad', 'no-majority']);
    assert.equal(nodes.length, 3);
  });
});
