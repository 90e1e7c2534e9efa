import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { formatToken, TOKEN_SECRET_BYTES, verifierOf } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import type { Resp } from '../src/redis/resp-client.ts';
import { checkUntil } from './run-seeds.ts';
import { Reader } from './tracking-reader.ts';

const boundMs = 3_000;

describe('client-side caching', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;
  let writer: Reader;

  async function start(options?: Parameters<typeof VirtualCluster.start>[0]): Promise<void> {
    cluster = await VirtualCluster.start(options);
    leader = cluster.leader?.machine ?? assert.fail();
    follower = cluster.running.find(({ machine }) => machine !== leader)?.machine ?? assert.fail();
    writer = new Reader(leader);
  }

  const send = (reader: Reader, ...commands: string[]): Promise<Resp> => cluster.complete(reader.send(...commands));

  async function track(options: string, ...commands: string[]): Promise<Reader> {
    const reader = new Reader(follower);
    assert.equal(await send(reader, 'HELLO 3', `CLIENT TRACKING ON ${options}`.trim()), 'OK');
    await send(reader, ...commands);
    return reader;
  }

  /** What these writes through the leader invalidate. */
  async function invalidatedBy(reader: Reader, ...commands: string[]): Promise<Resp[]> {
    await send(writer, ...commands);
    await cluster.run(150);
    return reader.takeInvalidated();
  }

  const tokenOf = (name: string): string => formatToken(name, new Uint8Array(TOKEN_SECRET_BYTES));

  async function login(name: string): Promise<Reader> {
    const reader = new Reader(follower);
    assert.equal(await send(reader, 'HELLO 3', `AUTH ${tokenOf(name)}`), 'OK');
    return reader;
  }

  function isolate(machine: Machine): void {
    for (const other of cluster.machines) {
      cluster.world.network.setLink(machine.name, other.name, 'stalled');
      cluster.world.network.setLink(other.name, machine.name, 'stalled');
    }
  }

  describe('in a healthy cluster', () => {
    before(() => start({ cleanupIntervalMs: 0 }));
    beforeEach(async () => {
      await send(new Reader(follower), 'CLIENT KILL TYPE normal');
      await send(writer, 'FLUSHALL');
      await cluster.run(150);
    });

    it('invalidates a key once for each read, in its own database only', async () => {
      const reader = await track('', 'MGET a b', 'SELECT 1', 'GET c');
      assert.deepEqual(await invalidatedBy(reader, 'SET a 1', 'SET c 1', 'SET other 1'), ['a']);
      assert.deepEqual(await invalidatedBy(reader, 'SET a 2', 'HSET b f 1'), ['b']);
      assert.deepEqual(await invalidatedBy(reader, 'SELECT 1', 'RPUSH c 1', 'SELECT 0'), ['c']);
    });

    it('invalidates for native writes and touches, TTL changes, renames and deletions', async () => {
      const native = cluster.requester(leader);
      await send(writer, 'MSET stored 1 expiring 1 from 1 deleted 1', 'SET touched 1 EX 100', 'SET kept 1 EX 100');
      const keys = ['deleted', 'expiring', 'from', 'kept', 'stored', 'to', 'touched'];
      const reader = await track('', `MGET ${keys.join(' ')}`);
      await cluster.complete(Promise.all([native.store('stored', 2), native.touch('touched')]));
      const writes = ['EXPIRE expiring 100', 'PERSIST kept', 'RENAME from to', 'DEL deleted'];
      assert.deepEqual((await invalidatedBy(reader, ...writes)).sort(), keys);
    });

    it('invalidates a key when it expires, although the cleanup is disabled', async () => {
      await send(writer, 'SET a 1 PX 2000');
      const readers = [await track('', 'GET a'), await track('BCAST')];
      await cluster.run(1_800);
      assert.deepEqual(
        readers.flatMap((reader) => reader.takeInvalidated()),
        [],
      );
      await cluster.run(600);
      assert.deepEqual(
        readers.flatMap((reader) => reader.takeInvalidated()),
        ['a', 'a'],
      );
    });

    it('tracks what scripts and transactions read on the leader, and a read that fails', async () => {
      await send(writer, 'HSET hash f 1');
      const script = "EVAL redis.call('incr','n')return(redis.call('get','hidden')) 1 declared";
      const reader = await track('', script, 'MULTI', 'INCR m', 'GET a', 'EXEC', 'GET hash');
      const writes = ['MSET hidden 1 declared 1 n 5 m 5 a 1', 'DEL hash'];
      assert.deepEqual((await invalidatedBy(reader, ...writes)).sort(), ['a', 'hash', 'hidden']);
    });

    it('sends the invalidation behind a reply that was stale when it was sent', async () => {
      const reader = await track('', 'MULTI', 'GET a', 'SET a 1', 'EXEC');
      assert.deepEqual(reader.received.slice(-2), [
        [null, 'OK'],
        ['invalidate', ['a']],
      ]);
    });

    it("replies to a connection's own write before it invalidates", async () => {
      const reader = await track('', 'GET a');
      await send(reader, 'INCR a');
      assert.deepEqual(reader.received.slice(-2), [1, ['invalidate', ['a']]]);
    });

    it("sends a connection's own invalidation with its reply, although other invalidations wait", async () => {
      await withThresholds({ 'redis.entryInvalidations': 1 }, async () => {
        await track('', 'MGET a b c');
        const reader = await track('', 'GET c');
        const seen = reader.send('MSET a 1 b 1 c 1').then(async () => {
          await Promise.resolve();
          return reader.takeInvalidated();
        });
        assert.deepEqual(await cluster.complete(seen), ['c']);
      });
    });

    it('invalidates while the connection is blocked, and after the reply to its own pop', async () => {
      const reader = await track('', 'GET a', 'LLEN to');
      const moved = reader.send('BLMOVE from to LEFT LEFT 0');
      assert.deepEqual(await invalidatedBy(reader, 'SET a 1'), ['a']);
      await invalidatedBy(reader, 'RPUSH from job');
      assert.deepEqual([await moved, reader.received.at(-1)], ['job', ['invalidate', ['to']]]);
    });

    it('applies CLIENT CACHING to the next command or transaction', async () => {
      const reads = (choice: string) => [`CLIENT CACHING ${choice}`, 'GET a', 'GET b', `CLIENT CACHING ${choice}`];
      const transaction = ['MULTI', 'PTTL c', 'GET d', 'EXEC', 'GET e'];
      const optIn = await track('OPTIN', ...reads('YES'), ...transaction);
      const optOut = await track('OPTOUT', ...reads('NO'), ...transaction);
      assert.deepEqual(await invalidatedBy(optIn, 'MSET a 1 b 1 c 1 d 1 e 1'), ['a', 'c', 'd']);
      assert.deepEqual(optOut.takeInvalidated(), ['b', 'e']);
    });

    it('tracks the reads of a transaction that turns tracking on', async () => {
      const reader = new Reader(follower);
      await send(
        reader,
        'HELLO 3',
        'MULTI',
        'CLIENT TRACKING ON OPTIN',
        'CLIENT CACHING YES',
        'GET a',
        'EXEC',
        'GET b',
      );
      assert.deepEqual(await invalidatedBy(reader, 'MSET a 1 b 1'), ['a']);
    });

    it('broadcasts one message for each prefix, for all databases', async () => {
      const reader = await track('BCAST PREFIX a: PREFIX bb:');
      await invalidatedBy(reader, 'MSET a:1 1 bb:1 1 b 1 a:2 1');
      assert.deepEqual(reader.received.slice(-2), [
        ['invalidate', ['a:1', 'a:2']],
        ['invalidate', ['bb:1']],
      ]);
      assert.deepEqual(await invalidatedBy(reader, 'SELECT 3', 'SET a:3 1', 'SELECT 0'), ['a:3']);
    });

    for (const mode of ['NOLOOP', 'NOLOOP BCAST']) {
      it(`omits only the connection's own changes with ${mode}`, async () => {
        const [reader, neighbor] = [await track(mode, 'MGET a b'), new Reader(follower)];
        await send(reader, 'SET a 1', 'INCR b');
        assert.deepEqual(await invalidatedBy(reader), []);
        await cluster.complete(Promise.all([reader.send('INCR a'), neighbor.send('INCR a')]));
        assert.deepEqual(await invalidatedBy(reader), ['a']);
        // This changes nothing, so the next revision belongs to another client.
        await send(reader, 'SET absent 1 PXAT 1');
        assert.deepEqual(await invalidatedBy(reader, 'INCR b'), ['b']);
      });
    }

    it('redirects to a RESP2 subscriber or a RESP3 connection, and reports a broken redirect', async () => {
      const [subscriber, target] = [new Reader(follower), new Reader(follower)];
      const ids = [await send(subscriber, 'CLIENT ID'), await send(target, 'HELLO 3', 'CLIENT ID')];
      await send(subscriber, 'SUBSCRIBE __redis__:invalidate');
      const readers = [await track(`REDIRECT ${ids[0]}`, 'GET a'), await track(`REDIRECT ${ids[1]}`, 'MGET a b')];
      assert.deepEqual(await invalidatedBy(target, 'SET a 1'), ['a']);
      assert.deepEqual(
        readers.flatMap((reader) => reader.takeInvalidated()),
        [],
      );
      await send(target, 'QUIT');
      await invalidatedBy(target, 'SET b 1');
      assert.deepEqual(readers[1]?.received.at(-1), ['tracking-redir-broken', ids[1]]);
    });

    it('invalidates everything for a flush and for a restore', async () => {
      await send(writer, 'SET a 1');
      const reader = await track('', 'GET a');
      assert.deepEqual(await invalidatedBy(reader, 'FLUSHDB'), [null]);
      await send(writer, 'SET a 1');
      await send(reader, 'GET a');
      const broadcast = await track('BCAST');
      const [native, restoreId] = [cluster.requester(leader), 'restore'];
      await cluster.complete(native.execute({ type: 'restore-begin', restoreId, mode: 'replace', deletedAfter: null }));
      await cluster.complete(native.execute({ type: 'restore-commit', restoreId, chunks: 0 }));
      assert.deepEqual([await invalidatedBy(reader), broadcast.takeInvalidated()], [['a'], [null]]);
      assert.equal(await send(reader, 'GET a'), null);
      assert.deepEqual(await invalidatedBy(reader, 'SET a 2'), ['a']);
    });

    it('invalidates the oldest keys of a full table', async () => {
      await withThresholds({ 'redis.trackedKeys': 2 }, async () => {
        assert.deepEqual((await track('', 'MGET a b c')).takeInvalidated(), ['a']);
      });
    });

    it('names every key of a large deletion, and keeps tracking the others', async () => {
      const keys = Array.from({ length: 8_000 }, (_, at) => `${at}`.padStart(37, 's')).join(' ');
      await send(writer, `MSET ${keys.replaceAll(' ', ' 1 ')} 1`);
      const reader = await track('', `MGET other ${keys}`);
      assert.equal((await invalidatedBy(reader, `DEL ${keys}`)).join(' '), keys);
      assert.deepEqual(await invalidatedBy(reader, 'SET other 1'), ['other']);
    });

    it('names the keys of a write that has too many keys and readers for one turn', async () => {
      await withThresholds({ 'redis.entryInvalidations': 2 }, async () => {
        const [reader, broadcast] = [await track('', 'MGET a b c'), await track('BCAST')];
        assert.deepEqual(await invalidatedBy(reader, 'MSET a 1 b 1 c 1'), ['a', 'b', 'c']);
        assert.deepEqual(broadcast.takeInvalidated(), ['a', 'b', 'c']);
      });
    });

    it('invalidates a key that is too long for the table right after its read', async () => {
      const [longest, tooLong] = ['k'.repeat(16_383), 'k'.repeat(16_384)];
      const reader = await track('', `MGET ${longest} ${tooLong}`);
      assert.deepEqual(await invalidatedBy(reader), [tooLong]);
      assert.deepEqual(await invalidatedBy(reader, `MSET ${longest} 1 ${tooLong} 1`), [longest]);
    });

    it("reveals no key outside a token's scope", async () => {
      for (const name of ['ours', 'theirs']) {
        const rights = { name, role: 'app', prefix: `${name}:`, db: null, validMs: null } as const;
        const verifier = verifierOf(Buffer.from(tokenOf(name)));
        await cluster.complete(cluster.requester(follower).execute({ type: 'create-token', ...rights, ...verifier }));
      }
      const [ours, theirs] = [await login('ours'), await login('theirs')];
      const subscriber = await login('ours');
      const id = await send(subscriber, 'CLIENT ID');
      assert.ok(!((await send(subscriber, 'HELLO 2', 'SUBSCRIBE __redis__:invalidate')) instanceof Error));
      assert.match(String(await send(theirs, `CLIENT TRACKING ON BCAST REDIRECT ${id}`)), /does not exist/);
      for (const reader of [ours, theirs]) await send(reader, 'CLIENT TRACKING ON BCAST');
      assert.deepEqual(await invalidatedBy(ours, 'MSET ours:1 1 theirs:1 1 other 1'), ['ours:1']);
      await send(theirs, 'FLUSHALL');
      assert.deepEqual([await invalidatedBy(ours), theirs.takeInvalidated()], [[], ['theirs:1', null]]);

      const target = await login('ours');
      await send(ours, `CLIENT TRACKING ON BCAST REDIRECT ${await send(target, 'CLIENT ID')}`);
      await send(target, `AUTH ${tokenOf('theirs')}`);
      assert.deepEqual(await invalidatedBy(target, 'SET ours:1 2'), []);
      await send(theirs, `AUTH ${tokenOf('ours')}`);
      assert.deepEqual(await invalidatedBy(theirs), [null]);
    });

    it('stops at TRACKING OFF and at RESET', async () => {
      const readers = [await track('', 'GET a', 'CLIENT TRACKING OFF'), await track('BCAST', 'RESET', 'HELLO 3')];
      for (const reader of readers) assert.deepEqual(await invalidatedBy(reader, 'INCR a'), []);
      assert.equal(follower.node?.replica.machine.recent.journal, undefined);
    });
  });

  it("invalidates the other connections of a client's pool before a proxy replies to its write", async () => {
    await start();
    const proxy = new ProxyMachine(cluster.world, 'p', [follower.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    const [reader, deleter] = [new Reader(proxy), new Reader(proxy)];
    for (const each of [reader, deleter]) await send(each, 'HELLO 3', 'CLIENT TRACKING ON');
    for (let round = 0; round < 10; round += 1) {
      await send(writer, 'SET a 1');
      await cluster.run(50);
      await send(reader, 'GET a');
      // The other change ends the poll that is waiting.
      void writer.send('SET other 1');
      const seen = deleter.send('DEL a').then(() => reader.takeInvalidated());
      assert.deepEqual(await cluster.complete(seen), ['a']);
    }
  });

  describe('under faults', () => {
    it('empties the cache of a disconnected client at once, although the close waits for its write', async () => {
      await start();
      const [admin, idleTarget, busyTarget] = [new Reader(follower), new Reader(follower), new Reader(follower)];
      const redirectTo = async (target: Reader) =>
        track(`REDIRECT ${await send(target, 'HELLO 3', 'CLIENT ID')}`, 'GET a');
      const [busySource, idleSource] = [await redirectTo(idleTarget), await redirectTo(busyTarget)];
      const [cached, broadcast] = [await track('', 'GET a'), await track('BCAST')];
      const untracked = await track('', 'CLIENT TRACKING OFF');
      const busy = [cached, broadcast, busySource, busyTarget, untracked];
      const ids = await cluster.complete(Promise.all(busy.map((reader) => reader.send('CLIENT ID'))));
      isolate(follower);
      for (const [index, reader] of busy.entries()) void reader.send(`SET key${index} 1`);
      await cluster.run(20);
      await send(admin, ...ids.map((id) => `CLIENT KILL ID ${id}`));
      await cluster.run(20);
      assert.deepEqual(
        busy.map(({ client }) => client.isClosed),
        busy.map(() => false),
      );
      for (const reader of [cached, broadcast, idleTarget, busyTarget])
        assert.deepEqual(reader.takeInvalidated(), [null]);
      assert.deepEqual(untracked.takeInvalidated(), []);
      assert.ok(idleSource.client.isClosed, 'its reads would fill the cache again');
    });

    it('keeps connections and their keys through the loss of the leader', async () => {
      await start();
      const reader = await track('', 'GET a');
      leader.crash();
      await cluster.run(2 * boundMs);
      writer = new Reader(follower);
      assert.deepEqual(await invalidatedBy(reader, 'SET a 1'), ['a']);
      assert.equal(reader.client.isClosed, false);
    });

    it('empties caches but keeps connections while expired keys are removed slowly', async () => {
      await start();
      await send(writer, 'SET a 1 PX 500');
      const reader = await track('', 'GET a');
      const { requests } = follower.node?.replica ?? assert.fail();
      requests.removeExpired = () => new Promise(() => {});
      await cluster.run(2 * boundMs);
      assert.deepEqual([reader.takeInvalidated(), reader.client.isClosed], [['a'], false]);
    });

    it('closes the connections that may cache something on a node without a quorum', async () => {
      await start();
      const target = new Reader(follower);
      const redirected = await track(`REDIRECT ${await send(target, 'HELLO 3', 'CLIENT ID')}`, 'GET a');
      const [cached, broadcast, idle] = [await track('', 'GET a'), await track('BCAST'), await track('OPTIN', 'GET a')];
      isolate(follower);
      await cluster.run(boundMs);
      for (const reader of [cached, broadcast, target]) assert.deepEqual(reader.takeInvalidated(), [null]);
      const closed = [cached, broadcast, target, redirected, idle].map(({ client }) => client.isClosed);
      assert.deepEqual(closed, [true, true, true, true, false]);
    });

    it('lets nothing be cached while a peer serves the reads, and resumes afterwards', async () => {
      await start();
      const reader = await track('');
      cluster.world.network.setLink(leader.name, follower.name, 'lossy');
      await cluster.run(boundMs);
      await send(reader, 'GET a');
      assert.deepEqual(reader.received.slice(-2), [null, ['invalidate', ['a']]]);
      cluster.world.network.heal();
      await cluster.run(boundMs);
      await send(reader, 'GET b');
      assert.deepEqual(await invalidatedBy(reader), ['a']);
      assert.deepEqual(await invalidatedBy(reader, 'SET b 1'), ['b']);
    });

    it('closes them as soon as a frozen node resumes', async () => {
      await start();
      const reader = await track('', 'GET a');
      follower.incarnation?.pause();
      await cluster.run(boundMs);
      follower.incarnation?.resume();
      await cluster.run(1);
      assert.deepEqual([reader.takeInvalidated(), reader.client.isClosed], [[null], true]);
    });

    it('closes them when the node installs a snapshot', async () => {
      await start({ logKeepBytes: 4_096, logSegmentBytes: 4_096, checkpointBytes: 4_096 });
      // Only the snapshot can be the reason.
      await withThresholds({ 'redis.changeLagMs': 600_000 }, async () => {
        const reader = await track('', 'GET a');
        const { statesSent } = cluster.world.counts;
        isolate(follower);
        await send(writer, 'SET a 1');
        for (let i = 0; i < 60; i += 1) {
          await send(writer, `SET filler ${'x'.repeat(2_000)}`);
          await cluster.run(200);
        }
        cluster.world.network.heal();
        await cluster.settle();
        assert.equal(cluster.world.counts.statesSent, statesSent + 1);
        assert.deepEqual([reader.takeInvalidated(), reader.client.isClosed], [[null], true]);
      });
    });

    it('closes them when the node rebuilds its storage engine, and tracks again afterwards', async () => {
      await start();
      const [reader, idle] = [await track('', 'GET a'), await track('')];
      follower.damageEngine();
      await cluster.run(boundMs);
      assert.deepEqual([reader.takeInvalidated(), reader.client.isClosed], [[null], true]);
      await cluster.settle();
      await cluster.run(500);
      await send(idle, 'GET a');
      assert.deepEqual(await invalidatedBy(idle), []);
      assert.deepEqual(await invalidatedBy(idle, 'SET a 1'), ['a']);
    });

    it('keeps no stale value beyond the bound in simulated runs', async () => {
      const options = { workload: 'caching', nodes: 3, seconds: 5, faults: ['isolation', 'pause', 'delay'] } as const;
      await checkUntil(options, { invalidations: 20, auditedCacheEntries: 100 });
    });
  });
});
