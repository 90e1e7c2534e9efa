import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { addToStream, numbered, readStream } from '../../../test-kit/src/sample-collections.ts';
import { Fixture, from, saying, until } from './fixture.ts';

const awkward = ['', Buffer.from([0xff, 0]), '\ufeffé', `\ufeff${'é'.repeat(300)}`];
/** More than an import keeps in memory, and more than one page of an export. */
const large = numbered('m'.repeat(900), 1_300);
const lastId = '18446744073709551615-18446744073709551615';
const keys = ['small', 'large', 'new', 'emptied', 'extremes'];

async function fill(redis: Redis): Promise<void> {
  await addToStream(redis, 'small', awkward);
  await addToStream(redis, 'small', awkward, '');
  await addToStream(redis, 'large', large);
  await send(redis, 'XGROUP CREATE new \xff 5 MKSTREAM|XGROUP CREATECONSUMER new \xff \xfe|EXPIRE large 6000');
  await send(redis, `XADD emptied 7-7 a 1|XDEL emptied 7-7|XADD extremes 0-1 a 1 a 2|XADD extremes ${lastId} b 1`);
}

async function send(redis: Redis, commands: string): Promise<void> {
  for (const [name = '', ...args] of commands.split('|').map((command) => command.split(' ')))
    await redis.call(name, ...args.map((arg) => Buffer.from(arg, 'latin1')));
}

