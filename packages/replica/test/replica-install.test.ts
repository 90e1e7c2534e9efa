import assert from 'node:assert/strict';
import type { Message } from '@holdfast/raft';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { message } from '../../raft/test/message.ts';
import { codeOf, dataOf, get, TestClient } from './test-client.ts';

describe('a replica that installs a snapshot', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;
  let leader: ScriptedNode;
  let lagging: ScriptedNode;

  /** No entry reaches the lagging node, unless a test hands it over. */
  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 5, turnMsMax: 0.1 }).grow(3);
    client = new TestClient(cluster);
    [leader, lagging] = [cluster.needLeader(), cluster.node(3)];
    cluster.holds = (_from, to, { type }) => to === 3 && type === 'MsgApp';
  });

  function handOver(fields: Pick<Message, 'type'> & Partial<Message>): void {
    const { holds } = cluster;
    const { raft } = leader.replica;
    cluster.holds = () => false;
    const sent = message({ from: raft.id, to: 3, term: raft.term, ...fields });
    lagging.replica.onMessages(raft.id, [sent], leader.replica.frameInfo());
    cluster.holds = holds;
  }

  function announceSnapshot(): number {
    const { appliedIndex: index, appliedTerm: term, conf } = leader.replica.machine;
    handOver({ type: 'MsgSnap', snapshot: { index, term, conf } });
    return index;
  }

  it('first finishes applying earlier entries, however long that takes', async () => {
    const index = lagging.stored.log.lastIndex();
    for (let value = 1; value <= 80; value += 1) await client.store(leader, 's', value);
    const commit = leader.replica.raft.commitIndex;
    const entries = leader.stored.log.entries(index + 1, commit + 1, 1e9) ?? assert.fail();
    await client.store(leader, 's', 81);

    const { machine } = lagging.replica;
    const apply = machine.apply.bind(machine);
    machine.apply = (entry) => {
      cluster.world.scheduler.spend(5);
      return apply(entry);
    };
    handOver({ type: 'MsgApp', index, logTerm: lagging.stored.log.term(index) ?? assert.fail(), entries, commit });
    await cluster.until(() => machine.appliedIndex > index);
    const snapshotIndex = announceSnapshot();
    await cluster.until(() => lagging.replica.raft.commitIndex >= snapshotIndex, 'Raft has the snapshot');
    assert.ok(machine.appliedIndex < commit - 10, 'it is still applying');
    await cluster.until(() => lagging.replica.machine !== machine);
    assert.equal(machine.appliedIndex, commit, 'nothing is replaced in the middle of it');
    assert.equal(lagging.replica.machine.appliedIndex, snapshotIndex);

    cluster.release();
    await cluster.until(() => lagging.replica.notReady === undefined);
    assert.equal(await client.read(lagging, 's'), '81');
  });

  it('refuses requests meanwhile, and answers reads that waited for it', async () => {
    await client.store(leader, 's', 'new');
    const read = client.beginQuery(lagging, get('s'), 5_000);
    const { snapshotFiles } = lagging.stored;
    const chunksOf = snapshotFiles.read.bind(snapshotFiles);
    snapshotFiles.read = async function* (wanted) {
      await cluster.world.scheduler.sleep(200);
      yield* chunksOf(wanted);
    };
    announceSnapshot();
    await cluster.run(100);
    assert.equal(codeOf(await client.query(lagging, { type: 'get', id: 's', stale: true })), 'NOT_READY');
    assert.equal(dataOf(await cluster.complete(read, 2_000)), 'new');
    cluster.release();
    await cluster.converge();
  });
});
