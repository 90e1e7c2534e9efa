import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { localPrincipal } from '@holdfast/frontend';
import type { Overview } from '@holdfast/protocol';
import { MemberCluster } from './member-cluster.ts';
import { MemoryNetwork } from './memory-network.ts';

describe('the overview of a cluster', () => {
  let cluster: MemberCluster;

  beforeEach(async () => {
    cluster = new MemberCluster('c0ffee', new MemoryNetwork());
    for (const name of ['n1', 'n2', 'n3']) {
      await cluster.start(name, `${name}:7400`, name === 'n1' ? {} : { join: ['n1:7400'] });
      await cluster.serve(name);
    }
    await cluster.clock.pass(5_000);
  });

  afterEach(() => cluster.stop());

  function seenBy(name: string): Overview {
    const overview = cluster.machine(name).member?.observation.overview();
    assert.ok(overview);
    return overview;
  }

  it('is the same whichever node is asked', () => {
    for (const name of ['n1', 'n2', 'n3']) {
      const { toldBy, leader, verdict, nodes, history } = seenBy(name);
      assert.deepEqual([toldBy, leader, verdict.level], [name, 'n1', 'good']);
      assert.deepEqual(
        nodes.map((node) => [node.name, node.role, node.state, node.memoryBytes]),
        ['n1', 'n2', 'n3'].map((each) => [each, each === 'n1' ? 'leader' : 'follower', 'up', 1_000]),
      );
      assert.equal(history.sessions.length, 120);
      assert.equal(history.sessions.at(-1), 0);
    }
  });

  it('tells the death of the leader once, in the log and in the overview', async () => {
    await cluster.kill('n1');
    await cluster.clock.pass(10_000);
    const { log } = cluster.machine('n2');
    assert.equal(
      log.filter((line) => /^n[23] became leader after n1 became unreachable/.test(line)).length,
      1,
      log.join('\n'),
    );
    assert.equal(log.filter((line) => line === 'n1 is unreachable').length, 1, log.join('\n'));
    const { verdict, happened, nodes } = seenBy('n2');
    assert.equal(verdict.title, 'Available, but one more failure loses the quorum');
    assert.deepEqual(new Set(happened.slice(0, 2).map(({ kind }) => kind)), new Set(['leader', 'member']));
    assert.equal(nodes[0]?.state, 'down');
    await cluster.start('n1', 'n1:7400');
    await cluster.serve('n1');
    await cluster.clock.pass(3_000);
    assert.match(log.at(-1) ?? '', /^n1 is reachable again after 1\d s$/);
    assert.equal(seenBy('n3').verdict.level, 'good');
  });

  it('counts what this process asks for clients of another protocol, as it counts requests of clients', async () => {
    const { requests, meters } = cluster.machine('n2');
    const codes: string[] = [];
    const reply = { reply: () => {}, fail: (_: number, failure: { code: string }) => codes.push(failure.code) };
    requests.submitQuery(localPrincipal('test'), { type: 'get', id: 'nobody', stale: false }, 1_000, reply, 0);
    await cluster.clock.pass(1_000);
    assert.deepEqual([codes, meters.requests.reads.count], [['NOT_FOUND'], 1]);
  });

  it('has no request among its rates that failed for want of a majority', async () => {
    await cluster.kill('n1', 'n3');
    const { requests, meters } = cluster.machine('n2');
    const reply = { reply: () => {}, fail: () => {} };
    for (let i = 0; i < 50; i += 1) {
      requests.submitQuery(localPrincipal('test'), { type: 'get', id: 'nobody', stale: false }, 100, reply, i);
      await cluster.clock.pass(100);
    }
    assert.ok(meters.requests.reads.count > 30);
    assert.equal(seenBy('n2').nodes[1]?.readsPerSecond, 0);
  });

  it('shows unknown values instead of a growing lag when the gossip of a healthy follower stops', async () => {
    await cluster.kill('n3');
    const created = mock.method(cluster.network, 'createHost');
    await cluster.start('n3', 'n3:7400');
    await cluster.serve('n3');
    await cluster.clock.pass(3_000);
    const gossip = created.mock.calls[0]?.result?.gossip;
    assert.ok(gossip);
    const shown = () => {
      const status = cluster.machine('n1').member?.status().nodes[2];
      const node = seenBy('n1').nodes[2];
      return [status?.state, status?.lag, status?.sessions, status?.disk, node?.behind, node?.writesPerSecond];
    };
    const silenced = mock.method(gossip, 'publish', () => {});
    await cluster.clock.pass(7_000);
    assert.deepEqual(shown(), ['up', null, null, null, null, null]);
    silenced.mock.restore();
    await cluster.clock.pass(3_000);
    assert.deepEqual(shown(), ['up', 0, 0, 'ok', 0, 0]);
  });

  it('points to recover, and not to start, when the missing voters run with empty disks', async () => {
    await cluster.kill('n1', 'n2');
    await cluster.clock.pass(5_000);
    assert.match(seenBy('n3').verdict.findings[0]?.text ?? '', /Bring back n1 .* and n2 .* with the original data/);
    for (const name of ['n1', 'n2']) cluster.network.createHost(`new key of ${name}`, `${name}:7400`);
    await cluster.clock.pass(7_000);
    const { findings } = seenBy('n3').verdict;
    assert.match(findings[0]?.text ?? '', /empty data directories cannot restore the quorum/);
    assert.deepEqual(
      findings.map(({ command }) => command),
      ['holdfast recover --data DIR', null, null],
    );
  });

  it('applies the rules to the facts of other members, and forgets them at a restart', async () => {
    const codes = () => seenBy('n1').verdict.findings.map(({ code }) => code);
    cluster.machine('n3').meters.facts.provide('test', () => ({ anonymousMemoryBytes: 95, memoryLimitBytes: 100 }));
    await cluster.clock.pass(6_000);
    assert.deepEqual(codes(), ['memory-low']);
    await cluster.kill('n3');
    await cluster.start('n3', 'n3:7400');
    await cluster.clock.pass(2_000);
    assert.deepEqual(codes(), []);
  });

  it('is told without a majority too, and by a node that starts', async () => {
    await cluster.kill('n1', 'n2', 'n3');
    await cluster.start('n3', 'n3:7400');
    await cluster.clock.pass(5_000);
    const { leader, verdict, nodes } = seenBy('n3');
    assert.deepEqual([leader, verdict.level, verdict.findings[0]?.code], [null, 'bad', 'no-majority']);
    assert.equal(nodes.length, 3);
  });
});
