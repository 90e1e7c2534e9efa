// Tier: short
import assert from 'node:assert/strict';
import { addressOf, closeHosts, dialling, directly, listening, protocol } from '../../../test-kit/src/hosts.ts';
import { ManualTime } from '../../../test-kit/src/manual-time.ts';
import { lookUp, type NameSources } from '../src/dns-lookup.ts';
import type { Family } from '../src/families.ts';
import { NameResolver, SLOW_LOOKUP_MS } from '../src/names.ts';

const failure = (code: string): Error => Object.assign(new Error(code), { code });
const never = new AbortController().signal;

interface Call {
  readonly resolve: (addresses: readonly string[]) => void;
  readonly reject: (error: Error) => void;
  readonly name: string;
  readonly signal: AbortSignal;
}

/** A resolver whose lookups end only when the test says so. */
function manualResolver(): { resolver: NameResolver; calls: Call[]; last: () => Call } {
  const calls: Call[] = [];
  const resolver = new NameResolver(
    (name, signal) => new Promise((resolve, reject) => calls.push({ name, signal, resolve, reject })),
  );
  return { resolver, calls, last: () => calls.at(-1) ?? assert.fail('no lookup has started') };
}

describe('the name resolver', () => {
  async function withKnownName(): Promise<ReturnType<typeof manualResolver>> {
    const manual = manualResolver();
    const first = manual.resolver.resolve('n1');
    manual.last().resolve(['10.0.0.1']);
    await first;
    return manual;
  }

  it('starts one lookup for each name, and answers one name while many others are slow', async () => {
    const { resolver, calls, last } = manualResolver();
    for (let round = 0; round < 100; round++) void resolver.resolve(`${round < 50 ? 'dead' : 'DEAD'}-${round % 10}`);
    assert.equal(calls.length, 10);
    const healthy = resolver.resolve('n1');
    last().resolve(['10.0.0.1']);
    assert.deepEqual(await healthy, ['10.0.0.1']);
  });

  it('looks up no IP address', async () => {
    const { resolver, calls } = manualResolver();
    assert.deepEqual(await Promise.all([resolver.resolve('::1'), resolver.resolve('10.0.0.1')]), [
      ['::1'],
      ['10.0.0.1'],
    ]);
    assert.equal(calls.length, 0);
  });

  it('prefers a prompt answer to the last known address', async () => {
    const { resolver, last } = await withKnownName();
    const moved = resolver.resolve('n1');
    last().resolve(['10.0.0.2']);
    assert.deepEqual(await moved, ['10.0.0.2']);
  });

  it('uses the last known address while a lookup is slow, and then the result of that lookup', async () => {
    using time = new ManualTime();
    const { resolver, calls, last } = await withKnownName();
    const slow = resolver.resolve('n1');
    await time.advance(SLOW_LOOKUP_MS);
    assert.deepEqual(await slow, ['10.0.0.1']);
    assert.deepEqual(await resolver.resolve('n1'), ['10.0.0.1']);
    assert.equal(calls.length, 2);
    last().resolve(['10.0.0.2']);
    await new Promise(setImmediate);
    const failing = resolver.resolve('n1');
    last().reject(failure('EAI_AGAIN'));
    assert.deepEqual(await failing, ['10.0.0.2']);
  });

  it('forgets the address of a name that no longer exists', async () => {
    const { resolver, last } = await withKnownName();
    for (const code of ['ENOTFOUND', 'EAI_AGAIN']) {
      const gone = resolver.resolve('n1');
      last().reject(failure(code));
      await assert.rejects(gone, { code });
    }
  });

  it('cancels its lookups when the last user leaves', () => {
    const { resolver, last } = manualResolver();
    const [first, second] = [resolver.retain(), resolver.retain()];
    void resolver.resolve('dead');
    first();
    first();
    assert.equal(last().signal.aborted, false);
    second();
    assert.equal(last().signal.aborted, true);
  });

  it('lets members and clients dial localhost, and clients dial [::]', async () => {
    try {
      const server = await listening();
      server.handle(protocol, () => {}, { anyone: true });
      for (const dialler of [await dialling(), directly()]) {
        const channel = await dialler.dial(addressOf(server).replace('127.0.0.1', 'localhost'), protocol, {});
        assert.equal(channel.remote.peerId, server.peerId);
      }
      // As on a host without IPv6, nothing answers at ::1.
      await directly().dial(addressOf(server).replace('127.0.0.1', '[::]'), protocol, {});
    } finally {
      await closeHosts();
    }
  });
});