describe('the migration of streams', () => {
  // Long ticks raise the time limit of the script that fills a large stream.
  const t = new Fixture({ tickMs: 500 });
  async function assertEqual(...names: string[]): Promise<void> {
    for (const key of names) assert.deepEqual(await readStream(t.target, key), await readStream(t.source, key));
  }

  describe('import', () => {
    it('copies entries, counters, groups, consumers and pending entries, and a second run changes nothing', async () => {
      await fill(t.source);
      const { outcomes, skipped } = await t.run();
      assert.deepEqual([outcomes, skipped], [{ created: 5, updated: 0, deleted: 0, unchanged: 0, kept: 0 }, []]);
      await assertEqual(...keys);
      assert.ok((await t.target.ttl('large')) > 5_000);
      assert.equal((await t.run()).outcomes.unchanged, 5);
      for (const redis of [t.source, t.target])
        await send(
          redis,
          'XGROUP DELCONSUMER small workers ann|XGROUP CREATE small g 0|XREADGROUP GROUP g c STREAMS small >',
        );
      await assertEqual('small');
    });

    it('ends with the changes that Redis does not report to a tracking client', async () => {
      await send(t.source, 'XADD a 1 f v|XADD a 2 f v|XGROUP CREATE a g 0|XADD b 1 f v|XADD c 1 f v|XADD d 1 f v');
      const { change } = await t.follow(async () => {
        await send(t.source, 'XADD c 2 f v|DEL d');
        await until(async () => (await t.target.xlen('c')) === 2);
        await send(t.source, 'XREADGROUP GROUP g ann STREAMS a >|XACK a g 1|XGROUP CREATE b g $|XSETID c 9');
      });
      assert.equal(change, undefined);
      await assertEqual('a', 'b', 'c', 'd');
    });

    for (const change of ['SET large x', 'XGROUP DESTROY large workers', 'XAUTOCLAIM large workers new 0 0']) {
      it(`repairs a copy that ${change} has interrupted`, async () => {
        await addToStream(t.source, 'large', large);
        let steps = 0;
        await t.run(
          t.intercept(async (request) => {
            if (request.type === 'load-members' && steps++ === 0) await send(t.source, change);
            return request;
          }),
        );
        if (change.startsWith('SET')) assert.equal(await t.target.get('large'), 'x');
        else await assertEqual('large');
      });
    }

    it('skips a stream that the source denies, or that the cluster cannot take', async () => {
      await send(t.source, 'XADD s 1 f v|SET k v');
      const reasons = async (options = {}) => (await t.run(options)).skipped.map(({ reason }) => reason).join();
      for (const denied of ['@stream', 'xrange']) {
        await send(t.source, `ACL SETUSER some reset on >pw ~* +@all -${denied}`);
        assert.match(await reasons(from(t.server, '', 'some:pw@127.0.0.1')), /^stream, which needs/);
      }
      await send(t.source, `XGROUP CREATE s ${'g'.repeat(1_025)} 0`);
      assert.match(await reasons(), /size limit/);
      assert.deepEqual(await t.target.keys('*'), ['k']);
    });
  });

  describe('export', () => {
    it('copies them whole, and updates and deletes its own copies without a flag', async () => {
      await fill(t.target);
      assert.deepEqual((await t.export()).obstacles, []);
      await assertEqual(...keys);
      assert.ok((await t.source.ttl('large')) > 5_000);
      await t.target.del('large');
      const { obstacles } = await t.followExport(() =>
        send(t.target, 'XREADGROUP GROUP workers c STREAMS small >|DEL new'),
      );
      assert.deepEqual(obstacles, []);
      await assertEqual(...keys);
      await send(t.source, 'XGROUP CREATE small theirs 0');
      await assert.rejects(t.export(), saying(/already holds data/));
    });

    it('reports what Redis cannot take', async () => {
      await fill(t.target);
      await send(t.target, 'XTRIM small MAXLEN 1|XTRIM large MAXLEN 1290');
      assert.deepEqual((await t.export()).altered.map(({ reason, keys }) => [reason, ...[...keys].sort()]).sort(), [
        ['idle times of consumers reset, and pending IDs of deleted entries dropped', 'large', 'small'],
        ['idle times of consumers reset', 'new'],
      ]);
    });

    it('repairs a copy whose rows have shifted between two pages', async () => {
      await addToStream(t.target, 'large', large);
      let pages = 0;
      await t.export(
        t.intercept(async (request) => {
          if (request.type !== 'read-members') return request;
          if (request.offset === 0 || pages++ > 0) return request;
          await addToStream(t.target, 'large', awkward, 'more');
          // Rows are repeated if new ones sort before the offset.
          return { ...request, offset: request.offset - 5 };
        }),
      );
      await assertEqual('large');
    });

    it('gets no stream without entriesOnly, which a command of 0.11.0 sends only after that refusal', async () => {
      await send(t.target, 'XADD s 1 f v');
      const omitting = t.intercept(async (request) =>
        request.type === 'read-members' ? { ...request, entriesOnly: undefined, noTouch: undefined } : request,
      );
      await assert.rejects(t.export(omitting), { code: 'NOT_SUPPORTED' });
    });

    it("changes Redis's own streams only with replaceStreams", async () => {
      await send(t.source, 'XADD both 1 f v|XADD theirs 1 f v|XADD text 1 f v|SET stale x');
      await send(t.target, 'XADD both 2 f v|SET text x EX 600');
      const theirs = await readStream(t.source, 'both');
      const first = await t.export({ replace: true });
      assert.deepEqual([first.skipped.flatMap((note) => note.keys), await t.source.get('text')], [['both'], 'x']);
      assert.match(first.warnings.join(), /--replace-streams/);
      assert.deepEqual((await t.source.keys('*')).sort(), ['both', 'text', 'theirs']);

      await send(t.target, 'DEL both|XADD ours 1 f v');
      const writes = 'XADD both 3 f v|EXPIRE both 600|XADD theirs 2 f v|DEL theirs|XADD ours 2 f v';
      const { skipped, obstacles } = await t.followExport(() => send(t.target, writes), { replace: true });
      assert.deepEqual([skipped.flatMap((note) => note.keys), obstacles], [['both'], ['some sessions were skipped']]);
      for (const key of ['both', 'theirs'])
        assert.deepEqual([await readStream(t.source, key), await t.source.ttl(key)], [theirs, -1]);
      await assertEqual('ours');
      assert.deepEqual((await t.export()).obstacles, ['some sessions were skipped']);

      assert.deepEqual((await t.export({ replace: true, replaceStreams: true })).obstacles, []);
      await assertEqual('both', 'theirs', 'ours');
    });
  });
});
