// Tier: short
import assert from 'node:assert/strict';
import { sessionBatches } from '../src/index.ts';
import { encodeRestoreChunk } from '../src/restore/restore-chunk.ts';
import { Driven, each, options, store, takeSnapshot } from './harness.ts';

type Request = Parameters<Driven['done']>[1];

const hourMs = 3_600_000;
const shorten: Request = { type: 'touch', id: 's', ttlMs: 2_000 };
const remove: Request = { type: 'delete', ids: ['s'] };
const sweep: Request = { type: 'expire', ids: ['s'] };

interface Scenario {
  readonly ttlMs?: number | null;
  /** At 10 s, after the backup. */
  readonly changes: readonly Request[];
  /** At 20 s, just before the restore. */
  readonly later?: Request;
  readonly mode?: 'merge' | 'replace';
}

async function isRestored(version: number, { ttlMs = hourMs, changes, later, mode = 'merge' }: Scenario) {
  const node = await Driven.open();
  node.applyAll(1, [
    { type: 'allocate-member', peerId: 'p1', name: 'n1', address: 'a:1', nonce: 'x' },
    { type: 'update-member', nodeId: 1, name: 'n1', address: 'a:1', machineVersion: version },
  ]);
  node.done(1, { type: 'set-version', version });
  node.done(1_000, store('s', { ttlMs }));
  const items: Uint8Array[] = [];
  const { chunks } = await takeSnapshot(node.machine);
  for await (const batch of sessionBatches(each(chunks), options.hashBytes)) items.push(...batch);
  const deletedAfter = node.machine.revision;
  for (const change of changes) {
    node.done(10_000, change);
    await node.machine.flush();
  }
  if (later !== undefined) node.done(20_000, later);
  node.done(20_000, { type: 'restore-begin', restoreId: 'r', mode, deletedAfter });
  node.done(20_000, { type: 'restore-chunk', restoreId: 'r', number: 0, chunk: encodeRestoreChunk(items) });
  node.done(20_000, { type: 'restore-commit', restoreId: 'r', chunks: 1 });
  await node.machine.restores.finish(() => false);
  return node.machine.restores.outcome('r').restored === 1;
}

describe('a session that ended before the expiry in its backup', () => {
  const scenarios: Readonly<Record<string, Scenario>> = {
    'a shorter TTL and a delete': { changes: [shorten, remove] },
    'the same, when replacing': { changes: [shorten, remove], mode: 'replace' },
    'the same in a transaction': { changes: [{ type: 'txn', guards: [], thenDo: [shorten, remove], elseDo: [] }] },
    'its first TTL and a delete': { ttlMs: null, changes: [shorten, remove] },
    'an overwrite and a take': { changes: [store('s', { ttlMs: 2_000 }), { type: 'take', id: 's' }] },
    'a delete, a short reuse of its id and another delete': { changes: [remove, store('s', { ttlMs: 2_000 }), remove] },
    'a shorter TTL that ran out': { changes: [shorten], later: sweep },
    'a shorter TTL that ran out, before the sweep': { changes: [shorten] },
  };
  for (const [name, scenario] of Object.entries(scenarios)) {
    it(`is not restored after ${name}`, async () => {
      assert.equal(await isRestored(3, scenario), false);
      assert.equal(await isRestored(2, scenario), true, 'logs of version 2 must replay unchanged');
    });
  }

  it('is not confused with a live session whose TTL was shortened', async () => {
    assert.equal(await isRestored(3, { changes: [{ type: 'touch', id: 's', ttlMs: 60_000 }], mode: 'replace' }), true);
  });
});
