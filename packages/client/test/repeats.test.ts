// Tier: short
/** Writes that are asked again under the id of an earlier attempt. */
import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import type { Client } from '../src/index.ts';
import { clientOf, closeAll, type FakeNode, startNode } from './fake-node.ts';

const earlier = '0a'.repeat(16);

describe('a repeated write', () => {
  useSteppedTime();
  let node: FakeNode;
  let client: Client;
  beforeEach(async () => {
    node = await startNode();
    client = clientOf([node]);
    await client.store('first', 1);
  });
  afterEach(closeAll);

  /** The id of a write that got no response. */
  async function unanswered(id: string): Promise<string> {
    const { decide } = node;
    node.decide = () => 'silence';
    const error = await client.store(id, 1, { timeoutMs: 60 }).then(() => assert.fail('it succeeded'), whatFailed);
    node.decide = decide;
    return error.code === 'OUTCOME_UNKNOWN' ? error.requestId : assert.fail(error.code);
  }
  const whatFailed = (error: unknown) => (error instanceof RequestError ? error.failure : assert.fail(String(error)));
  const lastWire = () => {
    const { sequence, lowestUnanswered } = node.got.at(-1)?.wire ?? assert.fail('it got nothing');
    return [sequence, lowestUnanswered];
  };

  it('of the same client uses the open connection, and releases no other cached response', async () => {
    const [b, c] = [await unanswered('b'), await unanswered('c')];
    await client.store('c', 1, { requestId: c });
    assert.deepEqual(lastWire(), [3, 2]);
    await Promise.all([client.store('b', 1, { requestId: b }), client.store('b', 1, { requestId: b })]);
    assert.deepEqual(node.sequences.slice(-2), [2, 2]);
    await client.store('d', 1);
    assert.deepEqual(lastWire(), [4, 4]);
    assert.equal(node.hellos.length, 1);
  });

  it('stays unknown after another timeout, or a refusal that says nothing about earlier attempts', async () => {
    const id = await unanswered('b');
    node.decide = () => 'silence';
    const failure = await client.store('b', 1, { requestId: id, timeoutMs: 60 }).then(() => undefined, whatFailed);
    assert.deepEqual(failure, { code: 'OUTCOME_UNKNOWN', requestId: id });
    node.decide = () => ({ code: 'NO_SPACE', problem: 'the disks are full' });
    const refusal = await client.store('b', 1, { requestId: id, timeoutMs: 60 }).then(() => undefined, whatFailed);
    assert.deepEqual(refusal, { code: 'OUTCOME_UNKNOWN', requestId: id });
    node.decide = () => ({ answer: metadata });
    await client.store('c', 1);
    assert.deepEqual(lastWire(), [3, 2], 'the cluster keeps the answer');
  });

  it('never becomes a new write when the cluster has forgotten the client', async () => {
    const id = await unanswered('b');
    node.decide = () => ({ code: 'CLIENT_EXPIRED' });
    const failure = await client.store('b', 1, { requestId: id }).then(() => undefined, whatFailed);
    assert.deepEqual(failure, { code: 'CLIENT_EXPIRED' });
  });

  it('is fenced only if the missing session is not the one that it names', async () => {
    const id = `x#holdfast-fence=${'0'.repeat(32)}`;
    node.decide = () => ({ code: 'NOT_FOUND', id });
    assert.equal(await client.take(id), undefined);
    const failure = await client.take('x', { requestId: `${earlier}:5:1` }).then(() => undefined, whatFailed);
    assert.deepEqual(failure, { code: 'CLIENT_EXPIRED', reason: 'fenced' });
  });

  it('of an earlier client has one connection with all others of that client', async () => {
    await client.store('a', 1, { requestId: `${earlier}:5:2000` });
    assert.deepEqual(lastWire(), [2_000, 977]);
    await client.store('b', 1, { requestId: `${earlier}:5:7` });
    assert.deepEqual(lastWire(), [7, 1]);
    assert.deepEqual(
      node.hellos.slice(1).map(({ clientId, createdMs }) => [Buffer.from(clientId).toString('hex'), createdMs]),
      [[earlier, 5]],
    );
    await client.store('c', 1, { requestId: `${'0b'.repeat(16)}:5:1` });
    await client.store('d', 1);
    assert.equal(node.hellos.length, 3);
    assert.equal(node.got.at(-1)?.wire.sequence, 2);
    assert.equal(node.channels.size, 2, 'the connection of the first earlier client is closed');
  });

  it('of an earlier client goes to the nodes and the cluster that this client knows by now', async () => {
    const other = await startNode();
    node.members = [{ name: 'n2', address: other.address, peerId: other.host.peerId }];
    const knowing = clientOf([node]);
    await knowing.store('first', 1);
    await node.host.close();
    await knowing.store('a', 1, { requestId: `${earlier}:5:1` });
    assert.equal(other.got.length, 1);
    other.clusterId = 'cluster-2';
    const settings = { requestId: `${'0b'.repeat(16)}:5:1`, timeoutMs: 1_000 };
    await assert.rejects(knowing.store('b', 1, settings), ({ code, cause }) => {
      assert.deepEqual([code, cause.code], ['OUTCOME_UNKNOWN', 'WRONG_CLUSTER']);
      return true;
    });
  });
});
