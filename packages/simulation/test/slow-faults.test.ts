import assert from 'node:assert/strict';
import { Incarnation } from '../src/cluster/incarnation.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { slowFaultKinds } from '../src/faults/kinds.ts';
import { limitedBandwidth } from '../src/faults/slow-faults.ts';
import { TcpConnection } from '../src/host/tcp-connection.ts';
import { checkSeed, checkUntil } from './run-seeds.ts';

describe('limited bandwidth', () => {
  it("delays a packet by its size and by the machine's earlier packets, until the limit ends", async () => {
    const cluster = new VirtualCluster();
    const { network, scheduler } = cluster.world;
    const incarnation = new Incarnation(scheduler);
    const arrivalSeconds = (from: string, to: string, sizeBytes: number): Promise<number> =>
      new Promise((resolve) => {
        const connection = new TcpConnection(network, { name: from, incarnation }, { name: to, incarnation });
        connection.send(() => resolve(Math.round(scheduler.nowMs / 1_000)), sizeBytes);
      });
    scheduler.after(9_000, limitedBandwidth(cluster.world, 100_000).begin(cluster.machines[0] as Machine));
    const arrivals = Promise.all([
      arrivalSeconds('m1', 'm2', 300_000),
      arrivalSeconds('m1', 'm3', 1),
      arrivalSeconds('m2', 'm1', 100_000),
      arrivalSeconds('m2', 'm3', 100_000),
      arrivalSeconds('m1', 'm2', 8_000_000),
    ]);
    assert.deepEqual(await cluster.complete(arrivals), [3, 3, 1, 0, 9]);
  });
});

describe('a simulated cluster with lasting slowness', function () {
  this.timeout(600_000);
  const options = { workload: 'counters', nodes: 3, seconds: 1, thresholds: [] } as const;

  it('serves quickly again while a node stays slow', () =>
    checkUntil({ ...options, faults: ['slow-node'] }, { latencyRecoveries: 1, slowHandOvers: 1 }));

  it('fails no request while a majority is healthy', () =>
    checkUntil({ ...options, faults: ['failing-node'] }, { hiddenFailures: 3 }));

  it('keeps its leader if another would be no faster', () => checkSeed(1, { ...options, faults: ['even-slowness'] }));

  it('keeps every invariant while a slow leader hands over', () =>
    checkUntil({ ...options, proxies: 1, seconds: 15, faults: slowFaultKinds }, { slowHandOvers: 1 }));
});
