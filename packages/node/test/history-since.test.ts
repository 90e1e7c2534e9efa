// Tier: short
import assert from 'node:assert/strict';
import type { LocalScan } from '@holdfast/sessions';
import { mergeScans } from '../src/requests/history-since.ts';

function scanOf(revisions: readonly number[], stoppedAt: number | null): Pick<LocalScan, 'items' | 'stoppedAt'> {
  const items = revisions.map((revision) => ({ revision, order: 0, endedAt: revision }) as LocalScan['items'][number]);
  return { items, stoppedAt: stoppedAt === null ? null : { revision: stoppedAt, order: 0 } };
}

describe("merging the members' scans of their histories", () => {
  const merge = (limit: number, ...scans: ReturnType<typeof scanOf>[]) => {
    const { items, cursor } = mergeScans(scans, limit);
    return [items.map(({ endedAt }) => endedAt), cursor];
  };

  it('ends a page where the first scan has stopped, because that member may hold earlier endings', () => {
    assert.deepEqual(merge(9, scanOf([9, 7, 2], null), scanOf([7, 5], 5), scanOf([3], 1)), [[9, 7, 5], '5.0']);
    assert.deepEqual(merge(9, scanOf([2], null), scanOf([], 5)), [[], '5.0']);
  });

  it('continues after the last item of a full page, and has no cursor once every scan has finished', () => {
    assert.deepEqual(merge(2, scanOf([9, 7], null), scanOf([8], 3)), [[9, 8], '8.0']);
    assert.deepEqual(merge(3, scanOf([9, 7], null), scanOf([8], null)), [[9, 8, 7], null]);
  });
});
