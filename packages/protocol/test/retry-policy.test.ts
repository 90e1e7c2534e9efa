// Tier: short
import assert from 'node:assert/strict';
import {
  backoffMs,
  createdInFuture,
  encodeCommandBody,
  type Failure,
  isPermanent,
  mayBeApplied,
  needsAnotherNode,
  nextStep,
  notExecuted,
  operationCodes,
  storeCommand,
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

  it('stops retrying a write in doubt only if its caller can send it in a supported form', () => {
    const stepOf = (code: string, limit: object) => {
      const userLimit = { sessions: 1, whenFull: 'reject', ...limit } as const;
      const body = encodeCommandBody(storeCommand('a', new Uint8Array(1), { user: 'ann', userLimit }));
      return nextStep(failureOf(code), { ...fresh, inDoubt: true, operationCode: operationCodes.store, body });
    };
    assert.equal(stepOf('NOT_SUPPORTED', { prefix: 'a' }), 'unknown');
    assert.deepEqual([stepOf('NOT_SUPPORTED', {}), stepOf('NO_SPACE', { prefix: 'a' })], ['retry', 'retry']);
  });

  it('doubles the backoff up to 200 ms', () => {
    assert.deepEqual([0, 1, 4, 5].map(backoffMs), [10, 20, 160, 200]);
  });
});