describe('a lookup', () => {
  interface Machine {
    readonly hosts?: string;
    /** Null stands for a system without `/etc/resolv.conf`. */
    readonly config?: string | null;
    readonly env?: NameSources['env'];
    readonly families?: readonly Family[];
    /** By `name`, `name/family` or `server/family`: addresses, an error code, or `silent`. Other names do not exist. */
    readonly zone?: Readonly<Record<string, readonly string[] | string>>;
    readonly system?: readonly string[];
  }

  /** @returns the addresses or the error code, and the sources that were asked, in order */
  async function on(machine: Machine, name: string): Promise<{ result: unknown; queried: string[] }> {
    const { hosts, config = '', env = {}, families = [4, 6], zone = {}, system } = machine;
    const queried = new Set<string>();
    const sources: NameSources = {
      read: (path) => (path === '/etc/hosts' ? hosts : (config ?? undefined)),
      env,
      families: () => families,
      hostname: () => 'host',
      async query({ name: full, server }, family, signal) {
        queried.add(full);
        const entry = zone[`${server}/${family}`] ?? zone[`${full}/${family}`] ?? zone[full] ?? 'ENOTFOUND';
        if (entry === 'silent') await new Promise((resolve) => signal.addEventListener('abort', resolve));
        if (typeof entry === 'string') throw failure(entry);
        return entry.filter((address) => address.includes(':') === (family === 6));
      },
      async system() {
        queried.add('getaddrinfo');
        return system ?? Promise.reject(failure('ENOTFOUND'));
      },
    };
    return { result: await lookUp(name, never, sources).catch(({ code }) => code), queried: [...queried] };
  }

  it('finds names and aliases in the hosts file, and localhost anywhere, without a query', async () => {
    const hosts = '# 10.0.0.9 n1\nfd00::1\tn1\n10.0.0.1 N1.example n1 # n2\n10.0.0.10 n10\n';
    assert.deepEqual(await on({ hosts }, 'n1'), { result: ['10.0.0.1', 'fd00::1'], queried: [] });
    assert.deepEqual(await on({ hosts }, 'n1.example'), { result: ['10.0.0.1'], queried: [] });
    assert.deepEqual(await on({ hosts }, 'localhost'), { result: ['127.0.0.1', '::1'], queried: [] });
    assert.equal((await on({ hosts }, 'n2')).result, 'ENOTFOUND');
  });

  it('tries the search domains before or after the name, by ndots', async () => {
    const config = 'domain old\nsearch a b # c\noptions edns0 ndots:2\n';
    const order = async (name: string, env = {}) => (await on({ config, env }, name)).queried.join(' ');
    assert.equal(await order('n.x'), 'n.x.a n.x.b n.x getaddrinfo');
    assert.equal(await order('n.x.y'), 'n.x.y n.x.y.a n.x.y.b getaddrinfo');
    assert.equal(await order('n.'), 'n. getaddrinfo');
    assert.equal(await order('n.x', { LOCALDOMAIN: 'e', RES_OPTIONS: 'ndots:1' }), 'n.x n.x.e getaddrinfo');
    assert.deepEqual(await on({ config, zone: { 'n.a': 'ESERVFAIL', 'n.b': ['10.0.0.1'] } }, 'n'), {
      result: ['10.0.0.1'],
      queried: ['n.a', 'n.b'],
    });
  });

  it('calls neither getaddrinfo nor another search domain after a timeout', async () => {
    const machine = { config: 'search a b', zone: { 'n.a': 'ETIMEOUT', 'n.b': ['10.0.0.1'] }, system: ['10.0.0.2'] };
    assert.deepEqual(await on(machine, 'n'), { result: 'EAI_AGAIN', queried: ['n.a', 'n'] });
  });

  for (const code of ['ESERVFAIL', 'EREFUSED', 'ECONNREFUSED', 'ETIMEOUT'])
    it(`asks the next server before the next domain after ${code}, also if the other family has an answer`, async () => {
      const config = 'nameserver 10.0.0.53\nnameserver fd00::53 # spare\nsearch a b';
      const zone = { '10.0.0.53/4': code, 'n.a': ['10.0.0.1', 'fd00::1'], 'n.b': ['10.0.0.2'] };
      assert.deepEqual(await on({ config, zone, families: [4] }, 'n'), { result: ['10.0.0.1'], queried: ['n.a'] });
    });

  it('goes on to the next search domain if a server denies the name for one family and refuses the other', async () => {
    const zone = { 'n.a/6': 'EREFUSED', 'n.b': ['10.0.0.1'] };
    assert.deepEqual((await on({ config: 'search a b', zone }, 'n')).result, ['10.0.0.1']);
  });

  it('leaves to getaddrinfo the names that DNS promptly denies, and all names on other systems', async () => {
    const system = ['10.0.0.2'];
    assert.deepEqual(await on({ system }, 'n.local'), { result: system, queried: ['n.local', 'getaddrinfo'] });
    assert.deepEqual(await on({ system, config: null }, 'n'), { result: system, queried: ['getaddrinfo'] });
  });

  it('does not wait for a family whose queries get no answer', async () => {
    assert.deepEqual((await on({ zone: { n: ['10.0.0.1'], 'n/6': 'silent' } }, 'n')).result, ['10.0.0.1']);
  });

  it('goes on to the next search domain if only a family that the machine lacks gets no answer', async () => {
    const zone = { 'n.a/6': 'silent', 'n.b/6': 'silent', 'n.b': ['10.0.0.1'], 'gone.a/6': 'silent' };
    const machine: Machine = { config: 'search a b', families: [4], zone };
    assert.deepEqual((await on(machine, 'n')).result, ['10.0.0.1']);
    assert.equal((await on(machine, 'gone')).result, 'ENOTFOUND');
  });

  it('returns the addresses that the machine can reach, or else all', async () => {
    const zone = { both: ['fd00::1', '10.0.0.1'], old: ['10.0.0.1'] };
    assert.deepEqual((await on({ zone, families: [6] }, 'both')).result, ['fd00::1']);
    assert.deepEqual((await on({ zone, families: [4] }, 'both')).result, ['10.0.0.1']);
    assert.deepEqual((await on({ zone, families: [6] }, 'old')).result, ['10.0.0.1']);
  });
});
