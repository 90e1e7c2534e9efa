import assert from 'node:assert/strict';
import {
  type AdminClient,
  type DrainRequest,
  type ProcedurePorts,
  promoteMember,
  removeMember,
  SafeDrain,
  stepDown,
} from '@holdfast/node/procedures';
import { describe as describeFailure, RequestError } from '@holdfast/protocol';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { runCommand } from '../src/maintenance/commands.ts';
import { checkSeed } from './run-seeds.ts';

describe('maintenance procedures', function () {
  this.timeout(600_000);
  let cluster: ScriptedCluster;
  let reports: string[];
  /** The number of the node that commands connect to. */
  let entry: number;
  /** Changes what a drain gets from the node at an address. */
  let adapt: (client: AdminClient, address: string) => AdminClient;

  async function start(size = 3, options = {}): Promise<void> {
    cluster = await new ScriptedCluster(options).grow(size);
    await cluster.run(3_000);
    reports = [];
    entry = 1;
    adapt = (client) => client;
  }

  /** Runs a command. Resolves to `ok`, or to its error. */
  async function command(procedure: (ports: ProcedurePorts) => Promise<unknown>): Promise<string> {
    const outcome = await runCommand({ world: cluster.world, cluster }, cluster.node(entry).machine, procedure);
    return outcome.ok ? 'ok' : describeFailure(outcome.failure);
  }

  function startDrain(name: string, options: Partial<DrainRequest> = {}): Promise<string> {
    const request = { name, forMs: 600_000, waits: false, timeoutMs: 5_000, ...options };
    return command((ports) => {
      const connectTo = async (address: string, timeoutMs: number) =>
        adapt(await ports.connectTo(address, timeoutMs), address);
      return new SafeDrain({ ...ports, connectTo }, { ...request, report: (line) => reports.push(line) }).run();
    });
  }

  const drain = (name: string, options?: Partial<DrainRequest>) => cluster.complete(startDrain(name, options));
  const marked = () =>
    cluster.running
      .filter(({ node }) => node.observation.readiness.drainedUntilMs !== null)
      .map(({ machine }) => machine.name);
  const leader = () => cluster.leader?.machine.name;

  it('keep the cluster writable beside every obstacle', async () => {
    const { counts } = await checkSeed(1, { nodes: 3, workload: 'counters', seconds: 1, faults: ['maintenance'] });
    assert.ok(counts.approvedStops >= 15, `${counts.approvedStops} stops`);
  });

  it('do not count a drained or lagging voter, and keep an earlier mark', async () => {
    await start();
    assert.equal(await drain('m3'), 'ok');
    assert.match(await drain('m2'), /only 1 of 3 voters would be up; m3 is drained/);
    assert.equal(await drain('3'), 'ok');
    cluster.holds = (_from, to, { type }) => to === 2 && type === 'MsgApp';
    await cluster.complete(cluster.node(1).replica.commands.passTime(1_000));
    assert.match(await drain('m3'), /m2 is lagging/);
    assert.deepEqual(marked(), ['m3']);
  });

  it('name a link that has just been cut, and hand over only when forced', async () => {
    await start();
    cluster.cut(cluster.node(2), cluster.node(3));
    assert.match(await drain('m1'), /m2 and m3 cannot reach each other/);
    assert.deepEqual([marked(), leader()], [[], 'm1']);
    assert.equal(await drain('m2', { isDryRun: true }), 'ok');
    assert.equal(await drain('m1', { isForced: true, waits: true }), 'ok');
    assert.match(reports.at(-1) ?? '', /^warning: .*m2 and m3 cannot reach each other/);
    assert.deepEqual([marked(), leader()], [['m1'], 'm2']);
  });

  it('change nothing in a dry run', async () => {
    await start();
    const { revision } = cluster.node(1).replica.machine;
    assert.equal(await drain('m1', { isDryRun: true }), 'ok');
    assert.equal(cluster.node(1).replica.machine.revision, revision);
    assert.deepEqual([marked(), leader(), reports], [[], 'm1', []]);
  });

  it('require disk space only while writes work', async () => {
    await start();
    cluster.node(3).machine.diskHealth.isLow = true;
    await cluster.run(6_000);
    assert.match(await drain('m2'), /m3 is low on disk space/);
    cluster.node(2).machine.diskHealth.isLow = true;
    await cluster.run(6_000);
    assert.equal(await drain('m2'), 'ok');
    assert.match(reports.join(), /^warning: writes already fail/);
  });

  it('let nodes that are low on memory restart, but no other beside them', async () => {
    await start(3, { faults: new Set(['memory-pressure']) });
    for (const number of [2, 3]) cluster.node(number).machine.memoryShare = 0.82;
    await cluster.run(2_000);
    assert.match(await drain('m1'), /m2 is low on memory; m3 is low on memory/);
    assert.equal(await drain('m2'), 'ok');
    assert.match(reports.join(), /^warning: m3 is low on memory/);
  });

  it('do not count a voter whose disk hangs', async () => {
    await start();
    cluster.node(3).machine.diskHealth.hang();
    await cluster.complete(cluster.node(1).replica.commands.passTime(1_000));
    await cluster.run(2_500);
    assert.match(await drain('m2'), /m3 has a disk that does not respond/);
  });

  for (const waits of [true, false]) {
    it(`notice a hung disk in an idle cluster ${waits ? 'with' : 'without'} --wait`, async () => {
      await start();
      cluster.node(3).machine.diskHealth.hang();
      await cluster.run(3_000);
      const { revision } = cluster.node(1).replica.machine;
      assert.match(await drain('m2', { waits }), /m3 has a disk that does not respond/);
      assert.deepEqual([marked(), cluster.node(1).replica.machine.revision], [[], revision]);
    });
  }

  for (const hung of [1, 3]) {
    it(`notice the hung disk of m${hung} in a dry run in an idle cluster`, async () => {
      await start();
      cluster.node(hung).machine.diskHealth.hang();
      await cluster.run(3_000);
      assert.match(await drain('m2', { isDryRun: true }), new RegExp(`no quorum.*m${hung} `));
    });
  }

  it('notice hung disks through a node that learns of commits late', async () => {
    await start(5);
    entry = 5;
    for (const hung of [3, 4]) cluster.node(hung).machine.diskHealth.hang();
    cluster.world.network.link('m1', 'm5').lagMs = () => 1_500;
    await cluster.run(1_000);
    assert.match(await drain('m2', { timeoutMs: 1 }), /no quorum.*m3 .*m4 /);
  });

  it('notice a hung disk although the node to stop cannot be marked', async () => {
    await start();
    entry = 2;
    cluster.node(3).machine.diskHealth.hang();
    cluster.cut(cluster.node(1), cluster.node(2));
    await cluster.run(1_000);
    assert.match(await drain('m2', { timeoutMs: 1 }), /no quorum/);
  });

  it('refuse the stop if a voter does not follow the new leader', async () => {
    await start();
    cluster.holds = (from, to) => from === 2 && to === 3;
    assert.match(await drain('m1', { waits: true, timeoutMs: 1 }), /m3 is lagging/);
    assert.deepEqual([marked(), leader()], [[], 'm2']);
  });

  it('promote no drained learner that the quorum would need', async () => {
    await start();
    cluster.node(3).machine.kill();
    cluster.holds = (from, _to, { type }) => from === 4 && type === 'MsgAppResp';
    cluster.node(4).start(cluster.node(1).machine.address);
    await cluster.run(8_000);
    const voters = () => cluster.node(1).replica.machine.conf.voters;
    assert.equal(await drain('m4', { waits: true }), 'ok');
    cluster.release();
    await cluster.run(3_000);
    assert.deepEqual(voters(), [1, 2, 3]);
    assert.match(await cluster.complete(command(({ client }) => promoteMember(client, 'm4'))), /m4 is drained/);
    cluster.node(4).machine.kill();
    await cluster.complete(cluster.node(1).replica.commands.passTime(1_000));
    await cluster.boot(cluster.node(4));
    await cluster.until(() => voters().includes(4), 'the promotion');
  });

  it('remove voters beside a drained one while the rest have a quorum', async () => {
    await start(5);
    const remove = (name: string) => cluster.complete(command(({ client }) => removeMember(client, name)));
    assert.equal(await drain('m2'), 'ok');
    assert.deepEqual([await remove('m5'), await remove('m4')], ['ok', 'ok']);
    cluster.node(2).machine.kill();
    await cluster.complete(cluster.node(1).replica.commands.passTime(1_000));
  });

  it('wait for a membership change', async () => {
    await start(5);
    cluster.holds = (_from, _to, { type }) => type === 'MsgAppResp';
    void command(({ client }) => removeMember(client, 'm5'));
    await cluster.run(100);
    assert.match(await drain('m2', { timeoutMs: 1 }), /must wait for a membership change/);
  });

  it('remove no voter that a drain has counted on', async () => {
    await start();
    assert.equal(await drain('m2'), 'ok');
    assert.match(await cluster.complete(command(({ client }) => removeMember(client, 'm3'))), /drained.*: m2/);
    assert.equal(await cluster.complete(command(({ client }) => removeMember(client, 'm2'))), 'ok');
  });

  it('rely on gossip for a voter that they cannot reach, unless they wait', async () => {
    await start();
    const refuse = () => Promise.reject(new RequestError({ code: 'UNREACHABLE', addresses: [], problem: 'refused' }));
    adapt = (client, address) =>
      address === cluster.node(1).machine.address ? client : { ...client, execute: refuse };
    assert.match(await drain('m2', { waits: true }), /m3 does not respond/);
    assert.equal(await drain('m2'), 'ok');
    assert.match(reports.at(-1) ?? '', /cannot ask m3/);
    assert.match(await drain('m1'), /m2 is drained/);
  });

  it('do not wait in a cluster that cannot spare a voter', async () => {
    await start(2);
    assert.match(await drain('m2', { waits: true }), /only 1 of 2/);
    assert.deepEqual(reports, []);
  });

  for (const size of [3, 5]) {
    it(`approve a minority of ${size} simultaneous drains, and unmark the rest`, async () => {
      for (let seed = 1; seed <= 3; seed++) {
        await start(size, { seed });
        const names = cluster.running.map(({ machine }) => machine.name);
        const results = await cluster.complete(Promise.all(names.map((name) => startDrain(name))));
        const approved = names.filter((_, index) => results[index] === 'ok');
        assert.ok(approved.length > 0 && approved.length < size / 2, `seed ${seed}: ${results}`);
        assert.deepEqual(marked(), approved);
      }
    });
  }

  it('give a transfer of leadership as long as the election timeout requires', async () => {
    await start(3, { tickMs: 400 });
    cluster.holds = (_from, _to, { type }) => type === 'MsgTimeoutNow';
    cluster.world.scheduler.after(2_500, () => cluster.release());
    assert.equal(await cluster.complete(cluster.node(1).replica.transferLeadership(2)), 'done');
    cluster.holds = (_from, _to, { type }) => type === 'MsgTimeoutNow';
    cluster.world.scheduler.after(6_000, () => cluster.release());
    assert.equal(await cluster.complete(command(({ client }) => stepDown(client, 'm3'))), 'ok');
  });
});
