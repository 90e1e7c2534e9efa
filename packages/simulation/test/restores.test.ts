import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { linksOf, noProgress, runRestore, takePart } from '@holdfast/backup/core';
import { BackupDirectory, MemoryDisk, noCompression } from '@holdfast/storage';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import type { Restore } from '../src/model/restore-oracle.ts';
import { BackupCommand } from '../src/workload/backup-command.ts';

describe('a simulated restore', () => {
  for (const end of ['kill', 'crash'] as const) {
    it(`has committed, also for the model, if a ${end} of the only node follows its last reply`, async () => {
      const cluster = await VirtualCluster.start({ nodes: 1, workload: 'restores' });
      const { machine } = cluster.leader ?? assert.fail('no leader');
      const { model, random } = cluster.world;
      model.machines = () => cluster.running.map(({ node }) => node.replica.machine);
      const command = new BackupCommand(cluster.world, [machine], random.clients, () => {});
      const backup = await BackupDirectory.open({
        disk: new MemoryDisk().mount(),
        directory: '/backup',
        keyring: undefined,
        randomBytes: random.clients.bytes,
        compression: noCompression,
      });
      await cluster.complete(cluster.requester(machine).store('id', 1));
      await cluster.complete(takePart(command.client, backup, () => noProgress));
      const backedUp = model.history.position;
      await cluster.complete(cluster.requester(machine).execute({ type: 'delete', ids: ['id'] }));
      const start = model.history.position;
      const restore: Restore = { id: 'restore', mode: 'merge', backup: backedUp, includesDeleted: true, start };
      model.oracle.restores.set(restore.id, restore);

      const ports = { client: command.client, backup, host: command.hostOf(restore.id) };
      const options = { mode: 'merge', includeDeleted: true } as const;
      const { restored } = await cluster.complete(runRestore(ports, linksOf(backup, '/backup'), options));
      machine[end]();
      const modelled = model.history.at().get('id');

      machine.start();
      await cluster.settle();
      assert.equal(restored, 1);
      assert.ok(machine.node?.replica.machine.get('id'), 'the node has lost the restored session');
      assert.ok(modelled, 'the model has missed the restore');
    });
  }

  it('leaves no listener on the signal of a sleep that has ended', async () => {
    const cluster = await VirtualCluster.start({ nodes: 1 });
    const command = new BackupCommand(cluster.world, cluster.machines, cluster.world.random.clients, () => {});
    const { signal } = new AbortController();
    await cluster.complete(command.hostOf('restore').sleep(10, signal));
    assert.equal(getEventListeners(signal, 'abort').length, 0);
  });
});
