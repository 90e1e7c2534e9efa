// Tier: short
import assert from 'node:assert/strict';
import { isRequestError } from '@holdfast/protocol';
import { KeyStore, type KeyStoreOptions, ttlMsOf } from '../src/index.ts';

/** What callers without TypeScript may give. */
const open = (options: unknown) => new KeyStore(options as KeyStoreOptions, 'test:');
const refused = (named: RegExp) => (error: unknown) =>
  isRequestError(error) && error.code === 'VALIDATION' && named.test(error.message);

describe('key store options', () => {
  for (const [options, named] of [
    [undefined, /the options must be an object, not undefined/],
    [{}, /either the client or the nodes option is required/],
    [{ client: 5 }, /the client must be a Holdfast Client, not 5/],
    [{ client: null }, /the client must be a Holdfast Client, not null/],
    [{ client: { nodes: [] } }, /the client must be a Holdfast Client, not an object/],
    [{ nodes: [] }, /no node/],
    [{ nodes: ['127.0.0.1:1'], client: {} }, /mutually exclusive/],
    [{ nodes: '127.0.0.1:1', prefix: 5 }, /the prefix must be a string, not 5/],
    [{ nodes: '127.0.0.1:1', timeoutMs: Number.NaN }, /timeoutMs is NaN/],
    [{ nodes: '127.0.0.1:1', timeoutMs: '3s' }, /timeoutMs is "3s"/],
  ] as const) {
    it(`refuses ${JSON.stringify(options)} when the store is created, with ${named.source}`, () => {
      assert.throws(() => open(options), refused(named));
    });
  }

  it('accepts nodes as a comma-separated string', async () => {
    await open({ nodes: '127.0.0.1:7400' }).close();
    await open({ nodes: '127.0.0.1:7400, 127.0.0.1:7401' }).close();
  });

  it('refuses a time to live of NaN or "5m"', () => {
    assert.throws(() => ttlMsOf(Number.NaN, 1), refused(/the time to live is NaN/));
    assert.throws(() => ttlMsOf('5m', 1_000), refused(/the time to live is "5m"/));
    assert.deepEqual([ttlMsOf(1.5, 1_000), ttlMsOf(null, 1), ttlMsOf(0, 1)], [1_500, undefined, 0]);
  });
});
