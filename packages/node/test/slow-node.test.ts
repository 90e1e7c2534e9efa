import assert from 'node:assert/strict';
import type { Overview } from '@holdfast/protocol';
import type { Machine } from '../../simulation/src/cluster/machine.ts';
import { VirtualCluster } from '../../simulation/src/cluster/virtual-cluster.ts';
import { distance, throttledDisk } from '../../simulation/src/faults/slow-faults.ts';
import { TimedClients } from '../../simulation/src/slow-nodes/timed-clients.ts';
import { machineIn, startCluster } from '../../simulation/test/recovery-trial.ts';

function overviewAt({ node }: Machine): Overview {
  return node?.observation.overview() ?? assert.fail();
}

function findingAt(machine: Machine): string {
  return overviewAt(machine).verdict.findings.find(({ code }) => code === 'node-slow')?.text ?? '';
}

/** Writes as the node's HTTP listener does. @returns how long the last write took */
async function writeFor(cluster: VirtualCluster, machine: Machine, seconds: number): Promise<number> {
  const { scheduler } = cluster.world;
  let tookMs = 0;
  for (const untilMs = scheduler.nowMs + 1_000 * seconds; scheduler.nowMs < untilMs; await cluster.run(300)) {
    const startMs = scheduler.nowMs;
    await cluster.complete(cluster.requester(machine).store('key', 1));
    tookMs = scheduler.nowMs - startMs;
  }
  return tookMs;
}

describe('a slow node', () => {
  it('hands over, is reported for a minute, and returns by itself', async () => {
    const cluster = await VirtualCluster.start();
    const [slow, other] = [machineIn(cluster, 'leader'), machineIn(cluster, 'follower')];
    slow.diskHealth.slowMs = 300;
    assert.ok((await writeFor(cluster, other, 12)) < 50);
    assert.notEqual(machineIn(cluster, 'leader'), slow);
    assert.match(findingAt(other), new RegExp(`^${slow.name} is much slower .* its disk.* advised to use other nodes`));
    assert.deepEqual(
      overviewAt(other).nodes.flatMap((node) => (node.slow ? [node.name, node.slow] : [])),
      [slow.name, 'disk'],
    );
    slow.diskHealth.slowMs = 0;
    await writeFor(cluster, slow, 30);
    assert.match(findingAt(other), /was much slower/);
    await cluster.run(40_000);
    assert.equal(findingAt(other), '');
  });

  it('is only reported with the policy `report`', async () => {
    const cluster = new VirtualCluster();
    for (const { config } of cluster.machines) Object.assign(config, { slowNodePolicy: 'report' });
    cluster.operator.bootstrap();
    await cluster.settle();
    const slow = machineIn(cluster, 'leader');
    slow.diskHealth.slowMs = 300;
    await writeFor(cluster, slow, 12);
    assert.equal(machineIn(cluster, 'leader'), slow);
    assert.match(findingAt(slow), /--slow-node-policy report/);
  });

  it('steps down if its network is too slow for a transfer, and is replaced without an election timeout', async () => {
    const cluster = await VirtualCluster.start();
    const [slow, other] = [machineIn(cluster, 'leader'), machineIn(cluster, 'follower')];
    await cluster.run(3_000);
    let leaderlessMs = 0;
    // A sudden delay would cause an election. Writes keep the followers behind the leader's log.
    for (let step = 1; step <= 300; step++) {
      distance(cluster.world, Math.min(700, 20 * step)).begin(slow);
      void cluster.requester(other).store(`key${step}`, 1);
      await cluster.run(40);
      if (!cluster.running.some(({ node }) => node.replica.raft.isLeader)) leaderlessMs += 40;
    }
    // The request to campaign travels for 350 ms.
    assert.ok(leaderlessMs < 500, `there was no leader for ${leaderlessMs} ms`);
    assert.notEqual(machineIn(cluster, 'leader').name, slow.name);
    assert.ok((await writeFor(cluster, other, 1)) < 50);
  });

  it('hands over to a distant member only if its delay exceeds the round trip', async () => {
    const cluster = await startCluster({ roundTripMs: 100 });
    await cluster.run(70_000);
    const slow = machineIn(cluster, 'leader');
    for (const [syncMs, staysLeader] of [
      [40, true],
      [300, false],
    ] as const) {
      throttledDisk(cluster.world, syncMs).begin(slow);
      await writeFor(cluster, slow, 10);
      assert.equal(machineIn(cluster, 'leader') === slow, staysLeader, `with fsyncs of ${syncMs} ms`);
      assert.equal(/advised/.test(findingAt(slow)), !staysLeader);
    }
  });

  it('hands over to a peer that was slow a short while ago, if it has no other', async () => {
    const cluster = await VirtualCluster.start();
    const clients = new TimedClients(cluster.world, machineIn(cluster, 'follower'));
    const formerLeaders = new Set<Machine>();
    for (const syncMs of [300, 300, 634]) {
      await cluster.complete(clients.run(1_000, 12));
      const slow = machineIn(cluster, 'leader');
      formerLeaders.add(slow);
      const end = throttledDisk(cluster.world, syncMs).begin(slow);
      const timings = await cluster.complete(clients.run(6_000, 12));
      assert.notEqual(machineIn(cluster, 'leader').name, slow.name);
      assert.ok(Math.max(...timings.map(({ tookMs }) => tookMs)) < Math.max(5_000, 10 * syncMs));
      end();
    }
    assert.equal(formerLeaders.size, 3, 'a peer that was never slow is the first choice');
  });

  it('is passed over when the leader steps down', async () => {
    const cluster = await VirtualCluster.start();
    const slow = machineIn(cluster, 'follower');
    slow.diskHealth.slowMs = 100;
    await writeFor(cluster, slow, 12);
    for (let round = 0; round < 4; round += 1) {
      const leader = machineIn(cluster, 'leader');
      await cluster.complete(cluster.requester(leader).request({ type: 'step-down', to: null }));
      await cluster.run(1_000);
      assert.ok(![leader, slow].includes(machineIn(cluster, 'leader')));
    }
  });

  it('is measured against the shortest round trip of the last minute', async () => {
    const cluster = await startCluster({ roundTripMs: 20 });
    const leader = machineIn(cluster, 'leader');
    const roundTripsMs = () => overviewAt(leader).nodes.flatMap(({ roundTripMs }) => roundTripMs ?? []);
    await cluster.run(65_000);
    const { network } = cluster.world;
    network.conditions = { ...network.conditions, delayMsMin: 20, delayMsMax: 20 };
    for (const expectedMs of [20, 40]) {
      await cluster.run(35_000);
      assert.deepEqual(
        roundTripsMs().map((tookMs) => 10 * Math.round(tookMs / 10)),
        [expectedMs, expectedMs],
      );
      assert.equal(findingAt(leader), '');
    }
  });
});
