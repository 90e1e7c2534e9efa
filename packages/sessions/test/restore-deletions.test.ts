// Tier: short
import assert from 'node:assert/strict';
import { REVISION_OF_OTHER_CLUSTER } from '../src/index.ts';
import { audit, Driven, openAtVersion, store } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const remove = { type: 'delete', ids: ['s'] } as const;
const sweep = { type: 'expire', ids: ['s'] } as const;
const shorten = { type: 'touch', id: 's', ttlMs: 2_000 } as const;

describe('deletions and a backup of another cluster', () => {
  for (const mode of ['replace', 'merge'] as const) {
    it(`keeps a logout when it is restored again (${mode})`, async () => {
      for (const version of [3, 4]) {
        const source = await openAtVersion(version);
        for (const id of ['s', 'other']) source.done(1_000, store(id));
        const chunks = await backUp(source);
        const node = await openAtVersion(version);
        await restore(node, 2_000, chunks, 'merge', REVISION_OF_OTHER_CLUSTER);
        node.done(3_000, remove);
        const joined = new Driven(node.engine, await audit(node.machine));
        joined.log.entries.push(...node.log.entries);
        for (const replica of [node, joined]) {
          const { skippedDeleted } = await restore(replica, 4_000, chunks, mode, REVISION_OF_OTHER_CLUSTER);
          assert.deepEqual([skippedDeleted, replica.machine.stats().totalSessions], version === 4 ? [1, 1] : [0, 2]);
        }
      }
    });
  }

  it('restores a session that was created after the deletion of one with the same ID', async () => {
    const [source, node] = [await openAtVersion(4), await openAtVersion(4)];
    node.done(1_000, store('s'));
    node.done(2_000, remove);
    source.done(2_000, store('s'));
    assert.equal((await restore(node, 3_000, await backUp(source), 'replace', REVISION_OF_OTHER_CLUSTER)).restored, 1);
  });

  it('keeps a logout when the other clock was ahead, or a later backup has a later expiry', async () => {
    const [source, node] = [await openAtVersion(4), await openAtVersion(4)];
    source.done(50_000, store('s', { ttlMs: 5_000, user: 'u' }));
    await restore(node, 2_000, await backUp(source), 'merge', REVISION_OF_OTHER_CLUSTER);
    node.done(3_000, remove);
    source.done(51_000, { type: 'touch', id: 's', ttlMs: 100_000 });
    assert.equal((await restore(node, 60_000, await backUp(source), 'merge', REVISION_OF_OTHER_CLUSTER)).restored, 0);
  });
});

describe('a session that gets its first TTL just after a backup', () => {
  async function isRestored(version: number, user: string | null, isDeleted: boolean): Promise<boolean> {
    const node = await openAtVersion(version);
    node.done(1_000, store('s', { user }));
    const [chunks, { revision }] = [await backUp(node), node.machine];
    node.done(1_500, shorten);
    if (isDeleted) node.done(1_600, remove);
    node.done(20_000, sweep);
    return (await restore(node, 20_000, chunks, 'merge', revision)).restored === 1;
  }

  for (const [name, user, isDeleted] of [
    ['deleted', 'u', true],
    ['deleted, although it has no user', null, true],
    ['expired', 'u', false],
  ] as const) {
    it(`is not restored once it is ${name}`, async () => {
      assert.equal(await isRestored(4, user, isDeleted), false);
      assert.equal(await isRestored(3, user, isDeleted), true, 'logs of version 3 must replay unchanged');
    });
  }

  it('leaves no tombstone if it is the counter of a rate limiter', async () => {
    for (const version of [4, 6]) assert.equal(await isRestored(version, null, false), true);
  });

  for (const [name, change] of [
    ['gets a user with it', { user: 'u', ttlMs: 2_000 }],
    ['ends at once', { lifetimeMs: 100 }],
  ] as const) {
    it(`is not restored if it ${name}`, async () => {
      for (const version of [5, 6]) {
        const node = await openAtVersion(version);
        node.done(1_000, store('s'));
        const [chunks, { revision }] = [await backUp(node), node.machine];
        node.done(1_500, store('s', change));
        node.done(20_000, sweep);
        const { restored } = await restore(node, 20_000, chunks, 'merge', revision);
        assert.equal(restored, version === 6 ? 0 : 1, 'logs of version 5 must replay unchanged');
      }
    });
  }
});

describe('a key with a TTL that is written once and deleted, like a lock', () => {
  it('is forgotten when it would have expired', async () => {
    const [source, node] = [await openAtVersion(4), await openAtVersion(4)];
    source.done(1_000, store('s'));
    node.done(2_000, store('s', { ttlMs: 5_000 }));
    node.done(3_000, remove);
    const chunks = await backUp(source);
    assert.equal((await restore(node, 4_000, chunks, 'merge', REVISION_OF_OTHER_CLUSTER)).restored, 0);
    assert.equal((await restore(node, 9_000, chunks, 'merge', REVISION_OF_OTHER_CLUSTER)).restored, 1);
  });
});

describe('a session that expired early and whose ID was reused before a sweep', () => {
  it('is not restored', async () => {
    const node = await openAtVersion(4);
    node.done(1_000, store('s', { ttlMs: 3_600_000 }));
    const [chunks, { revision }] = [await backUp(node), node.machine];
    node.done(5_000, shorten);
    node.done(10_000, store('s', { ttlMs: 3_600_000 }));
    assert.equal((await restore(node, 11_000, chunks, 'replace', revision)).skippedDeleted, 1);
  });
});

describe('a session that a write has ended at once', () => {
  it('stays deleted although a replacement preceded the sweep', async () => {
    const node = await openAtVersion(6);
    node.done(1_000, store('other'));
    const older = await backUp(node);
    node.done(1_000, store('s', { user: 'u' }));
    const [newer, { revision }] = [await backUp(node), node.machine];
    node.done(5_000, store('s', { user: 'u', lifetimeMs: 100 }));
    await restore(node, 5_000, older, 'replace', 1);
    assert.equal((await restore(node, 6_000, newer, 'merge', revision)).skippedDeleted, 1);
  });
});
