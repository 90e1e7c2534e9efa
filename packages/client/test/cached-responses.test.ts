// Tier: short
/** The cluster keeps answers from the lowest unanswered write up, within bounds: a client stays within them, and never stops. */
import assert from 'node:assert/strict';
import { encodeValue, limits, RequestError, type Transaction } from '@holdfast/protocol';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { metadata } from '../../../test-kit/src/metadata.ts';
import type { Client } from '../src/index.ts';
import { clientOf, closeAll, type FakeNode, startNode } from './fake-node.ts';

function transactionOf(id: string, operations: number = limits.txnOperationsMax): Transaction {
  return { thenDo: Array.from({ length: operations }, (_, i) => ({ type: 'touch' as const, id: `${id}-${i}` })) };
}
const txnResponse = { succeeded: true, results: [] };

describe('cached responses', () => {
  const time = useSteppedTime();
  let node: FakeNode;
  let client: Client;
  beforeEach(async () => {
    node = await startNode();
    client = clientOf([node]);
    await client.store('first', 1);
  });
  afterEach(closeAll);

  const lastLowest = () => node.got.at(-1)?.wire.lowestUnanswered;
  /** Sequence 2, whose outcome is unknown. */
  async function giveUp(write: Promise<unknown>): Promise<void> {
    await assert.rejects(write, (error) => error instanceof RequestError && error.failure.code === 'OUTCOME_UNKNOWN');
  }
  async function giveUpStore(): Promise<void> {
    node.decide = () => 'silence';
    await giveUp(client.store('unknown', 1, { timeoutMs: 60 }));
  }

  it('never exceed the limit: further transactions wait for space, and stores overtake them', async () => {
    node.decide = ({ request }) => (request.type === 'txn' ? 'silence' : { answer: metadata });
    const all = Promise.all(Array.from({ length: 8 }, (_, i) => client.txn(transactionOf(`t${i}`))));
    const small = client.txn(transactionOf('small', 1));
    await node.received(4);
    await client.store('beside', 1);
    await time.pass(50);
    const sent = () => node.got.filter(({ request }) => request.type === 'txn');
    assert.equal(sent().length, 3, 'of 256 KiB each; the small one does not overtake those that wait');
    node.decide = () => ({ answer: txnResponse });
    for (const got of sent()) node.answer(got, { answer: txnResponse });
    assert.equal((await all).length, 8);
    assert.deepEqual(await small, txnResponse);
  });

  it('of abandoned writes are released when later transactions need the space', async () => {
    await giveUpStore();
    node.decide = () => ({ answer: txnResponse });
    const lowest: (number | undefined)[] = [];
    for (let i = 0; i < 5; i += 1) {
      await client.txn(transactionOf(`t${i}`));
      lowest.push(lastLowest());
    }
    assert.deepEqual(lowest, [2, 2, 2, 6, 7]);
  });

  it('of abandoned writes are released when later takes have filled the cache', async () => {
    await giveUpStore();
    const taken = { id: 's', data: encodeValue('x'.repeat(600_000)), metadata };
    node.decide = ({ request }) => ({ answer: request.type === 'take' ? taken : metadata });
    const lowest: (number | undefined)[] = [];
    for (const id of ['a', 'b', 'c']) {
      await client.take(id);
      lowest.push(lastLowest());
    }
    await client.store('d', 1);
    assert.deepEqual([...lowest, lastLowest()], [2, 2, 5, 6]);
  });

  it('of abandoned takes are released when the cluster reports a full cache', async () => {
    node.decide = () => 'silence';
    await giveUp(client.take('unknown', { timeoutMs: 60 }));
    // The node is full while it must cache the response to the take.
    node.decide = ({ wire }) =>
      wire.lowestUnanswered <= 2 ? { code: 'OVERLOADED', problem: 'full' } : { answer: metadata };
    assert.deepEqual(await client.store('b', 1), metadata);
    assert.equal(lastLowest(), 3);
  });

  it('stay when the cluster is overloaded for other reasons', async () => {
    await giveUpStore();
    let refusals = 3;
    node.decide = () => (refusals-- > 0 ? { code: 'OVERLOADED', problem: 'busy' } : { answer: metadata });
    assert.deepEqual(await client.store('b', 1), metadata);
    assert.equal(lastLowest(), 2);
  });
});
