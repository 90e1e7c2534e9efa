// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { until } from '../../../test-kit/src/hosts.ts';
import { SteppedTime } from '../../../test-kit/src/manual-time.ts';
import type { Client } from '../src/index.ts';
import { clientOf, closeAll, type FakeNode, startNode } from './fake-node.ts';

describe('a pending write on a node that the client leaves, and that answers every probe,', () => {
  let old: FakeNode;
  let next: FakeNode;
  beforeEach(async () => {
    [old, next] = [await startNode(), await startNode()];
    for (const node of [old, next]) node.leader = old.address;
  });
  afterEach(closeAll);

  /** Sends a write that the old node never answers, and expects it at the next one under the same request ID. */
  async function assertFollows(nodes: readonly FakeNode[], leave: (client: Client) => unknown): Promise<void> {
    const client = clientOf(nodes, { timeoutMs: 20_000 });
    // A slow first reply must not make the client leave before the write is sent.
    await withThresholds({ 'client.lagMs': 60_000, 'client.probeAfterMs': 60_000 }, async () => {
      while (old.got.length === 0) await client.store('a', 1);
    });
    const [{ decide }, before] = [old, old.got.length];
    old.decide = (got) => ('id' in got.request && got.request.id === 'stuck' ? 'silence' : decide(got));
    const write = client.store('stuck', 1);
    await old.received(before + 1);
    await leave(client);
    await write;
    assert.ok(next.sequences.includes(old.got[before]?.wire.sequence ?? 0));
  }

  it('follows from a drained node once it is overdue', () =>
    assertFollows([old, next], () => {
      next.leader = next.address;
      old.advise('draining');
    }));

  it('follows from a node that refuses other requests, but only once there is a leader', async () => {
    using time = new SteppedTime();
    await withThresholds({ 'client.lagMs': 20, 'client.probeAfterMs': 60_000 }, () =>
      assertFollows([old, next], async (client) => {
        next.leader = null;
        old.decide = () => ({ code: 'NO_QUORUM', problem: 'no leader' });
        await client.get('b');
        await time.pass(200);
        assert.deepEqual(next.sequences, []);
        next.sendLeader(next.address);
      }),
    );
  });

  it('follows from the connection to a leader that has stepped down', () =>
    assertFollows([next], () => old.sendLeader(null)));

  it('follows at once from the connection to a leader that has handed over because it is slow', () =>
    withThresholds({ 'client.lagMs': 60_000 }, async () => {
      await assertFollows([next], () => {
        old.advise('slow');
        old.sendLeader(null);
      });
      await until(() => old.channels.size === 0);
    }));

  it('follows from the connection to a leader that lags', () =>
    withThresholds({ 'client.lagMs': 20, 'client.probeAfterMs': 60_000 }, () =>
      assertFollows([next], async (client) => {
        old.delayMs = 120;
        for (const before = next.got.length; next.got.length === before;) await client.store('a', 1);
      }),
    ));
});
