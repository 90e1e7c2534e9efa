import assert from 'node:assert/strict';
import { decodeArray, decodeFailure, hintFor, type RequestError } from '@holdfast/protocol';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { VirtualCluster } from '../../simulation/src/cluster/virtual-cluster.ts';
import { pollNodes } from '../src/bootstrap/poll-nodes.ts';
import { requestJoin } from '../src/membership/join-client.ts';
import { joinHandshake } from '../src/membership/join-protocol.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import { refuseOldCallers, refuseOldNode } from '../src/membership/old-releases.ts';
import { peerHandshake } from '../src/raft-transport/peer-handshake.ts';
import { withStream } from '../src/rpc/client.ts';
import { SlowNode } from '../src/slowness/slow-node.ts';
import { TestNetwork } from './test-network.ts';

const bothWays = /one release at a time, through 0\.6\.0, or stop all members/;
const [n1, n2, n3] = [memberOf(1), memberOf(2), memberOf(3)];

function memberOf(nodeId: number) {
  return { nodeId, peerId: `peer-${nodeId}`, name: `n${nodeId}`, address: `127.0.0.1:740${nodeId}` };
}

/** This release runs as n1. */
function setUp() {
  const clock = new ManualClock();
  const network = new TestNetwork(clock);
  const ports = { host: network.host(n1.peerId, n1.address), clock };
  /** Starts a node that serves these protocols. */
  const start = ({ peerId, address }: typeof n1, ...ids: string[]) => {
    const host = network.host(peerId, address);
    for (const id of ids) host.handle(`/holdfast/${id}`, () => {});
    return { host, clock };
  };
  return { clock, network, ports, start };
}

function isRefusal(who: RegExp) {
  return ({ message, failure }: RequestError): true => {
    assert.match(message, who);
    assert.match(message, /runs a release older than 0\.6\.0/);
    assert.match(hintFor(failure), /^no data was changed/);
    assert.match(hintFor(failure), bothWays);
    return true;
  };
}

describe('a node beside a running node older than 0.6.0', () => {
  const protocols = { '0.2.0': ['peer/1'], '0.3.0': ['peer/1', 'peer/2', 'join/2'], '0.5.0': ['peer/2', 'join/2'] };
  for (const [release, ids] of Object.entries(protocols)) {
    it(`neither starts beside a member of ${release} nor joins it`, async () => {
      const { clock, ports, start } = setUp();
      start(n2, ...ids);
      await assert.rejects(refuseOldNode(ports, n2), isRefusal(/member n2 \(127.0.0.1:7402\)/));
      const joiner = { name: 'n1', advertise: n1.address, nonce: 'n', token: undefined, clock };
      const join = requestJoin(ports.host, {
        ...joiner,
        addresses: [n2.address],
        randomBytes: (n) => new Uint8Array(n),
      });
      await assert.rejects(join, isRefusal(/the node at 127.0.0.1:7402/));
    });
  }

  it('does not take a member of 0.6.0, or one that is starting or down, for an old one', async () => {
    const { ports, start } = setUp();
    start(n2, 'peer/2', 'ping/1');
    start(n3, 'found/2');
    for (const member of [n2, n3, memberOf(4)]) await assert.doesNotReject(refuseOldNode(ports, member));
  });

  for (const [state, ids] of Object.entries({ 'is still starting': [], 'serves again': ['peer/2', 'ping/1'] })) {
    it(`accepts a member that restarts between two probes and then ${state}`, async () => {
      const { clock, network, ports, start } = setUp();
      let { host } = start(n2, 'peer/2', 'ping/1');
      let dials = 0;
      const dial: typeof ports.host.dial = (...args) => {
        dials += 1;
        if (dials === 2) {
          network.kill(n2.peerId);
          host = start(n2).host;
        }
        if (dials === 3) for (const id of ids) host.handle(`/holdfast/${id}`, () => {});
        return ports.host.dial(...args);
      };
      await assert.doesNotReject(refuseOldNode({ host: { dial }, clock }, n2));
    });
  }

  it('replicates nothing to a member that returns with 0.5.0, until that is upgraded', async () => {
    const cluster = await VirtualCluster.start();
    const leader = cluster.leader ?? assert.fail();
    const old = cluster.machines.find((machine) => machine !== leader.machine) ?? assert.fail();
    const { start } = SlowNode.prototype;
    const hasCaughtUp = async (): Promise<boolean> => {
      old.kill();
      await cluster.complete(cluster.requester(leader.machine).store('key', 1));
      const { lastIndex } = leader.node.replica.raft;
      old.start();
      await cluster.run(5_000);
      return (old.node ?? assert.fail()).replica.raft.lastIndex >= lastIndex;
    };
    {
      // Without this, a node serves no pings.
      SlowNode.prototype.start = () => {};
      using _restore = { [Symbol.dispose]: () => void Object.assign(SlowNode.prototype, { start }) };
      assert.equal(await hasCaughtUp(), false);
      assert.equal(old.node?.isPeerConnected(leader.node.replica.raft.lead), false);
    }
    assert.equal(await hasCaughtUp(), true);
  });

  it('bootstraps no cluster with a node of 0.2.0', async () => {
    const { ports, start } = setUp();
    start(n2, 'peer/1', 'join/1');
    start(n3, 'found/1');
    const initialMember = { ...ports, token: () => undefined, address: n1.address, lastPeerIds: new Map() };
    for (const { address } of [n2, n3]) {
      const found = pollNodes([address], { ...initialMember, resolveAddress: async (name) => [name] });
      await assert.rejects(found, isRefusal(new RegExp(address)));
    }
  });

  it('refuses its join in a frame that it can read', async () => {
    const { ports, start } = setUp();
    refuseOldCallers(ports, new MemberDirectory(), () => {});
    const frame = await withStream(start(n2), { id: '/holdfast/join/1', dialTimeoutMs: 1 }, n1, (stream) => {
      stream.send(joinHandshake.request, { challenge: new Uint8Array(32), hasToken: false });
      return stream.next(1);
    });
    const [status, failure, ...rest] = decodeArray(frame, 'the refusal');
    assert.deepEqual([status, rest], ['refused', []]);
    assert.match(JSON.stringify(decodeFailure(failure as Uint8Array)), bothWays);
  });

  it('refuses it as a member, and logs that once for each of its starts', async () => {
    const { clock, ports, start } = setUp();
    const warnings: string[] = [];
    const directory = new MemberDirectory();
    for (const member of [n2, n3]) directory.addProvisional(member, 1);
    refuseOldCallers(ports, directory, (_, message) => void warnings.push(message));
    const caller = start(n2, 'raft-control/1');
    const hello = { clusterId: 'cluster', from: 2, to: 1, epoch: 0, address: null, configurationIndex: 1 };
    for (const bootCounter of [1, 1, 2]) {
      const response = await withStream(caller, { id: '/holdfast/raft-control/1', dialTimeoutMs: 1 }, n1, (stream) =>
        stream.call(peerHandshake, { ...hello, bootCounter, incarnation: 1, term: 1, lastIndex: 1 }),
      );
      assert.equal(response, 'UPGRADE_REQUIRED');
      await clock.pass(10);
    }
    assert.equal(warnings.length, 2);
    for (const warning of warnings) assert.match(warning, new RegExp(`^refused member n2 .*${bothWays.source}`));
  });
});
