// Tier: short
import assert from 'node:assert/strict';
import { GENERATION_SIZE, RecentChanges } from '../src/events/recent-changes.ts';

describe('the causes of recent changes', () => {
  const afterMany = (cause: 'flush' | 'dropped'): string | undefined => {
    const recent = new RecentChanges(0);
    recent.noteCauses(1, [{ id: 'old', cause: 'rename_from' }]);
    for (let at = 0; at < 2 * GENERATION_SIZE; at += 1) recent.noteCauses(2, [{ id: `key:${at}`, cause }]);
    return recent.causeOf('old', 1);
  };

  it('are forgotten after two generations of others', () => {
    assert.equal(afterMany('flush'), undefined);
  });

  it('are not displaced by writes that a policy drops, which have no events', () => {
    assert.equal(afterMany('dropped'), 'rename_from');
  });
});
