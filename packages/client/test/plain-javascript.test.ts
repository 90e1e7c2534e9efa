// Tier: short
/** What callers without TypeScript may get wrong ends in VALIDATION, at once, and says what is wrong. */
import assert from 'node:assert/strict';
import { RequestError } from '@holdfast/protocol';
import { Client } from '../src/index.ts';

describe('arguments of the wrong type', () => {
  // Nobody is there: nothing is ever asked.
  const client = new Client({ nodes: ['127.0.0.1:1'], timeoutMs: 1_000 });
  /** Without its types. */
  const methods = client as unknown as Readonly<Record<string, (...args: readonly unknown[]) => Promise<unknown>>>;
  after(() => client.close());

  const cases: readonly (readonly [string, unknown[], RegExp])[] = [
    ['get', [], /the session id is undefined/],
    ['get', [5], /the session id is a number/],
    ['take', [], /the session id is undefined/],
    ['touch', [{}], /the session id is an object/],
    ['store', ['a', 1, { user: 5 }], /the user is a number/],
    ['store', ['a', 1, { tags: 'abc' }], /the list of tags is a string/],
    ['store', ['a', 1, { tags: [5] }], /a tag is a number/],
    ['store', ['a', 1, { user: 'u', userLimit: 5 }], /the per-user limit is a number/],
    ['storeRaw', ['a'], /the session data is undefined/],
    ['storeRaw', ['a', 'text'], /the session data is a string/],
    ['delete', [], /the list of ids is undefined/],
    ['delete', [5], /the list of ids is a number/],
    ['delete', [[5]], /the session id is a number/],
    ['deleteByUser', [5], /the user is a number/],
    ['deleteMatching', [null], /the filter is null/],
    ['deleteMatching', [], /the filter is undefined/],
    ['deleteMatching', [{ user: undefined }], /the condition user is undefined/],
    ['deleteMatching', [{ prefix: 'sess:', tag: undefined }], /the condition tag is undefined/],
    ['deleteMatching', [{ prefix: 'a:', user: undefined }], /the condition user is undefined/],
    ['deleteMatching', [{ user: null }], /the user is null/],
    ['deleteMatching', [{ prefix: '' }], /the prefix is empty/],
    ['deleteMatching', [Promise.resolve({ user: 'ann' })], /not a plain object/],
    ['deleteMatching', [new URLSearchParams('user=ann')], /not a plain object/],
    ['deleteMatching', [{ createdAfter: 1_790_000_000 }], /looks like seconds/],
    ['deleteMatching', [{ createdAfter: 20_270_105 }], /which is 1970-/],
    ['deleteMatching', [{ createdBefore: 20_270_103_052_901 }], /which is 2612-/],
    ['deleteMatching', [{ createdBefore: 1_790_000_000_123_456 }], /counts as milliseconds/],
    ['deleteByUser', [], /the user is undefined/],
    ['txn', [{ guard: [], thenDo: [{ type: 'delete', ids: ['a'] }] }], /the transaction has an unknown field "guard"/],
    ['list', [{ user: 5 }], /the user is a number/],
    ['count', [null], /the filter is null/],
    ['increment', ['a'], /the field is undefined/],
    ['regenerate', ['a'], /the session id is undefined/],
    ['patch', ['a'], /what changes is undefined/],
    ['patch', ['a', { set: null }], /set is null/],
    ['patch', ['a', { unset: 'abc' }], /unset is a string/],
    ['save', ['a', 1], /what changes is undefined/],
    ['txn', [], /the transaction is undefined/],
    ['txn', [{ guards: {} }], /guards is an object/],
    ['txn', [{ guards: [{ type: 'nope', id: 'a' }] }], /the type of a guard is "nope"/],
    ['txn', [{ thenDo: [null] }], /an operation of the transaction is null/],
    ['txn', [{ thenDo: [{ type: 'take', id: 'a' }] }], /the type of an operation of the transaction is "take"/],
    ['txn', [{ thenDo: [{ type: 'delete', id: 'a' }] }], /the list of ids is undefined/],
    ['get', ['a', { signal: new AbortController() }], /the signal is not an AbortSignal/],
    ['store', ['a', 1, { signal: null }], /the signal is not an AbortSignal/],
    ['store', ['a', 1, { requestId: 5 }], /"5" is not a request id/],
    ['execute', [{ type: 'nope' }], /unknown request type "nope"/],
  ];
  for (const [method, args, problem] of cases) {
    it(`${method}(${args.map((arg) => JSON.stringify(arg)).join(', ')})`, async () => {
      await assert.rejects(methods[method]?.apply(client, args) ?? assert.fail(method), (error) => {
        assert.ok(error instanceof RequestError, String(error));
        assert.ok(error.failure.code === 'VALIDATION', error.message);
        assert.match(error.failure.problem, problem);
        return true;
      });
    });
  }

  it('watch({ signal: controller })', () => {
    const signal = new AbortController() as unknown as AbortSignal;
    assert.throws(() => client.watch({ signal }), /the signal is not an AbortSignal/);
  });
});
