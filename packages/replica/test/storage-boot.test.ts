import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { readNodeRecord } from '@holdfast/storage';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { Incarnation } from '../../simulation/src/cluster/incarnation.ts';
import { DATA_DIRECTORY, storagePorts } from '../../simulation/src/cluster/platform.ts';
import { openStorage } from '../src/state/storage-boot.ts';
import type { StorageBootPorts } from '../src/state/storage-boot-ports.ts';
import { TestClient } from './test-client.ts';

describe('a node that has lost its state and not its log', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;
  let lost: ScriptedNode;

  /** The logs are trimmed, so that the log alone is not enough. */
  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 9, logKeepBytes: 16_384, logSegmentBytes: 4_096 }).grow(3);
    client = new TestClient(cluster);
    lost = cluster.node(3);
    await client.trimLog(lost, 19);
    await cluster.converge();
    lost.machine.crash();
    const { files, directories } = lost.machine.disk.copy();
    lost.machine.rollBack({ directories, files: new Map([...files].filter(([path]) => !path.endsWith('.snapshot'))) });
  });

  /** Only the storage: a whole node would ask its peers, or replace itself. */
  async function open(source: Pick<StorageBootPorts, 'fetchState'> = {}): Promise<void> {
    const incarnation = new Incarnation(cluster.world.scheduler);
    lost.machine.diskHealth.incarnation = incarnation;
    const ports = { ...storagePorts(cluster.world, lost.machine, incarnation, () => {}), ...source };
    const record = (await readNodeRecord(ports.disk, DATA_DIRECTORY)) ?? assert.fail();
    await cluster.complete(openStorage(ports, record));
  }

  it('does not start by itself', async () => {
    await assert.rejects(open(), { code: 'CORRUPT', message: /is lost: the log starts at/ });
  });

  it("installs another member's snapshot, and continues with its own log", async () => {
    const served = cluster.live.map(({ replica }) => mock.method(replica, 'serveState').mock);
    await cluster.boot(lost);
    const requested = served.flatMap(({ calls }) => calls.map((call) => call.arguments[0]));
    assert.equal(requested.length, 1);
    assert.ok((requested[0] ?? 0) >= 19, 'nothing less than its log goes on from');
    await cluster.converge();
    assert.deepEqual(lost.replica.machine.shardHashes(), cluster.needLeader().replica.machine.shardHashes());
    await client.store(lost, 'after', '1');
    assert.deepEqual([lost.nodeId, await client.read(lost, 'after')], [3, '1']);
  });

  it("resets its log after a snapshot that is newer than it, and starts in that snapshot's term", async () => {
    const [lastIndex, { term }] = [lost.stored.log.lastIndex(), lost.replica.raft];
    await cluster.reboot(cluster.needLeader());
    await cluster.elect();
    for (let count = 0; count < 5; count += 1) await client.store(cluster.needLeader(), 'more', count);
    await cluster.converge();
    const { commitIndex } = cluster.needLeader().replica.raft;
    await cluster.boot(lost);
    assert.ok(commitIndex > lastIndex);
    assert.equal(lost.stored.log.firstIndex(), commitIndex + 1);
    assert.ok(lost.stored.log.initialState().hardState.term > term);
    await cluster.converge();
    assert.deepEqual([lost.nodeId, await client.read(lost, 'more')], [3, '4']);
  });

  it('refuses a snapshot that leaves a gap before its log', async () => {
    const opened = open({
      async fetchState(indexMin, take) {
        const { meta, chunks } = await cluster.needLeader().replica.serveState(indexMin);
        await take({ meta: { ...meta, index: indexMin - 1 }, chunks });
      },
    });
    await assert.rejects(opened, { code: 'CORRUPT', message: /snapshot at index \d+, expected at least/ });
  });

  it('keeps nothing of an interrupted snapshot, and can be started again', async () => {
    const opened = open({
      async fetchState(indexMin, take) {
        const { meta, chunks } = await cluster.needLeader().replica.serveState(indexMin);
        async function* broken() {
          for await (const chunk of chunks) {
            yield chunk.subarray(0, 1_000);
            throw new Error('the stream broke');
          }
        }
        await take({ meta, chunks: broken() });
      },
    });
    await assert.rejects(opened, { code: 'CORRUPT', message: /the stream broke/ });
    await cluster.boot(lost);
    await cluster.converge();
    assert.equal(lost.nodeId, 3);
  });
});
