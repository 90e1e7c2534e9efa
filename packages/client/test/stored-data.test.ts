// Tier: short
import assert from 'node:assert/strict';
import { encodeValue, RequestError } from '@holdfast/protocol';
import { metadata } from '../../../test-kit/src/metadata.ts';
import { clientOf, closeAll, startNode } from './fake-node.ts';

describe('data that an application stores', () => {
  afterEach(closeAll);
  /** What no client makes, and other programs may have stored. */
  const noValue = Uint8Array.of(0xc1, 7);

  it('is returned as bytes if it cannot be decoded, and fails no list', async () => {
    const node = await startNode();
    const unreadable = { id: 's0', data: noValue, metadata };
    const items = [unreadable, { id: 's1', data: encodeValue({ n: 1 }), metadata }];
    node.decide = ({ request }) => ({ answer: request.type === 'list' ? { items, cursor: null } : unreadable });
    const client = clientOf([node]);
    assert.deepEqual(Buffer.from((await client.take<Uint8Array>('s0'))?.data ?? []), Buffer.from(noValue));
    const listed: unknown[] = [];
    for await (const { data } of client.loadAll()) listed.push(data instanceof Uint8Array ? [...data] : data);
    assert.deepEqual(listed, [[...noValue], { n: 1 }]);
  });

  it("is refused by every method, with the field's name, if it would not round-trip", async () => {
    const node = await startNode();
    const client = clientOf([node]);
    const bad = { prices: new Float64Array(100) };
    const isNamed = (error: unknown) =>
      error instanceof RequestError && error.code === 'VALIDATION' && /prices is a Float64Array/.test(error.message);
    await assert.rejects(client.store('a', bad), isNamed);
    await assert.rejects(client.patch('a', { set: bad }), isNamed);
    await assert.rejects(client.save('a', 1, { set: bad }), isNamed);
    await assert.rejects(client.txn({ thenDo: [{ type: 'store', id: 'a', data: bad }] }), isNamed);
    await assert.rejects(client.txn({ thenDo: [{ type: 'patch', id: 'a', set: bad }] }), isNamed);
    await assert.rejects(client.storeRaw('a', noValue), /not a msgpack value/);
    assert.equal(node.got.length, 0);
  });
});
