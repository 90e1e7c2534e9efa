import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { identifyPeer } from '../src/membership/identify-peer.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import { PeerQueries } from '../src/rpc/peer-query.ts';
import { silentLog as log } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

describe('the identity of the node at an address', () => {
  const clock = new ManualClock();
  const network = new TestNetwork(clock);
  const host = network.host('asker', 'here:1', { loopback: false });
  const sendRequest = async (address: string) => {
    const response = identifyPeer(address, { host, clock, clusterId: 'mine' });
    await clock.pass(10_000);
    return response;
  };

  function node(peerId: string, address: string, clusterId: string): void {
    const there = network.host(peerId, address, { loopback: false });
    new PeerQueries({ host: there, clock, clusterId, directory: new MemberDirectory(), log }).start();
  }

  it('is reported, or undefined', async () => {
    node('friend', 'friend:1', 'mine');
    assert.deepEqual(await sendRequest('friend:1'), { peerId: 'friend', clusterId: 'mine' });
    network.host('silent', 'silent:1').handle('/holdfast/peer/2', () => {});
    network.host('starting', 'starting:1');
    for (const address of ['here:1', 'nobody:1', 'silent:1', 'starting:1']) {
      assert.equal(await sendRequest(address), undefined, address);
    }
  });

  it('names the cluster of a remote node of another cluster, without a token', async () => {
    node('stranger', 'stranger:1', 'theirs');
    assert.deepEqual(await sendRequest('stranger:1'), { peerId: 'stranger', clusterId: 'theirs' });
  });
});
