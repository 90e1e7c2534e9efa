import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import fc from 'fast-check';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { MemberDirectory } from '../src/membership/member-directory.ts';
import {
  decodeDescriptor,
  encodeDescriptor,
  type NodeDescriptor,
  NodeDescriptors,
} from '../src/status/node-descriptors.ts';
import { member } from './peer-connections-world.ts';

const TOPIC = '/holdfast/cluster/nodes';

function descriptor(nodeId: number, fields: Partial<NodeDescriptor> = {}): NodeDescriptor {
  return {
    ...member(nodeId),
    role: 'follower',
    version: '0.1.0',
    appliedIndex: 10,
    term: 2,
    sessions: 5,
    disk: 'ok',
    backup: { timeMs: null, runningMs: null, problem: null, warning: null },
    wallMs: 1_700_000_000_000,
    bootCounter: 1,
    ...fields,
  };
}

describe('node descriptors', () => {
  let clock: ManualClock;
  let directory: MemberDirectory;
  let connectedPeers: Set<number>;
  let own: NodeDescriptor;
  let node: NodeDescriptors;
  let heard: number[];
  let receive: (message: Uint8Array, from: string) => void;
  beforeEach(() => {
    clock = new ManualClock();
    directory = new MemberDirectory();
    directory.replace([member(1), member(2), member(3)], [], 1);
    connectedPeers = new Set();
    own = descriptor(1, { role: 'leader' });
    heard = [];
    node = new NodeDescriptors({
      isOtherProcess: (nodeId, bootCounter) => connectedPeers.has(nodeId) && bootCounter !== 1,
      gossip: {
        setPeers: () => {},
        publish: (topic) => void (topic === TOPIC && heard.push(clock.monotonicMs())),
        subscribe: (topic, onMessage) => {
          if (topic === TOPIC) receive = onMessage;
        },
      },
      clusterId: 'cluster',
      clock,
      directory,
      own: () => own,
      isPeerConnected: (nodeId) => connectedPeers.has(nodeId),
    });
  });
  afterEach(() => {
    node.close();
  });

  const say = (from: string, said: NodeDescriptor, sequence: number) => receive(encodeDescriptor(said, sequence), from);
  const of = (nodeId: number) => node.list().find((view) => view.member.nodeId === nodeId);

  it('are published once a second, and soon but not more than four times a second on changes', async () => {
    node.start();
    await clock.pass(2_500);
    assert.deepEqual(heard, [0, 1_000, 2_000]);
    for (let i = 0; i < 100; i++) {
      node.changed();
      await clock.pass(10);
    }
    assert.deepEqual(heard.slice(3), [2_500, 2_750, 3_000, 3_250, 3_500]);
  });

  it('leave no timer if the leader changes while the node stops', () => {
    node.start();
    node.close();
    node.changed();
    assert.equal(clock.pending, 0);
  });

  it('show every member, this node among them', async () => {
    node.start();
    say('peer-2', descriptor(2), 1);
    assert.deepEqual(
      node.list().map((view) => [view.member.nodeId, view.isUp, view.descriptor?.role]),
      [
        [1, true, 'leader'],
        [2, true, 'follower'],
        [3, false, undefined],
      ],
    );
  });

  it('count a node as up while it is connected or has gossiped within three seconds', async () => {
    node.start();
    say('peer-2', descriptor(2), 1);
    await clock.pass(3_100);
    assert.equal(of(2)?.isUp, false);
    connectedPeers.add(2);
    assert.equal(of(2)?.isUp, true);
  });

  it('count a node as down when its connection breaks, until it gossips again', async () => {
    node.start();
    say('peer-2', descriptor(2), 1);
    node.peerDown(2);
    assert.equal(of(2)?.isUp, false);
    say('peer-2', descriptor(2), 2);
    assert.equal(of(2)?.isUp, true);
  });

  it('keep the newest of a node, across its restarts', async () => {
    node.start();
    say('peer-2', descriptor(2, { appliedIndex: 50 }), 9);
    say('peer-2', descriptor(2, { appliedIndex: 40 }), 8);
    assert.equal(of(2)?.descriptor?.appliedIndex, 50);
    say('peer-2', descriptor(2, { appliedIndex: 60, bootCounter: 2 }), 1);
    assert.equal(of(2)?.descriptor?.appliedIndex, 60);
  });

  it('are ignored from a copy of a connected member', async () => {
    node.start();
    connectedPeers.add(2);
    say('peer-2', descriptor(2, { address: '10.0.0.2:7400', bootCounter: 2 }), 1);
    assert.deepEqual([of(2)?.descriptor, directory.get(2)], [undefined, member(2)]);
  });

  it('count only when signed by the member they describe', async () => {
    node.start();
    say('peer-2', descriptor(3), 1);
    say('peer-2', { ...descriptor(2), nodeId: 3 }, 2);
    say('stranger', { ...descriptor(2), peerId: 'stranger' }, 3);
    assert.deepEqual(
      node.list().map((view) => view.descriptor?.nodeId),
      [1, undefined, undefined],
    );
  });

  it('are forgotten with the member, and report where it moved', async () => {
    node.start();
    say('peer-2', descriptor(2, { address: '10.0.0.2:7400' }), 1);
    assert.equal(directory.get(2)?.address, '10.0.0.2:7400');
    directory.replace([member(1), member(3)], [2], 2);
    directory.replace([member(1), member(2), member(3)], [], 3);
    assert.equal(of(2)?.descriptor, undefined);
  });

  it('reject random bytes with a typed error only', () => {
    const whole = encodeDescriptor(descriptor(2), 1);
    assert.deepEqual(decodeDescriptor(whole).descriptor, descriptor(2));
    fc.assert(
      fc.property(fc.nat({ max: whole.length - 1 }), fc.integer({ min: 1, max: 255 }), (at, bits) => {
        const damaged = Uint8Array.from(whole, (byte, i) => (i === at ? byte ^ bits : byte));
        try {
          decodeDescriptor(damaged);
        } catch (error) {
          assert.ok(error instanceof RequestError, String(error));
        }
      }),
      { numRuns: 500 },
    );
  });
});
