/** Programs written for the first release import these, and go on to find them. */
import assert from 'node:assert/strict';
import { packageFolder } from '../src/package-folder.ts';

const names: Readonly<Record<string, readonly string[]>> = {
  'better-auth': ['secondaryStorage'],
  client: ['Client', 'hintFor', 'isRetryable', 'RequestError', 'Watch'],
  'express-session': ['HoldfastStore'],
  'fastify-session': ['HoldfastStore'],
  'hono-session': ['HoldfastSessions'],
  keyv: ['Keyv5Holdfast', 'Keyv6Holdfast'],
  'koa-session': ['HoldfastStore'],
  linearizability: ['checkHistory', 'formatHistory', 'HistoryError', 'parseHistory'],
  node: ['startNode'],
  raft: ['APPEND_THREAD', 'APPLY_THREAD', 'createMessage', 'decodeConfChange', 'encodeConfChange', 'NONE', 'RawNode'],
  'session-store': [
    'cookieOf',
    'deliver',
    'isSameCookie',
    'reviveExpiry',
    'SaveChain',
    'SaveChains',
    'SessionStore',
    'ttlMsOf',
  ],
  'store-conformance': ['conformanceCases'],
  unstorage: ['holdfastDriver'],
};

describe('names that the first release exports', () => {
  for (const [name, expected] of Object.entries(names)) {
    it(`${name} has them`, async () => {
      const exported: object = await import(`../../${packageFolder(name)}/src/index.ts`);
      assert.deepEqual(
        expected.filter((one) => !(one in exported)),
        [],
      );
    });
  }
});
