import assert from 'node:assert/strict';
import type { RequestOf } from '@holdfast/protocol';
import { addToCollections, numbered, readCollections } from '../../../test-kit/src/sample-collections.ts';
import { Fixture, saying } from './fixture.ts';

const awkward = ['', Buffer.from([0xff, 0]), '\u0011x', '\ufeffé', `\ufeff${'é'.repeat(300)}`];

describe('import: collections', () => {
  const t = new Fixture();
  const assertCopied = async (prefix: string): Promise<void> =>
    assert.deepEqual(await readCollections(t.target, prefix), await readCollections(t.source, prefix));

  it('copies small and large ones of every type, and leaves them alone on a second run', async () => {
    await addToCollections(t.source, 'small:', [...awkward, '']);
    await addToCollections(t.source, 'large:', [...awkward, ...numbered('m'.repeat(900), 1_200)]);
    await t.source.multi().zadd('small:zset', 'inf', 'last', '-inf', 'first').expire('large:list', 600).exec();
    assert.equal((await t.run()).outcomes.created, 8);
    await assertCopied('small:');
    await assertCopied('large:');
    assert.deepEqual(await t.target.smismember('large:set', ...awkward), [1, 1, 1, 1, 1]);
    assert.ok(Math.abs((await t.target.ttl('large:list')) - (await t.source.ttl('large:list'))) < 5);
    assert.equal(await t.target.ttl('large:zset'), -1);
    assert.equal((await t.run()).outcomes.unchanged, 8);
  });

  it('follows changes of members and types without taking them for application writes', async () => {
    await addToCollections(t.source, '', ['a']);
    await t.source.multi().set('to-list', 1).rpush('to-string', 1).rpush('gone', 1).expire('list', 600).exec();
    const { change } = await t.follow(async () => {
      await addToCollections(t.source, '', ['b']);
      await t.source.multi().del('to-list', 'gone').rpush('to-list', 2).set('to-string', 2).exec();
    });
    assert.equal(change, undefined);
    await assertCopied('');
    assert.deepEqual(
      [await t.target.lindex('to-list', 0), await t.target.get('to-string'), await t.count()],
      ['2', '2', 6],
    );
    assert.equal((await t.run()).outcomes.unchanged, 6);
  });

  it('shows the old copy until the new one is complete, and lets an application write win', async () => {
    await t.source.rpush('list', 'old');
    await t.run();
    await t.source.rpush('list', ...numbered('', 2_500));
    const lengths: number[] = [];
    const interfering = t.intercept(async (request) => {
      if (request.type !== 'load-members') return request;
      lengths.push(await t.target.llen('list'));
      if (request.id === 'list') await t.target.rpush('list', 'mine');
      return request;
    });
    assert.equal((await t.run(interfering)).outcomes.kept, 1);
    assert.deepEqual(lengths, [1, 1, 1]);
    assert.equal(await t.client.count({ prefix: '\u0010import-staging:' }), 0);
    await assert.rejects(t.run(), saying(/already uses/));
    await t.run({ again: true });
    assert.deepEqual(await t.target.lrange('list', 0, -1), ['old', 'mine']);
  });

  it('starts over if the staged part is lost', async () => {
    await t.source.rpush('list', ...numbered('', 1_500));
    let losses = 0;
    await t.run(
      t.intercept(async (request) => {
        if (request.type === 'load-members' && request.base !== null && losses++ === 0)
          await t.client.delete(request.base.id);
        return request;
      }),
    );
    await assertCopied('');
  });

  it('stores hashes and sets beyond one page as trees, so that a lookup does not decode all members', async () => {
    await addToCollections(t.source, '', numbered('m', 500));
    await t.run();
    await assertCopied('');
    // Only a tree is scanned in pages.
    assert.notEqual((await t.target.hscan('hash', 0))[0], '0');
    assert.notEqual((await t.target.sscan('set', 0))[0], '0');
    assert.equal((await t.run()).outcomes.unchanged, 4);
  });

  it('has its malformed steps refused with nothing written', async () => {
    const member = { name: Uint8Array.of(0xa1, 0x61), value: new Uint8Array(0), score: 0 };
    const step: RequestOf<'load-members'> = {
      type: 'load-members',
      id: 'a',
      ifRevision: null,
      kind: 'set',
      base: null,
      ttlMs: null,
      tags: [],
      members: [member],
    };
    const base = { id: 'a', revision: (await t.client.execute<'load-members'>(step)).revision };
    for (const fault of [
      { kind: 'zset' },
      { kind: 'hash', base: null },
      { members: [] },
      { members: [{ ...member, name: Uint8Array.of(0xd9, 1, 0x61) }] },
      { members: [{ ...member, value: member.name }] },
    ] as const) {
      await assert.rejects(t.client.execute({ ...step, id: 'b', base, ...fault }), { code: 'VALIDATION' });
    }
    assert.deepEqual(await t.target.keys('*'), ['a']);
  });
});
