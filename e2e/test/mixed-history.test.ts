import assert from 'node:assert/strict';
import { Random } from '../../test-kit/src/random.ts';
import { lies } from '../src/mixed-history/lies.ts';
import { MixedHistory } from '../src/mixed-history/mixed-history.ts';

describe('clients of Redis, of Holdfast and of HTTP together', () => {
  let mixed: MixedHistory;
  before(async () => {
    mixed = await MixedHistory.start(new Random(1).next);
  });
  after(() => mixed?.[Symbol.asyncDispose]());

  it('see one copy of the sessions at all nodes, while a leader is frozen and another killed', async () => {
    const { operations, result } = await mixed.underFaults();
    assert.equal(result.verdict, 'linearizable', JSON.stringify(result, null, 2));
    assert.ok(operations.length > 200, `${operations.length} operations`);
  });

  for (const [name, lie] of Object.entries(lies)) {
    it(`would not pass with a ${name}`, async () => {
      const { result } = await mixed.withLies(lie);
      assert.equal(result.verdict, 'violation');
    });
  }
});
