// Tier: short
import assert from 'node:assert/strict';
import { type Answers, type ListFilter, type Request, RequestError } from '@holdfast/protocol';
import { Selection } from '../src/operations/selection.ts';

describe('a selection of a key prefix in all databases', () => {
  const ids = ['s:1', 's:2', 's:3', 'other', '\u00105:s:4', '\u00105:s:5', '\u001015:s:6'];
  const matching = ({ prefix = '' }: ListFilter) => ids.filter((id) => id.startsWith(prefix));
  const client = {
    async execute(request: Request): Promise<never> {
      assert.ok(request.type === 'list');
      const [all, from] = [matching(request.filter), Number(request.cursor)];
      const end = from + request.limit;
      return { items: all.slice(from, end).map((id) => ({ id })), cursor: end < all.length ? `${end}` : null } as never;
    },
    deleteByUser: () => assert.fail(),
    async deleteMatching(filter: ListFilter): Promise<number> {
      if (filter.prefix === '\u00105:s:') throw new RequestError({ code: 'NO_QUORUM', problem: 'no leader' });
      return matching(filter).length;
    },
  };
  const selection = new Selection(client, { prefix: 's:' }, 'all');

  it('lists each key once, whatever the size of a page', async () => {
    for (const [limit, withData] of [1, 2, 3, 4, 50].flatMap((size) =>
      [true, false].map((data) => [size, data] as const),
    )) {
      const listed: string[] = [];
      let cursor: string | null = null;
      do {
        const page: Answers['list'] = await selection.list({ limit, cursor, withData });
        assert.ok(page.items.length <= limit);
        listed.push(...page.items.map(({ id }) => id));
        ({ cursor } = page);
      } while (cursor !== null);
      assert.deepEqual(listed, ids.toSpliced(3, 1));
    }
  });

  it('does not report that nothing was written once a database is done', async () => {
    await assert.rejects(selection.delete(), { code: 'TIMEOUT', message: /NO_QUORUM.*so far: 3/ });
  });

  it('counts what the failed database had deleted, too', async () => {
    const deleteMatching = (filter: ListFilter, options?: { onProgress?: ((deleted: number) => void) | undefined }) =>
      client.deleteMatching(filter).catch((error: unknown) => {
        options?.onProgress?.(2);
        throw error;
      });
    const failing = new Selection({ ...client, deleteMatching }, { prefix: 's:' }, 'all');
    await assert.rejects(failing.delete(), { message: /so far: 5/ });
  });
});
