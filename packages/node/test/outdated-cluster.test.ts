import assert from 'node:assert/strict';
import { hintFor, invalid, isRequestError, problemOf } from '@holdfast/protocol';
import type { NodeRecord } from '@holdfast/storage';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { ScriptedCluster } from '../../simulation/test/scripted-cluster.ts';
import { joinProtocol } from '../src/membership/join-protocol.ts';
import { refuseOutdatedCluster } from '../src/membership/outdated-cluster.ts';
import { refusal } from '../src/rpc/envelope.ts';
import { TestNetwork } from './test-network.ts';

describe('a node beside a running member of version 0.1.0', () => {
  async function hintOf(hasState: boolean): Promise<string> {
    const clock = new ManualClock();
    const network = new TestNetwork(clock);
    const member = { nodeId: 1, peerId: 'old', name: 'n1', address: '127.0.0.1:7401' };
    network.host(member.peerId, member.address).handle('/holdfast/peer/1', (channel) => {
      channel.onFrame = () => channel.send(refusal.encode(invalid('unknown query', ''), true));
    });
    const record = { clusterId: 'cluster', name: 'n2', members: [member] } as unknown as NodeRecord;
    const error = await refuseOutdatedCluster({ host: network.host('new'), clock }, record, hasState).catch((e) => e);
    assert.ok(isRequestError(error));
    assert.match(error.message, /member n1 \(127.0.0.1:7401\) runs version 0.1.0/);
    return hintFor(error.failure);
  }

  it('is refused with the next step', async () => {
    assert.match(await hintOf(true), /^no data was changed.*stop all members/);
  });

  it('is told to remove itself if it has only just joined, because it would delay the switch', async () => {
    assert.match(await hintOf(false), /holdfast remove n2/);
    assert.doesNotMatch(await hintOf(true), /holdfast remove/);
  });
});

describe('a node that joins a member of version 0.2.0', () => {
  /** The member serves joins only under the legacy protocol ID. */
  async function joinAt(firstVersion: number): Promise<ScriptedCluster> {
    const cluster = new ScriptedCluster({ firstVersion });
    cluster.node(1).adapt = (platform) => ({
      ...platform,
      async createHost(options) {
        const host = await platform.createHost(options);
        const handle = host.handle.bind(host);
        host.handle = (id, ...rest) => handle(id === joinProtocol.id ? 'unused' : id, ...rest);
        return host;
      },
    });
    await cluster.grow(1);
    cluster.node(2).machine.expectedExit = /cannot run beside/;
    cluster.node(2).start(cluster.node(1).machine.address);
    await cluster.run(3_000);
    return cluster;
  }

  it('is refused before it becomes a learner if the cluster is below version 3', async () => {
    const cluster = await joinAt(2);
    assert.match(problemOf(cluster.node(2).machine.exit), /runs a cluster below state machine version 3/);
    assert.equal(cluster.node(1).replica.machine.members.length, 1);
  });

  it('is admitted at version 3', async () => {
    assert.deepEqual((await joinAt(3)).node(1).replica.machine.conf.voters, [1, 2]);
  });
});
