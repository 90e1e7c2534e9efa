// Tier: short
import assert from 'node:assert/strict';
import {
  backoffMs,
  createdInFuture,
  type Failure,
  isPermanent,
  mayBeApplied,
  needsAnotherNode,
  nextStep,
  notExecuted,
} from '../src/index.ts';

const failureOf = (code: string) => ({ code, problem: '' }) as Failure;

describe('the retry policy', () => {
  /** The steps for a query, a new write, a write in doubt and a caller's own retry, then the failure's properties. */
  const rules: readonly [Failure, string][] = [
    [failureOf('CONFLICT'), 'report report report report isPermanent'],
    [failureOf('RESULT_DROPPED'), 'report report report report isPermanent mayBeApplied'],
    [failureOf('FORBIDDEN'), 'report report unknown report isPermanent'],
    [failureOf('NO_QUORUM'), 'retry retry retry retry needsAnotherNode'],
    [failureOf('OVERLOADED'), 'retry retry retry retry'],
    [notExecuted('shed'), 'report report retry retry'],
    [failureOf('NOT_SUPPORTED'), 'report report retry retry'],
    [failureOf('CLIENT_EXPIRED'), 'report renew unknown report isPermanent'],
    [createdInFuture(1), 'report renew unknown unknown'],
    [failureOf('TIMEOUT'), 'retry retry retry retry mayBeApplied'],
    [failureOf('INTERNAL'), 'report report unknown unknown mayBeApplied'],
  ];
  const fresh = { inDoubt: false, isRepeat: false };
  for (const [failure, expected] of rules) {
    it(`for ${failure.code} is: ${expected}`, () => {
      const steps = [undefined, fresh, { ...fresh, inDoubt: true }, { ...fresh, isRepeat: true }].map((write) =>
        nextStep(failure, write),
      );
      const properties = [isPermanent, mayBeApplied, needsAnotherNode].filter((holds) => holds(failure));
      assert.equal([...steps, ...properties.map(({ name }) => name)].join(' '), expected);
    });
  }

  it('doubles the backoff up to 200 ms', () => {
    assert.deepEqual([0, 1, 4, 5].map(backoffMs), [10, 20, 160, 200]);
  });
});
