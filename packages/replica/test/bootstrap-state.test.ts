// Tier: short
import assert from 'node:assert/strict';
import { checksum, type InitialMember, MemoryDisk, type NodeRecord } from '@holdfast/storage';
import { createLog, openStorage } from '../src/state/storage-boot.ts';
import type { StorageBootPorts } from '../src/state/storage-boot-ports.ts';

describe('several nodes that bootstrap a cluster together', () => {
  const initialMembers: InitialMember[] = [2, 3, 4].map((nodeId) => ({
    nodeId,
    peerId: `peer-${nodeId}`,
    nonce: `nonce-${nodeId}`,
    name: `n${nodeId}`,
    address: `n${nodeId}:7400`,
    machineVersion: 2,
  }));

  function setUp(nodeId: number) {
    const record = {
      clusterId: 'c0ffee',
      nodeId,
      shards: 8,
      backend: 'memory',
      bootCounter: 1,
      founders: initialMembers,
    };
    const directory = {
      path: '/n',
      logDirectory: '/n/log',
      engineDirectory: '/n/engine',
      snapshotDirectory: '/n/snapshots',
    };
    const ports: StorageBootPorts = {
      disk: new MemoryDisk(),
      directory,
      randomBytes: (count) => new Uint8Array(count).fill(nodeId),
      hashBytes: checksum,
      yieldTurn: () => new Promise((resolve) => setImmediate(resolve)),
      logKeepBytes: 1_048_576,
    };
    return { ports, record: record as unknown as NodeRecord };
  }

  it('have the same state, in which all of them vote, and the next node gets the next id', async () => {
    const hashes = new Set<string>();
    for (const { nodeId } of initialMembers) {
      const { ports, record } = setUp(nodeId);
      await createLog(ports, record);
      const { log, engine, machine } = await openStorage(ports, record);
      assert.deepEqual(machine.conf.voters, [2, 3, 4]);
      assert.deepEqual(machine.members, initialMembers);
      assert.equal(machine.commonVersion, 2);
      assert.deepEqual([log.firstIndex(), log.lastIndex(), machine.appliedIndex], [2, 1, 1]);
      assert.deepEqual(log.initialState().conf, machine.conf);
      hashes.add(machine.stateHash());
      await log.close();
      await engine.close();
    }
    assert.equal(hashes.size, 1);
  });

  it('need nothing but their directory later, and may be interrupted during the bootstrap', async () => {
    const { ports, record } = setUp(3);
    await createLog(ports, record);
    await createLog(ports, record);
    const { founders: _, ...later } = record;
    const { log, engine, machine } = await openStorage(ports, later);
    assert.deepEqual(machine.members, initialMembers);
    await log.close();
    await engine.close();
  });
});
