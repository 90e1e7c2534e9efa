import assert from 'node:assert/strict';
import { decodeArray, decodeFailure, hintFor, type RequestError } from '@holdfast/protocol';
import type { NodeRecord } from '@holdfast/storage';
import { ManualClock } from '../../replica/test/manual-clock.ts';
import { askAround } from '../src/bootstrap/ask-around.ts';
import { requestJoin } from '../src/membership/join-client.ts';
import { joinHandshake } from '../src/membership/join-protocol.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import { refuseOldCallers, refuseOldMembers } from '../src/membership/old-releases.ts';
import { peerHandshake } from '../src/raft-transport/peer-handshake.ts';
import { withStream } from '../src/rpc/client.ts';
import { queryMethods } from '../src/rpc/peer-query.ts';
import { TestNetwork } from './test-network.ts';

const bothWays = /one release at a time, through 0\.3\.0, or stop all members/;
const [n1, n2, n3] = [memberOf(1), memberOf(2), memberOf(3)];

function memberOf(nodeId: number) {
  return { nodeId, peerId: `peer-${nodeId}`, name: `n${nodeId}`, address: `127.0.0.1:740${nodeId}` };
}

/** This release runs as n1. */
function setUp() {
  const clock = new ManualClock();
  const network = new TestNetwork(clock);
  const ports = { host: network.host(n1.peerId, n1.address), clock };
  /** Starts a node that serves these protocols, in a cluster at version 3. */
  const start = ({ peerId, address }: typeof n1, ...ids: string[]) => {
    const host = network.host(peerId, address);
    for (const id of ids) {
      host.handle(`/holdfast/${id}`, (channel) => {
        channel.onFrame = () => channel.send(queryMethods.facts.response.encode({ json: '{"machineVersion":3}' }));
      });
    }
    return { host, clock };
  };
  return { clock, ports, start };
}

function isRefusal(who: RegExp, effect = /^no data was changed/) {
  return ({ message, failure }: RequestError): true => {
    assert.match(message, who);
    assert.match(message, /runs release 0\.1\.0 or 0\.2\.0/);
    assert.match(hintFor(failure), effect);
    assert.match(hintFor(failure), bothWays);
    return true;
  };
}

describe('a node beside a running node of 0.1.0 or 0.2.0', () => {
  const record = { clusterId: 'cluster', name: 'n1', members: [n1, n2, n3] } as unknown as NodeRecord;

  it('does not start, although another member runs 0.3.0', async () => {
    const { ports, start } = setUp();
    start(n2, 'peer/1', 'peer/2');
    start(n3, 'peer/1');
    await assert.rejects(refuseOldMembers(ports, record), isRefusal(/member n3 \(127.0.0.1:7403\)/));
    await assert.rejects(refuseOldMembers(ports, record, false), isRefusal(/member n3/, /holdfast remove n1/));
  });

  it('does not take a member of 0.3.0, or one that is starting, for an old one', async () => {
    const { ports, start } = setUp();
    start(n2, 'peer/1', 'peer/2');
    start(n3);
    await assert.doesNotReject(refuseOldMembers(ports, record));
  });

  it('neither joins it nor bootstraps a cluster with it', async () => {
    const { clock, ports, start } = setUp();
    start(n2, 'peer/1', 'join/1');
    start(n3, 'found/1');
    const joiner = { name: 'n1', advertise: n1.address, nonce: 'n', token: undefined, clock };
    const join = requestJoin(ports.host, { ...joiner, addresses: [n2.address], randomBytes: (n) => new Uint8Array(n) });
    await assert.rejects(join, isRefusal(/the node at 127.0.0.1:7402/));
    const founder = { ...ports, token: () => undefined, address: n1.address, lastAt: new Map() };
    for (const { address } of [n2, n3]) {
      const found = askAround([address], { ...founder, placesOf: async (name) => [name] });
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
    const [old, previous] = [start(n2, 'raft-control/1'), start(n3, 'raft-control/1', 'raft-control/2')];
    const hello = { clusterId: 'cluster', from: 2, to: 1, epoch: 0, address: null, configurationIndex: 1 };
    for (const bootCounter of [1, 1, 2]) {
      for (const caller of [old, previous]) {
        const answer = await withStream(caller, { id: '/holdfast/raft-control/1', dialTimeoutMs: 1 }, n1, (stream) =>
          stream.call(peerHandshake, { ...hello, bootCounter, life: 1, term: 1, lastIndex: 1 }),
        );
        assert.equal(answer, 'UPGRADE_REQUIRED');
        await clock.pass(10);
      }
    }
    assert.equal(warnings.length, 2);
    for (const warning of warnings) assert.match(warning, new RegExp(`^refused member n2 .*${bothWays.source}`));
  });
});
