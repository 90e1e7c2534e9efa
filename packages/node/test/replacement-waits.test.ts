import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import type { DiskCopy } from '@holdfast/storage';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';

describe('a node that has lost its log while there is no quorum', () => {
  let cluster: ScriptedCluster;
  let lost: ScriptedNode;
  let intact: DiskCopy;
  let files: string[];

  beforeEach(async () => {
    cluster = await new ScriptedCluster().grow(3);
    lost = cluster.node(2);
    const { machine } = lost;
    for (const node of cluster.live.reverse()) await cluster.complete(node.machine.stop());
    intact = machine.disk.copy();
    machine.loseLog();
    files = machine.disk.paths().sort();
    lost.start();
    await cluster.until(() => machine.incarnation === undefined, 'it gives up');
  });

  it('refuses, naming whom it asked, leaves everything as it is, and replaces itself later', async () => {
    const { disk, exit: refusal } = lost.machine;
    const others = [cluster.node(1), cluster.node(3)];
    assert.ok(refusal instanceof RequestError && refusal.failure.code === 'CORRUPT', `${refusal}`);
    for (const { machine } of others) assert.ok(refusal.message.includes(machine.address), refusal.message);
    assert.match(refusal.message, /there is no log in/);
    assert.match(refusal.failure.hint, /is unchanged.*Start a majority of the voters/);
    assert.deepEqual(disk.paths().sort(), [...files, '/data/replacement.json'].sort());
    await cluster.boot(...others);
    await cluster.serve(...others);
    await cluster.boot(lost);
    await cluster.until(
      () =>
        cluster
          .node(1)
          .replica.machine.members.map(({ nodeId }) => nodeId)
          .join() === '1,3,4',
    );
    assert.equal(disk.paths().filter((path) => /damaged-.*node.json/.test(path)).length, 1);
    assert.equal(lost.log.filter((line) => line.includes('data aside')).length, 1, lost.log.join());
  });

  it('resumes normally if the log has been restored meanwhile', async () => {
    const { disk } = lost.machine;
    const log = [...intact.files].filter(([path]) => path.startsWith('/data/log'));
    disk.restore({ directories: intact.directories, files: new Map([...disk.copy().files, ...log]) });
    await cluster.boot(...cluster.nodes.slice(0, 3));
    await cluster.converge();
    assert.equal(lost.nodeId, 2);
    assert.ok(!disk.paths().includes('/data/replacement.json'));
  });
});
