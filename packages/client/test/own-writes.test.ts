// Tier: short
import assert from 'node:assert/strict';
import { useSteppedTime } from '../../../test-kit/src/manual-time.ts';
import { clientOf, closeAll, startNode } from './fake-node.ts';

describe('reads after unawaited writes', () => {
  const time = useSteppedTime();
  afterEach(closeAll);

  it('a read behind writes of its session that nobody awaited is sent when they are answered, and others at once', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    await client.count();
    node.got.length = 0;
    const { decide } = node;
    node.decide = (got) => (['get', 'meta'].includes(got.request.type) ? decide(got) : 'silence');
    const writes = [
      client.store('stored', 1),
      client.delete(['deleted', 'b']),
      client.regenerate('old', 'new'),
      client.txn({ thenDo: [{ type: 'touch', id: 'in-txn' }] }),
    ];
    const behind = ['stored', 'deleted', 'old', 'new', 'in-txn'].map((id) => client.get(id));
    const settled = Promise.allSettled([...writes, ...behind]);
    await Promise.all([client.get('other'), client.get('stored', { stale: true })]);
    await time.pass(20);
    const reads = () => node.got.flatMap(({ request }) => (request.type === 'get' ? [request.id] : []));
    assert.deepEqual(reads(), ['other', 'stored']);
    for (const got of [...node.got]) {
      if (got.request.type === 'txn') node.answer(got, { answer: { succeeded: true, results: [] } });
      else if (got.request.type !== 'get') node.answer(got);
    }
    assert.ok((await settled).every(({ status }) => status === 'fulfilled'));
    assert.deepEqual(reads().slice(2).sort(), ['deleted', 'in-txn', 'new', 'old', 'stored']);
  });

  it('a read behind a write without a response proceeds when the write is abandoned', async () => {
    const node = await startNode();
    const client = clientOf([node]);
    await client.count();
    const { decide } = node;
    node.decide = (got) => (got.request.type === 'store' ? 'silence' : decide(got));
    const write = assert.rejects(client.store('a', 1, { timeoutMs: 100 }), { code: 'OUTCOME_UNKNOWN' });
    assert.equal((await client.get('a'))?.data, 'a');
    await write;
  });
});
