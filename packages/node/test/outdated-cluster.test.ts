import assert from 'node:assert/strict';
import { hintFor, invalid, isRequestError } from '@holdfast/protocol';
import type { NodeRecord } from '@holdfast/storage';
import { ManualClock } from '../../replica/test/manual-clock.ts';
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
