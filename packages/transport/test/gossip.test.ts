// Tier: short
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { addWithResolvers } from '../src/compat.ts';
import { type GossipComponents, GossipsubGossip } from '../src/gossip.ts';
import { startNode } from '../src/libp2p-node.ts';
import { defaultHostLimits } from '../src/limits.ts';
import { quietLogger } from '../src/quiet-logger.ts';

/** What decides whether a peer is heard; the type of the service hides it. */
interface WithScore {
  readonly score: { addPeer(peer: string): void; addIP(peer: string, ip: string): void; score(peer: string): number };
}

async function startPeer() {
  addWithResolvers();
  const { libp2p, gossip } = await startNode({ listen: '127.0.0.1:0', gossip: true }, defaultHostLimits);
  assert.ok(gossip instanceof GossipsubGossip);
  const received = new Set<number | undefined>();
  gossip.subscribe('topic', ([byte]) => received.add(byte));
  return { libp2p, gossip, received };
}

type Peer = Awaited<ReturnType<typeof startPeer>>;

function allow(peer: Peer, ...others: Peer[]): void {
  peer.gossip.setPeers(others.map(({ libp2p }) => libp2p.peerId.toString()));
}

/** Publishes until all have received it. */
async function exchange(byte: number, peers: readonly Peer[]): Promise<void> {
  for (let attempt = 0; !peers.every(({ received }) => received.has(byte)); attempt += 1) {
    assert.ok(attempt < 800, `message ${byte} did not arrive`);
    for (const { gossip } of peers) gossip.publish('topic', Uint8Array.of(byte));
    await sleep(25);
  }
}

describe('gossip', () => {
  it('is exchanged only with the given peers, as they change', async () => {
    const [node, member, outsider] = await Promise.all([startPeer(), startPeer(), startPeer()]);
    allow(node, member);
    allow(member, node);
    allow(outsider, node);
    const expectExcluded = async (byte: number) => {
      outsider.gossip.publish('topic', Uint8Array.of(byte + 100));
      await exchange(byte, [node, member]);
      assert.deepEqual(node.gossip.service.getPeers().map(String), [`${member.libp2p.peerId}`]);
      assert.deepEqual([outsider.received.has(byte), node.received.has(byte + 100)], [false, false]);
    };
    try {
      await member.libp2p.dial(node.libp2p.getMultiaddrs());
      const connection = await outsider.libp2p.dial(node.libp2p.getMultiaddrs());
      await assert.rejects(async () => {
        const stream = await connection.newStream('/meshsub/1.1.0');
        stream.send(Uint8Array.of(0));
        for await (const _ of stream);
      }, /reset/i);
      await expectExcluded(1);
      allow(node, member, outsider);
      await exchange(2, [node, outsider]);
      allow(node, member);
      await expectExcluded(3);
    } finally {
      await Promise.all([node, member, outsider].map(({ libp2p }) => libp2p.stop()));
    }
  });

  it('resumes when its connection breaks while another one to the same peer stays open', async () => {
    const peers = [await startPeer(), await startPeer()] as const;
    allow(peers[0], peers[1]);
    allow(peers[1], peers[0]);
    const connect = () => peers[0].libp2p.dial(peers[1].libp2p.getMultiaddrs(), { force: true });
    try {
      const first = await connect();
      await exchange(1, peers);
      const identified = peers.map(
        ({ libp2p }) => new Promise((resolve) => libp2p.addEventListener('peer:identify', resolve)),
      );
      await Promise.all([connect(), ...identified]);
      await exchange(2, peers);
      first.abort(new Error('partition'));
      await exchange(3, peers);
    } finally {
      await Promise.all(peers.map(({ libp2p }) => libp2p.stop()));
    }
  });

  it('40 nodes behind one address are heard like others: their score stays 0', () => {
    const { score } = new GossipsubGossip({ logger: quietLogger } as unknown as GossipComponents)
      .service as unknown as WithScore;
    const peers = Array.from({ length: 40 }, (_, number) => `peer-${number}`);
    for (const peer of peers) {
      score.addPeer(peer);
      score.addIP(peer, '10.0.0.1');
    }
    assert.deepEqual([...new Set(peers.map((peer) => score.score(peer)))], [0]);
  });
});
