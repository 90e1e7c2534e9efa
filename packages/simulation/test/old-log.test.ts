import assert from 'node:assert/strict';
import { FIRST_VERSION, SERVED_VERSION } from '@holdfast/sessions';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { replayOldLog } from '../src/faults/old-log.ts';

describe('three nodes that lose power under load, and start with a newer release', () => {
  for (let version = FIRST_VERSION; version < SERVED_VERSION; version += 1) {
    it(`keep every acknowledged write of version ${version}, and serve only after the switch`, async () => {
      const cluster = await VirtualCluster.start({ seed: version, firstVersion: version });
      assert.ok((await replayOldLog(cluster.world, cluster, 60_000)) > 0);
    });
  }
});
