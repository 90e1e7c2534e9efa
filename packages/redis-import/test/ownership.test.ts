import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mock } from 'node:test';
import { RequestError } from '@holdfast/protocol';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import type { ClusterClient } from '../src/index.ts';
import { KeyReader } from '../src/source/key-reader.ts';
import { readCheckpoints, writeCheckpoint } from '../src/target/checkpoints.ts';
import { Fixture, fill, from, saying, startReplicaOf, until } from './fixture.ts';

describe('import: ownership of keys', () => {
  const t = new Fixture();

  it('never deletes or overwrites keys from another source', async () => {
    await using other = await startRedisServer();
    await Promise.all([fill(t.source, 'a', 100), fill(other.redis, 'b', 5)]);
    await t.run();
    const { outcomes, skipped } = await t.follow(
      () => other.redis.multi().mset('a0', 'new', 'a1', 'new').del('a1').exec(),
      from(other),
    );
    assert.deepEqual([outcomes.deleted, await t.count(), await t.target.get('a0')], [0, 105, 'old']);
    assert.deepEqual(skipped, [{ reason: 'already imported from another source', count: 1, keys: ['a0'] }]);
    await t.source.del('a2');
    assert.equal((await t.run()).outcomes.deleted, 1);
  });

  it('recognizes a source under another address', async () => {
    await fill(t.source, 'k', 3);
    await t.run();
    await t.source.del('k0');
    assert.equal((await t.run(from(t.server, '', 'localhost'))).outcomes.deleted, 1);
  });

  it('recognizes a promoted replica, and then refuses the former primary', async () => {
    await fill(t.source, 'k', 3);
    await using replica = await startReplicaOf(t.server);
    await t.run();
    await replica.redis.replicaof('NO', 'ONE');
    await replica.redis.del('k0');
    assert.equal((await t.run(from(replica))).outcomes.deleted, 1);
    await assert.rejects(t.run(), /replaced it in a failover/);
  });

  it('accepts a new process at a known address only if it has most of the keys', async () => {
    await using first = await startRedisServer();
    await using second = await startRedisServer();
    await Promise.all([fill(first.redis, 'a', 3), fill(second.redis, 'b', 1)]);
    await t.run(from(first));
    await first.redis.config('SET', 'port', 0);
    await second.redis.config('SET', 'port', first.port);
    await assert.rejects(t.run(from(first)), /refusing to delete 3 of the 3/);
    await assert.rejects(t.run(from(first)), /refusing to delete 3 of the 3/);
    await fill(second.redis, 'a', 2);
    assert.equal((await t.run(from(first))).outcomes.deleted, 1);
  });

  it('requires a name for an unknown server that has imported keys', async () => {
    await using moved = await startRedisServer();
    await Promise.all([fill(t.source, 'k', 3), fill(moved.redis, 'k', 2)]);
    const { sourceName } = await t.run();
    await assert.rejects(t.run(from(moved)), saying(new RegExp(`2 of the 3 keys.*--source ${sourceName}`)));
    assert.equal((await t.run({ ...from(moved), sourceName })).outcomes.deleted, 1);
    assert.equal((await t.run(from(moved))).sourceName, sourceName);
  });

  it('still owns keys whose write was delayed, and corrects their expiry', async () => {
    await t.source.multi().set('gone', '1', 'EX', 600).set('stays', '1', 'EX', 600).exec();
    // With a source clock that is 13 s behind, each TTL is what a write delayed by 13 s would carry.
    const clock = mock.getter(KeyReader.prototype, 'nowMs', () => Date.now() - 13_000);
    const { change } = await t.follow(() => t.source.set('gone', '2', 'EX', 600)).finally(() => clock.mock.restore());
    await t.source.del('gone');
    const { outcomes } = await t.run();
    assert.deepEqual([change, outcomes.deleted, outcomes.updated, outcomes.kept], [undefined, 1, 1, 0]);
  });

  it('refuses a concurrent import of the same keys, but not of other keys', async () => {
    await t.source.mset('a', '1', 'b', '1');
    await t.follow(
      async () => {
        await assert.rejects(t.run(), /another import of these keys is running/);
        assert.equal((await t.run({ prefix: 'b' })).outcomes.created, 1);
      },
      { prefix: 'a' },
    );
  });

  it('reacquires an expired lock', async () => {
    const waits: string[] = [];
    await t.follow(
      async () => {
        await t.client.deleteMatching({ tag: 'redis-import-lock' });
        await until(async () => waits.length > 0);
        await t.source.set('k', '1');
      },
      { onWait: (problem) => waits.push(problem) },
    );
    assert.match(waits.join(), /lock expired/);
    assert.equal(await t.target.get('k'), '1');
  });

  it('adopts the keys of a legacy import only if the source has most of them', async () => {
    const digest = createHash('sha1').update(t.client.encodeValue('old')).digest('base64url').slice(0, 16);
    for (const prefix of ['a', 'b']) {
      const tags = [`redis-import:${Date.now() + 600_000}:${digest}`];
      for (const i of [0, 1, 2]) await t.client.store(prefix + i, 'old', { ttlMs: 613_000, tags });
      const { next } = await t.client.execute<'watch'>({ type: 'watch', from: null, filter: {}, waitMs: 0 });
      const scope = { database: undefined, prefix: Buffer.from(prefix) };
      await writeCheckpoint(t.client, { scope, source: undefined, position: next, isOpen: false, change: undefined });
    }
    await t.source.mset('a0', 'old', 'a1', 'new');
    await t.run();
    assert.deepEqual(await t.target.mget('a0', 'a1', 'a2', 'b0'), ['old', 'new', null, 'old']);
    assert.equal((await t.run()).outcomes.unchanged, 2);
  });

  const applicationWrites: Readonly<Record<string, () => Promise<unknown>>> = {
    overwritten: () => t.target.set('k', 'mine'),
    'appended to': () => t.target.append('k', '+'),
    'slightly extended': () => t.target.expire('k', 1_001),
    touched: () =>
      until(async () => {
        await t.client.touch('k');
        const { createdAt, expiresAt, ttlMs } = await t.client.execute<'meta'>({ type: 'meta', id: 'k', stale: false });
        return expiresAt !== createdAt + (ttlMs ?? 0);
      }),
    deleted: () => t.target.del('k'),
  };
  for (const [name, write] of Object.entries(applicationWrites)) {
    it(`refuses to run after an application has ${name} a key`, async () => {
      await t.source.set('k', 'old', 'EX', 1_000);
      await t.run();
      await write();
      const value = await t.target.get('k');
      await t.source.set('k', 'late', 'EX', 2_000);
      await assert.rejects(t.run(), /already uses these keys in Holdfast: k was/);
      assert.equal(await t.target.get('k'), value);
      await t.run({ again: true });
      assert.equal(await t.target.get('k'), value ?? 'late');
    });

    it(`keeps a key that an application has ${name} while following`, async () => {
      await t.source.set('k', 'old', 'EX', 1_000);
      const { change } = await t.follow(() => write().then(() => t.source.set('k', 'late')));
      assert.notEqual(await t.target.get('k'), 'late');
      assert.match(change ?? '', /^k was/);
    });
  }

  it('keeps a key that an application has renamed', async () => {
    await t.source.set('k', '1');
    await t.run();
    await t.target.rename('k', 'renamed');
    await t.run({ again: true });
    assert.equal(await t.target.get('renamed'), '1');
  });

  it("distinguishes an interrupted import's deletions from an application's", async () => {
    await fill(t.source, 'k', 3);
    await t.run();
    const [early] = await readCheckpoints(t.client);
    assert.ok(early);
    await t.source.del('k0');
    await t.run();
    await writeCheckpoint(t.client, { ...early, isOpen: true });
    await t.target.del('k1');
    await assert.rejects(t.run(), /k1 was deleted/);
  });

  it('never mistakes a burst of its own updates for application writes', async () => {
    await fill(t.source, 'k', 600);
    await t.run();
    await Promise.all(Array.from({ length: 600 }, (_, i) => t.source.expire(`k${i}`, 600)));
    const { outcomes, change } = await t.run();
    assert.deepEqual([outcomes.updated, change], [600, undefined]);
  });

  it('detects a deletion after only the touches were compacted', async () => {
    await t.source.set('k', '1');
    await t.run();
    await t.target.del('k');
    const compacted = t.intercept(async (request) => {
      if (request.type === 'watch' && request.filter.touches)
        throw new RequestError({ code: 'COMPACTED', revision: 1 });
      return request;
    });
    await assert.rejects(t.run(compacted), /k was deleted/);
  });

  it('detects a partial update after the event history was compacted', async () => {
    await t.source.hset('k', 'a', '1');
    await t.run();
    const compacted = t.intercept(async (request) => {
      if (request.type === 'watch' && request.from !== null) throw new RequestError({ code: 'COMPACTED', revision: 1 });
      return request;
    });
    assert.match((await t.run(compacted)).warnings.join(), /history is incomplete/);
    const policy = { pattern: 'k*', db: 0 };
    await t.client.execute({ type: 'set-policy', ...policy, stayDeletedMs: 1_000 });
    await assert.rejects(t.run(compacted), /could undo logouts/);
    await t.client.execute({ type: 'remove-policy', ...policy });
    await t.target.hset('k', 'b', '2');
    await assert.rejects(t.run(compacted), /k was changed/);
  });

  it('copies keys again that a recovery lost while it was following', async () => {
    await t.source.set('k', '1');
    let recovery: Promise<unknown> | undefined;
    const execute: ClusterClient['execute'] = async (request, options) => {
      const response = await t.client.execute(request, options);
      if (request.type !== 'watch' || recovery === undefined) return response;
      await recovery;
      return { ...response, events: [], next: { revision: 2 ** 41, order: 0 } };
    };
    const client = { execute, clusterNowMs: () => t.client.clusterNowMs() };
    await t.follow(() => (recovery = t.target.del('k')), { client });
    assert.equal(await t.target.get('k'), '1');
  });

  it('warns at once of a logout that it cannot apply, and still reports it after a full sync', async () => {
    await t.source.mset('touched', 1, 'saved', 1, 'ended', 1);
    const warnings: string[] = [];
    const switchOnePod = async () => {
      await t.target.multi().expire('touched', 600).set('saved', 2).del('ended').exec();
      await until(async () => /already writes/.test(warnings.join()));
      await t.source.del('touched', 'saved', 'ended');
      await until(async () => /logout may be lost/.test(warnings.join()));
      await t.source.swapdb(7, 8);
    };
    const { skipped } = await t.follow(switchOnePod, { onWarning: (text) => warnings.push(text) });
    assert.deepEqual(skipped.flatMap(({ keys }) => keys).sort(), ['saved', 'touched']);
  });

  it('names every key that it could not delete, binary ones included', async () => {
    const keys = [...Array.from({ length: 150 }, (_, i) => `k${i}`), Buffer.of(254), Buffer.of(255)];
    const pairs = keys.flatMap((key) => [key, 'value']);
    await t.source.mset(...pairs);
    const { skipped, undeleted } = await t.follow(() => t.target.mset(...pairs).then(() => t.source.del(keys)));
    assert.deepEqual([skipped[0]?.keys.length, undeleted.length], [152, 152]);
    await t.client.execute({ type: 'delete', ids: undeleted });
    assert.equal(await t.count(), 0);
  });

  it('finds such a logout in a full sync too, and does not take a new login for one', async () => {
    await t.source.set('saved', 1);
    const switchOnePod = async () => {
      await t.target.pipeline().set('saved', 2).set('login', 1).set('login', 2).exec();
      await t.source.mset('saved', 3, 'later', 1);
      await until(async () => (await t.target.exists('later')) === 1);
      await t.source.multi().swapdb(7, 8).del('saved').exec();
    };
    const { skipped } = await t.follow(switchOnePod);
    assert.deepEqual(
      skipped.flatMap(({ keys }) => keys),
      ['saved'],
    );
  });
});
