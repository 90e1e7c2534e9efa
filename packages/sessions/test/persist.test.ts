// Tier: short
import assert from 'node:assert/strict';
import type { SessionMetadata } from '@holdfast/protocol';
import { Driven, store } from './harness.ts';

const conf = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

describe('persist', () => {
  let node: Driven;

  beforeEach(async () => {
    node = await Driven.open({ bootstrap: { index: 1, term: 1, conf } });
    node.applyAll(1, [
      { type: 'allocate-member', peerId: 'p', nonce: 'x', name: 'n1', address: 'a:1' },
      { type: 'update-member', nodeId: 1, name: 'n1', address: 'a:1', machineVersion: 2 },
    ]);
  });

  it('is refused until the state machine works as version 2', () => {
    node.done(1, store('a', { ttlMs: 100 }));
    const refused = node.apply(2, { type: 'persist', id: 'a' });
    assert.equal(refused.ok || refused.failure.code, 'NOT_SUPPORTED');
    const inTransaction = { type: 'txn', guards: [], thenDo: [{ type: 'persist', id: 'a' }], elseDo: [] } as const;
    const alsoRefused = node.apply(2, inTransaction);
    assert.equal(alsoRefused.ok || alsoRefused.failure.code, 'NOT_SUPPORTED');
  });

  it('takes the time to live away, and leaves the lifetime', () => {
    node.done(1, { type: 'set-version', version: 2 });
    node.applyAll(10, [store('a', { ttlMs: 100 }), store('b', { ttlMs: 100, lifetimeMs: 500 })]);
    const before = node.done<SessionMetadata>(20, { type: 'touch', id: 'a', ttlMs: null });
    const after = node.done<SessionMetadata>(30, { type: 'persist', id: 'a' });
    assert.ok(after.revision > before.revision);
    const { revision } = after;
    assert.deepEqual(after, { ...before, expiresAt: null, ttlMs: null, lastAccessedAt: 30, revision });
    const limited = node.done<SessionMetadata>(30, { type: 'persist', id: 'b' });
    assert.deepEqual([limited.ttlMs, limited.lifetimeMs, limited.expiresAt], [null, 500, 510]);
    assert.equal(node.apply(400, { type: 'touch', id: 'a', ttlMs: null }).ok, true);
    assert.equal(node.apply(600, { type: 'persist', id: 'b' }).ok, false);
  });

  it('does nothing to a session that is not there', () => {
    node.done(1, { type: 'set-version', version: 2 });
    const reply = node.apply(2, { type: 'persist', id: 'nobody' });
    assert.equal(reply.ok || reply.failure.code, 'NOT_FOUND');
  });
});
