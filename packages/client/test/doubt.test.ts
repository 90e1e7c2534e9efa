// Tier: short
/** What a client may say of a write that was sent more than once. */
import assert from 'node:assert/strict';
import type { Failure } from '@holdfast/protocol';
import { createHost } from '@holdfast/transport';
import { SteppedTime } from '../../../test-kit/src/manual-time.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { clientOf, closeAll, FakeNode, startNode } from './fake-node.ts';

const problem = 'refused';
const hint = '';

describe('retries on another node', () => {
  afterEach(closeAll);

  /** A write whose node died under it, and what the next one says. */
  async function afterCrash(second: Failure | { readonly answer: object }, timeoutMs: number): Promise<unknown> {
    const [one, two] = [await startNode(), await startNode()];
    one.decide = ({ request }) => (request.type === 'count' ? { answer: { count: 0 } } : 'silence');
    two.decide = () => second;
    // The client learns of the second node from the first, so a slow handshake cannot make it start there.
    one.members = [{ name: 'n2', address: two.address, peerId: two.host.peerId }];
    const client = clientOf([one]);
    await client.count({}, { timeoutMs: 20_000 });
    const write = client.store('a', 1, { timeoutMs });
    await one.received(2);
    one.breakAll();
    await one.host.close();
    return write.then(
      () => 'stored',
      (error) => error.code,
    );
  }

  it('leave a write in doubt if its leader was killed and the next node refuses it', async () => {
    const refusals: readonly Failure[] = [
      { code: 'NO_SPACE', problem },
      { code: 'NOT_SUPPORTED', problem },
      { code: 'UPGRADE_REQUIRED', problem },
      { code: 'NOT_AUTHORISED', problem, hint },
      { code: 'CORRUPT', problem, hint },
      { code: 'NO_QUORUM', problem },
      { code: 'OVERLOADED', problem },
    ];
    const told = await Promise.all(refusals.map((refusal) => afterCrash(refusal, 500)));
    assert.deepEqual([...new Set(told)], ['OUTCOME_UNKNOWN']);
  });

  it('a write whose leader was killed ends with the result that the cluster decided', async () => {
    assert.equal(await afterCrash({ answer: metadata }, 5_000), 'stored');
    assert.equal(await afterCrash({ code: 'CONFLICT', id: 'a', currentRevision: 3 }, 5_000), 'CONFLICT');
  });

  it('writes continue after the first node reported a time ahead of the cluster', async () => {
    const node = await startNode();
    const clusterMs = node.logTimeMs;
    node.logTimeMs += 3_600_000;
    node.decide = ({ request, hello }) => {
      const aheadMs = (hello.createdMs ?? node.logTimeMs) - clusterMs;
      if (request.type !== 'store' || aheadMs <= 60_000) return { answer: metadata };
      // In the words of the cluster.
      const late = `the client id was made ${aheadMs} ms after the cluster's time`;
      return { code: 'VALIDATION', problem: late, hint: 'take the birth of a client id from the welcome of a node' };
    };
    const client = clientOf([node]);
    await Promise.all(['a', 'b', 'c'].map((id) => client.store(id, 1)));
    assert.equal(node.got.at(-1)?.hello.createdMs, clusterMs);
    assert.equal(node.hellos.length, 1);
  });

  it('a request is retried until its node serves clients', async () => {
    using time = new SteppedTime();
    const host = await createHost({ listen: '127.0.0.1:0' });
    const response = clientOf([host.address ?? '']).get('a');
    await time.pass(200);
    new FakeNode(host);
    assert.equal((await response)?.data, 'a');
    await host.close();
  });
});
