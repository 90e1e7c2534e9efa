import assert from 'node:assert/strict';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import { confirmByMembers, PeerQueries, peerQueryProtocol } from '../src/rpc/peer-query.ts';
import { member } from './peer-connections-world.ts';
import { silentLog } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

describe('peer query', () => {
  let clock: ManualClock;
  let network: TestNetwork;
  beforeEach(() => {
    clock = new ManualClock();
    network = new TestNetwork(clock);
  });

  function node(nodeId: number, members: readonly number[], configurationIndex = 1, clusterId = 'cluster') {
    const directory = new MemberDirectory();
    directory.replace(members.map(member), [], configurationIndex);
    const host = network.host(`peer-${nodeId}`, member(nodeId).address);
    const queries = new PeerQueries({ host, clock, clusterId, directory, log: silentLog });
    queries.start();
    return { directory, queries };
  }

  it('returns the result of the handler for its kind', async () => {
    const one = node(1, [1, 2]);
    const two = node(2, [1, 2]);
    two.queries.handle('hashes-at', async ({ index }, from) => ({ shardHashes: [`${from}`, `${index}`] }));
    assert.deepEqual(await one.queries.query(2, { kind: 'hashes-at', index: 9 }), { shardHashes: ['1', '9'] });
  });

  it('forwards a join and returns the complete reply', async () => {
    const one = node(1, [1, 2]);
    const two = node(2, [1, 2]);
    const reply = {
      clusterId: 'cluster',
      nodeId: 3,
      shards: 64,
      epoch: 0,
      configurationIndex: 12,
      members: [member(1), member(2), member(3)],
    };
    const requested: unknown[] = [];
    two.queries.handle('allocate-member', async (request) => {
      requested.push(request);
      return reply;
    });
    const request = { peerId: 'peer-3', nonce: 'n', name: 'n3', address: 'a:1', formerNodeId: 1, machineVersion: 4 };
    assert.deepEqual(await one.queries.query(2, { kind: 'allocate-member', ...request }), reply);
    assert.deepEqual(requested, [request]);
  });

  it('passes on the failure of a handler', async () => {
    const one = node(1, [1, 2]);
    node(2, [1, 2]);
    await assert.rejects(one.queries.query(2, { kind: 'hashes-at', index: 1 }), { code: 'NOT_READY' });
  });

  it('times out while the remote node is still working', async () => {
    const one = node(1, [1, 2]);
    const two = node(2, [1, 2]);
    two.queries.handle('hashes-at', () => new Promise(() => {}));
    const requested = assert.rejects(one.queries.query(2, { kind: 'hashes-at', index: 1 }), { code: 'TIMEOUT' });
    await clock.pass(5_100);
    await requested;
  });

  it('does not take the time to connect from the timeout of a separate query', async () => {
    const one = node(1, [1, 2]);
    node(2, [1, 2]).queries.handle(
      'echo',
      (request) => new Promise((resolve) => clock.after(1_000, () => resolve(request))),
    );
    network.latencyMs = () => 300;
    const requested = one.queries.querySeparately(2, { kind: 'echo', padding: new Uint8Array(1) });
    await Promise.all([requested, clock.pass(4_000)]);
  });

  it('fails at once when nothing listens, and in time when nothing answers', async () => {
    const one = node(1, [1, 2]);
    await assert.rejects(one.queries.query(2, { kind: 'hashes-at', index: 1 }), { code: 'UNREACHABLE' });
    node(2, [1, 2]);
    network.cut('peer-1', 'peer-2');
    const requested = assert.rejects(one.queries.query(2, { kind: 'hashes-at', index: 1 }), { code: 'UNREACHABLE' });
    await clock.pass(5_100);
    await requested;
  });

  it('answers members of its own cluster only', async () => {
    node(2, [2]);
    const outsider = node(1, [1, 2]);
    await assert.rejects(outsider.queries.query(2, { kind: 'hashes-at', index: 1 }), { code: 'NOT_AUTHORISED' });
    const other = node(3, [2, 3], 1, 'other');
    await assert.rejects(other.queries.query(2, { kind: 'hashes-at', index: 1 }), { code: 'WRONG_CLUSTER' });
  });

  it('serves members while other callers occupy all their streams', async () => {
    const one = node(1, [1, 2]);
    node(2, [1, 2]);
    const outsider = network.host('stranger');
    let closed = 0;
    for (let i = 0; i < peerQueryProtocol.streamsMax + 3; i += 1) {
      const channel = await outsider.dial(member(2).address, peerQueryProtocol.id, {});
      channel.onClose = () => (closed += 1);
    }
    const found = await one.queries.query(2, { kind: 'confirm-member', nodeId: 1, peerId: 'peer-1' });
    assert.deepEqual([found?.member, closed], [member(1), 3]);
  });

  it('accepts an unknown caller that one member with a newer configuration confirms', async () => {
    const lagging = node(1, [1, 2, 3], 10);
    node(2, [1, 2, 3], 9);
    node(3, [1, 2, 3, 4], 30);
    const confirm = confirmByMembers(lagging.queries, lagging.directory, 1);
    assert.deepEqual(await Promise.all([confirm(4, 'peer-4'), confirm(4, 'peer-4')]), [true, true]);
    assert.equal(lagging.directory.get(4)?.address, member(4).address);
  });

  it('does not believe an older configuration, or a wrong peer id', async () => {
    const current = node(1, [1, 2], 50);
    node(2, [1, 2, 4], 30);
    const confirm = confirmByMembers(current.queries, current.directory, 1);
    assert.equal(await confirm(4, 'peer-4'), false);
    assert.equal(await confirm(4, 'impostor'), false);
    assert.equal(current.directory.get(4), undefined);
  });
});
