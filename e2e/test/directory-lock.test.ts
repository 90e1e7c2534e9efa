/** Two real processes, one data directory. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { skip } from '../../test-kit/src/skip.ts';
import { AcknowledgedWriter, missingSessions } from '../src/acknowledged-writer.ts';
import { ClusterProcess, holdfast } from '../src/cluster-process.ts';
import { Pace } from '../src/pace.ts';

/** As in another container on the same volume: neither sees a process of the other. */
const container = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child'];
const canUnshare = () => spawnSync(container[0] ?? '', [...container.slice(1), 'true']).status === 0;

describe('a second process on the data directory of a node', () => {
  for (const backend of ['memory', 'disk']) {
    it(`is refused here and in another container, and changes nothing there: backend ${backend}`, async function () {
      await using cluster = await ClusterProcess.start(1, ['--backend', backend]);
      const [node] = cluster.nodes;
      assert.ok(node !== undefined);
      await using writer = new AcknowledgedWriter(cluster.addresses, 'locked', new Pace()).start();
      await writer.acknowledge(50);
      const args = ['start', '--data', node.dataDirectory, '--listen', '127.0.0.1:0'];
      const hasContainers = canUnshare();
      // Each attempt also shows that the one before it did not release the lock.
      for (const through of hasContainers ? [[], container, container, []] : [[], []]) {
        const { code, stdout, stderr } = await holdfast(args, { through });
        assert.equal(code, 2, stderr);
        assert.equal(stdout, '');
        assert.match(stderr, /directory \S+ is in use by process \d+ on host \S+ since \S+Z/);
        assert.match(stderr, /stop that process, or use another directory/);
      }
      await writer.acknowledge(50);
      await writer.stop();
      assert.equal(node.hasEnded, false);
      await node.kill();
      await node.restart();
      assert.deepEqual(await missingSessions(node.address, writer.ids), []);
      if (!hasContainers) skip(this, 'the container requires permission to create Linux namespaces');
    });
  }
});
