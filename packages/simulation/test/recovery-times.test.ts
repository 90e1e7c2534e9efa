// Tier: release
import assert from 'node:assert/strict';
import { type QueryView, StallNoticeNeeded } from '@holdfast/protocol';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';

import { clientOn, faults, inject, longestWaitMs, machineIn, startCluster } from './recovery-trial.ts';

const seeds = Array.from({ length: Number(process.env.HOLDFAST_RECOVERY_SEEDS ?? 1) }, (_, at) => at + 1);

function termOf(cluster: VirtualCluster): number {
  return Math.max(...cluster.running.map(({ node }) => node.replica.raft.term));
}

describe('the time to recover, in virtual time', function () {
  this.timeout(this.timeout() + 60_000 * seeds.length);

  async function assertWaits(
    limitMs: number,
    ...[fault, role, options]: Parameters<typeof longestWaitMs>
  ): Promise<void> {
    for (const seed of seeds) {
      const waitMs = await longestWaitMs(fault, role, { ...options, seed });
      assert.ok(waitMs < limitMs, `${Math.round(waitMs)} ms with seed ${seed}`);
    }
  }

  for (const role of ['leader', 'follower'] as const) {
    for (const fault of faults) {
      it(`is under a second for writes, reads and watches when a ${role} is ${fault}`, () =>
        assertWaits(fault === 'killed' ? 400 : 900, fault, role, {}));
    }
  }

  it('is under a second with lease reads', () => assertWaits(900, 'cut off', 'leader', { leaseReads: true }));

  it('is under a second with five nodes', () => assertWaits(900, 'frozen', 'leader', { nodes: 5 }));

  it('is bounded although a node that is cut off keeps announcing stalls', async () => {
    const cluster = await startCluster({ redis: false });
    const { scheduler } = cluster.world;
    const { machine, node } = cluster.running.find((each) => !each.node.replica.raft.isLeader) ?? assert.fail();
    const { client, hasMoved } = clientOn(cluster, machine);
    await cluster.complete(client.get('k'));
    inject(cluster, machine, 'cut off');
    for (let atMs = 0; atMs < 10_000; atMs += 250)
      scheduler.after(atMs, () => void node.replica.requests.announceStall(1_000));
    void client.get('k');
    await cluster.run(2_500);
    assert.ok(hasMoved());
  });

  it('grows with the round trip', async () => {
    // At this latency, some elections take a second round, so the bound is for the median.
    const waitsMs: number[] = [];
    for (const seed of [1, 2, 3]) waitsMs.push(await longestWaitMs('frozen', 'leader', { roundTripMs: 100, seed }));
    assert.ok(waitsMs.filter((waitMs) => waitMs < 3_000).length >= 2, `${waitsMs.map(Math.round)} ms`);
  });

  it('grows with the election timeout', async () => {
    const waitMs = await longestWaitMs('frozen', 'follower', { tickMs: 200 });
    assert.ok(waitMs > 1_000 && waitMs < 3_000, `${waitMs} ms`);
  });
});

describe('a slow cluster, in virtual time', () => {
  /** Writes and reads through a client of each node. @returns how many of them have left their node */
  async function countMoves(cluster: VirtualCluster, disturb: () => Promise<void>): Promise<number> {
    const clients = cluster.running.map(({ machine }) => ({ name: machine.name, ...clientOn(cluster, machine) }));
    let isOver = false;
    const loops = clients.map(async ({ client, name }) => {
      while (!isOver) await Promise.all([client.store(name, 1), client.get('k'), cluster.world.scheduler.sleep(60)]);
    });
    await cluster.run(500);
    await disturb();
    isOver = true;
    await cluster.complete(Promise.all(loops));
    return clients.filter(({ hasMoved }) => hasMoved()).length;
  }

  async function pauseLeader(cluster: VirtualCluster, pauseMs: number): Promise<void> {
    const { incarnation } = machineIn(cluster, 'leader');
    incarnation?.pause();
    await cluster.run(pauseMs);
    incarnation?.resume();
    await cluster.run(300);
  }

  it('keeps its leader and its clients through repeated pauses of 400 ms, if slow nodes are only reported', async () => {
    const cluster = new VirtualCluster();
    // Otherwise a leader that pauses this often hands over, and that term could not be told from an election.
    for (const machine of cluster.machines) machine.config = { slowNodePolicy: 'report' };
    cluster.operator.bootstrap();
    await cluster.settle();
    const term = termOf(cluster);
    const moves = await countMoves(cluster, async () => {
      for (let round = 0; round < 5; round += 1) await pauseLeader(cluster, 400);
    });
    assert.deepEqual([moves, termOf(cluster)], [0, term]);
  });

  it('keeps its leader and its clients when all hosts are 200 ms apart', async () => {
    const cluster = await startCluster({ roundTripMs: 200 });
    const term = termOf(cluster);
    assert.deepEqual([await countMoves(cluster, () => cluster.run(8_000)), termOf(cluster)], [0, term]);
  });

  it('does not depose a leader that only one follower has stopped hearing', async () => {
    const cluster = await startCluster({});
    const term = termOf(cluster);
    cluster.world.network.setLink(machineIn(cluster, 'leader').name, machineIn(cluster, 'follower').name, 'stalled');
    await cluster.run(2_500);
    assert.equal(termOf(cluster), term);
  });

  it('lets an idle client rest while there is no quorum', async () => {
    const cluster = await startCluster({});
    const { client, dials } = clientOn(cluster, machineIn(cluster, 'follower'));
    await cluster.complete(client.get('k'));
    for (const { machine } of cluster.running) inject(cluster, machine, 'cut off');
    await assert.rejects(cluster.complete(client.get('k', { timeoutMs: 500 })));
    await cluster.run(3_000);
    const { length } = dials;
    await cluster.run(3_000);
    assert.ok(length <= 4 && dials.length === length, dials.join());
  });

  it('keeps its clients for the longest of the stalls that a node has announced', async () => {
    const cluster = await startCluster({ redis: false });
    const { machine, node } = cluster.running.find((each) => !each.node.replica.raft.isLeader) ?? assert.fail();
    const moves = await countMoves(cluster, async () => {
      await cluster.complete(Promise.all([3_000, 100].map((ms) => node.replica.requests.announceStall(ms))));
      machine.incarnation?.pause();
      await cluster.run(2_000);
      machine.incarnation?.resume();
    });
    assert.equal(moves, 0);
  });

  for (const role of ['leader', 'follower'] as const) {
    it(`keeps its leader and its clients while a read blocks a ${role} for two seconds`, async () => {
      const cluster = await startCluster({});
      const term = termOf(cluster);
      const machine = machineIn(cluster, role);
      let runs = 0;
      const read = (view: QueryView): object => {
        if (view.isStallAnnounced === false) throw new StallNoticeNeeded(3_000);
        runs += 1;
        machine.incarnation?.pause();
        cluster.world.scheduler.after(2_000, () => machine.incarnation?.resume());
        return {};
      };
      const moves = await countMoves(cluster, async () => {
        const query = { type: 'view', stale: false, commands: 1, read } as const;
        await cluster.complete(cluster.requester(machine).request(query));
        await cluster.run(2_500);
      });
      assert.deepEqual([runs, moves, termOf(cluster)], [1, 0, term]);
    });
  }
});
