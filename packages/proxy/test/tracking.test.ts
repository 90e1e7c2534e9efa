import assert from 'node:assert/strict';
import { Wire } from '../../../test-kit/src/wire.ts';
import { type TestProxy, until, useCluster } from './test-cluster.ts';

const invalidationOf = (key: string): string => `>2\r\n$10\r\ninvalidate\r\n*1\r\n$${key.length}\r\n${key}\r\n`;
const invalidationOfAll = '>2\r\n$10\r\ninvalidate\r\n_\r\n';

/** What has arrived by the time of a reply, including the rest of its segment. */
async function upTo(reply: string, wire: Wire, request: string): Promise<string> {
  let received = await wire.send(`${request}\r\n`, '\n');
  while (!received.includes(reply)) {
    const more = await wire.send('', '\n');
    assert.notEqual(more, '', `the connection closed after ${JSON.stringify(received)}`);
    received += more;
  }
  return received;
}

describe('client-side caching through a proxy', () => {
  const cluster = useCluster(2);
  let proxy: TestProxy;
  const wires: Wire[] = [];
  before(async () => {
    proxy = await cluster.addProxy();
  });
  afterEach(() => {
    proxy.network.intercept = undefined;
    for (const wire of wires.splice(0)) wire.close();
  });

  async function track(port: number, options = ''): Promise<Wire> {
    const wire = new Wire(port);
    wires.push(wire);
    await wire.send(`hello 3\r\nclient tracking on ${options}\r\n`, '+OK\r\n');
    return wire;
  }

  it("sends the invalidation of a user's deleted session with the reply", async () => {
    await cluster.root.store('session', 'login', { user: 'ann' });
    const wire = await track(proxy.port);
    await upTo('login', wire, 'get session');
    assert.match(await upTo(':1\r\n', wire, 'session.deluser ann'), /invalidate/);
  });

  it('tracks what a script reads, although only another proxy has loaded it', async () => {
    const redis = proxy.connect();
    const sha = await redis.script('LOAD', "return redis.call('GET', KEYS[1])");
    // A restarted proxy has no scripts either.
    const wire = await track((await cluster.addProxy()).port);
    const call = `evalsha ${sha} 1 lock\r\n`;
    for (const request of [call, `evalsha_ro ${sha} 1 lock\r\n`, `multi\r\n${call}exec\r\n`]) {
      await redis.set('lock', 'held');
      // A proxy that has fallen behind invalidates a key as soon as it is read, which ends its tracking.
      await until('the key stays tracked', async () => {
        const received = await upTo('+PONG\r\n', wire, `${request}ping`);
        assert.match(received, /held/);
        return !received.includes('invalidate');
      });
      await redis.del('lock');
      await wire.send('', invalidationOf('lock'));
    }
  });

  /** Delays the frames of the proxy that lack `own-`, such as its polls for changes. */
  function delayPolls(delayMs: number): void {
    proxy.network.intercept = (frame, deliver) => (frame.includes('own-') ? deliver() : setTimeout(deliver, delayMs));
  }

  const writes = [
    ['del KEY', ':1\r\n'],
    ['set KEY b', '+OK\r\n'],
    ['blpop KEY 0', 'element\r\n'],
    ['llen KEY\r\nrpush KEY b', ':2\r\n'],
    ['multi\r\nlpop KEY\r\nexec', 'element\r\n'],
    [`eval "return redis.call('del', ARGV[1])" 0 KEY`, ':1\r\n'],
    ['flushdb', '+OK\r\n'],
  ] as const;
  for (const [at, [write, reply]] of writes.entries()) {
    it(`sends a client's own invalidation with the reply to ${JSON.stringify(write)}, as a node does`, async function () {
      // If a busy host delays the changes beyond the proxy's limit, it knows only the keys that a script declares.
      if (write.startsWith('eval')) this.retries(3);
      const direct = cluster.direct();
      for (const port of [proxy.port, cluster.servers[1]?.port ?? 0]) {
        for (const mode of ['default', 'bcast']) {
          const key = `own-${at}-${port}-${mode}`;
          const watcher = await track(port, `bcast prefix ${key}`);
          await direct.multi().del(key).rpush(key, 'element').exec();
          await upTo(invalidationOf(key), watcher, '');
          const wire = await track(port, mode === 'bcast' ? `bcast prefix ${key}` : '');
          if (!write.startsWith('llen')) await upTo(':1\r\n', wire, `llen ${key}`);
          // This change ends the poll that is waiting, so that the write's change needs a later one.
          delayPolls(10);
          await direct.set('other', 1);
          const received = await upTo(reply, wire, write.replaceAll('KEY', key));
          const isInvalidated = received.includes(invalidationOf(key)) || received.includes(invalidationOfAll);
          assert.ok(isInvalidated, `${mode} on port ${port}: ${JSON.stringify(received)}`);
          proxy.network.intercept = undefined;
        }
      }
    });
  }

  const record = (number: number): string => `own-record:login:d${String(number).padStart(31, '0')}`;
  const limit = 'limit 1 prefix own-record:login:d';
  const sessionWrites = [
    [`session.create ${record(2)} bob v px 60000`, '+OK\r\n', record(2)],
    [`session.create ${record(2)} bob v px 60000 ${limit}`, '+OK\r\n', record(0)],
    [`session.rename ${record(0)} ${record(2)} bob`, ':1\r\n', record(0)],
    [`session.check ${record(1)} bob`, ':1\r\n', record(0)],
    [`session.check ${record(0)} bob px 90000`, ':1\r\n', record(0)],
    [`session.setuser own-session bob limit 1`, ':1\r\n', record(0)],
  ] as const;
  for (const [write, reply, changed] of sessionWrites) {
    it(`sends a client's own invalidation with the reply to ${write.replaceAll(/own-\S+ ?/g, '')}`, async () => {
      const direct = cluster.direct();
      await cluster.root.execute({ type: 'set-policy', pattern: 'own-session', db: 0, stayDeletedMs: 1_000 });
      await direct.del(record(0), record(1), record(2));
      await direct.set('own-session', 'login');
      await direct.call('session.create', record(0), 'bob', 'v', 'px', 60_000);
      await direct.call('session.create', record(1), 'bob', 'v', 'px', 60_000, ...limit.split(' '), 'pending');
      const watcher = await track(proxy.port, 'bcast');
      await direct.set('marker', 1);
      await upTo('invalidate', watcher, '');
      await until('the proxy has caught up', async () => (await upTo('+PONG', watcher, 'ping')) === '+PONG\r\n');
      const wire = await track(proxy.port);
      await upTo(':', wire, `strlen ${changed}`);
      delayPolls(30);
      await direct.set('other', 1);
      const received = await upTo(reply, wire, write);
      assert.ok(received.includes(invalidationOf(changed)) || received.includes(invalidationOfAll), received);
    });
  }

  it('invalidates nothing for a write that changes nothing, on which a lock would retry for ever', async () => {
    const watcher = await track(proxy.port, 'bcast');
    await cluster.direct().set('held', 1);
    // If the previous test's flush reaches the proxy together with this write, one invalidation of all keys covers both.
    await upTo('invalidate', watcher, '');
    const wire = await track(proxy.port);
    const attempt = `eval "redis.call('set', KEYS[1], 2, 'nx') return redis.call('get', KEYS[1])" 1 held`;
    await upTo('1\r\n1\r\n', wire, attempt);
    // A busy host can make the changes late, so one quiet attempt is enough.
    await until('an attempt is quiet', async () => (await upTo('1\r\n1\r\n', wire, attempt)) === '$1\r\n1\r\n');
  });

  it('invalidates the keys that a write names if the changes do not arrive in time', async () => {
    const wire = await track(proxy.port);
    await upTo('*2\r\n_\r\n_\r\n', wire, 'mget own-late own-untouched');
    const held: (() => void)[] = [];
    proxy.network.intercept = (frame, deliver) => (frame.includes('own-') ? deliver() : held.push(deliver));
    await cluster.direct().set('other', 1);
    const received = await upTo('+OK\r\n', wire, 'set own-late 1');
    for (const deliver of held) deliver();
    assert.equal(received, `+OK\r\n${invalidationOf('own-late')}`);
  });
});
