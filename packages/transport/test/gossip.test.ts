import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { addWithResolvers } from '../src/compat.ts';
import { GossipsubGossip, gossipService } from '../src/gossip.ts';
import { startNode } from '../src/libp2p-node.ts';
import { defaultHostLimits } from '../src/limits.ts';
import { quietLogger } from '../src/quiet-logger.ts';

type Components = Parameters<typeof gossipService>[0];
/** What decides whether a peer is heard; the type of the service hides it. */
interface WithScore {
  readonly score: { addPeer(peer: string): void; addIP(peer: string, ip: string): void; score(peer: string): number };
}

async function startPeer() {
  addWithResolvers();
  const { libp2p, gossipsub } = await startNode('127.0.0.1:0', undefined, true, defaultHostLimits);
  assert.ok(gossipsub);
  const gossip = new GossipsubGossip(gossipsub, libp2p, 50);
  const received = new Set<number | undefined>();
  gossip.subscribe('topic', ([byte]) => received.add(byte));
  return { libp2p, gossip, received };
}

describe('gossip', () => {
  it('resumes when its connection breaks while another one to the same peer stays open', async () => {
    const peers = [await startPeer(), await startPeer()] as const;
    const exchange = async (byte: number) => {
      for (let attempt = 0; !peers.every(({ received }) => received.has(byte)); attempt += 1) {
        assert.ok(attempt < 400, `message ${byte} did not arrive`);
        for (const { gossip } of peers) gossip.publish('topic', Uint8Array.of(byte));
        await sleep(25);
      }
    };
    const connect = () => peers[0].libp2p.dial(peers[1].libp2p.getMultiaddrs(), { force: true });
    try {
      const first = await connect();
      await exchange(1);
      const identified = peers.map(
        ({ libp2p }) => new Promise((resolve) => libp2p.addEventListener('peer:identify', resolve)),
      );
      await Promise.all([connect(), ...identified]);
      await exchange(2);
      first.abort(new Error('partition'));
      await exchange(3);
    } finally {
      await Promise.all(peers.map(({ libp2p }) => libp2p.stop()));
    }
  });

  it('40 nodes behind one address are heard like others: their score stays 0', () => {
    const { score } = gossipService({ logger: quietLogger } as unknown as Components) as unknown as WithScore;
    const peers = Array.from({ length: 40 }, (_, number) => `peer-${number}`);
    for (const peer of peers) {
      score.addPeer(peer);
      score.addIP(peer, '10.0.0.1');
    }
    assert.deepEqual([...new Set(peers.map((peer) => score.score(peer)))], [0]);
  });
});
