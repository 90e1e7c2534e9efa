/**
 * Noninterference: everything that a scoped token observes is the same whether or not another one is active. So the other
 * has no effect on it, and is not visible to it.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import fc from 'fast-check';
import type { Scope } from '../../../packages/protocol/src/index.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { EmbeddedCluster, type Rights, type TokenHolder } from './embedded-cluster.ts';
import { keysIn, tenantSteps } from './tenant-steps.ts';

const seed = Number(process.env.SEED ?? 1);
const stepsPerRun = Number(process.env.STEPS ?? 200);

const pairs: Readonly<Record<string, readonly [Scope, Scope]>> = {
  prefixes: [
    { prefix: 'app:', db: 0 },
    { prefix: 'aé:', db: 0 },
  ],
  databases: [
    { prefix: '', db: 0 },
    { prefix: '', db: 1 },
  ],
  both: [
    { prefix: 'app:', db: 1 },
    { prefix: 'app:', db: 10 },
  ],
};

interface Tenant extends TokenHolder {
  readonly scope: Scope;
  readonly otherScope: Scope;
}

/** Without times, access counts and revisions, which come from the cluster's clock and one shared counter. */
function comparable(value: unknown): string {
  const text = JSON.stringify(value ?? null, (field, each) =>
    /At$|[rR]evision$|^accessCount$/.test(field) ? undefined : each,
  );
  return text.replace(/revision \d+/g, 'revision');
}

/** Subscribes to everything on both nodes. The result ends that, and returns what has arrived. */
async function listen({ native, redis, connectRedis, scope }: Tenant): Promise<() => Promise<unknown>> {
  const watch = native.watch();
  await watch.begin();
  const subscribers = await Promise.all(
    [0, 1].map(async (nodeIndex) => {
      const connection = connectRedis(nodeIndex);
      const received: Record<string, string[]> = { '*': [], '__key*': [] };
      connection.on('pmessage', (pattern, channel, message) => received[pattern]?.push(`${channel} ${message}`));
      await connection.ping();
      await connection.psubscribe('*', '__key*');
      await connection.subscribe(`${scope.prefix}k0`);
      return { connection, received };
    }),
  );
  return async () => {
    const end = `${scope.prefix}end`;
    await redis.set(end, '');
    await redis.publish(end, end);
    const events: string[] = [];
    for await (const { type, id } of watch) {
      if (id.endsWith(end)) break;
      events.push(`${type} ${id}`);
    }
    for (const { connection, received } of subscribers) {
      await until(
        'the last messages arrive',
        async () => Object.values(received).every((all) => all.at(-1)?.endsWith(` ${end}`)),
        30_000,
      );
      await connection.unsubscribe(`${scope.prefix}k0`);
      await connection.punsubscribe('*', '__key*');
      connection.disconnect();
    }
    return { events, messages: subscribers.map(({ received }) => received) };
  };
}

describe('scoped tokens', () => {
  const cluster = new EmbeddedCluster();
  before(async () => {
    await cluster.start(2);
    // Keys need a policy to have users. Its time is shorter than the pause between steps, so that runs do not differ.
    for (const db of [0, 1, 10])
      await cluster.root.native.execute({ type: 'set-policy', pattern: '*', db, stayDeletedMs: 1 });
  });
  after(() => cluster.stop());

  /** Runs the steps of those tenants that are given, and returns what each has observed. */
  async function observe(tenants: readonly (Tenant | undefined)[], program: readonly number[][]): Promise<unknown[][]> {
    await cluster.root.redis.flushall();
    const clientId = `${randomBytes(16).toString('hex')}:${cluster.root.native.clusterNowMs()! - 60_000}`;
    const endings = await Promise.all(tenants.map((tenant) => tenant && listen(tenant)));
    const observed: unknown[][] = [[], []];
    for (const [at, [who = 0, kind = 0, n = 0, first = 0, second = 0]] of program.entries()) {
      const tenant = tenants[who % 2];
      if (tenant === undefined) continue;
      const pick = (choice: number) => (choice % 4 === 0 ? tenant.otherScope : tenant.scope);
      const requestId = `${clientId}:${1 + (n % 3)}`;
      const steps = tenantSteps(tenant, { scopes: [pick(first), pick(second)], n, requestId, value: `step ${at}` });
      const step = steps[kind % steps.length]!;
      observed[who % 2]?.push(`${at} ${step}: ${comparable(await step().catch(String))}`);
      await delay(2);
    }
    for (const [i, tenant] of tenants.entries()) {
      observed[i]?.push(comparable(await tenant?.native.list({}, { withData: true })), await endings[i]?.());
    }
    return observed;
  }

  for (const [index, [name, scopes]] of Object.entries(pairs).entries()) {
    it(`that differ in ${name} neither see nor affect each other (seed ${seed})`, async () => {
      const [a, b] = await Promise.all(
        scopes.map(async (scope, i): Promise<Tenant> => {
          const rights = { role: 'app', db: scope.db, ...(scope.prefix !== '' && { prefix: scope.prefix }) } as const;
          return { ...(await cluster.createToken(`${name}${i}`, rights)), scope, otherScope: scopes[1 - i]! };
        }),
      );
      const step = fc.array(fc.nat(), { minLength: 5, maxLength: 5 });
      const program = fc.sample(step, { seed: seed * 3 + index, numRuns: stepsPerRun, unbiased: true });
      const together = await observe([a, b], program);
      assert.deepEqual(together[0], (await observe([a, undefined], program))[0]);
      assert.deepEqual(together[1], (await observe([undefined, b], program))[1]);
      const refused = together.flat().filter((line) => /outside the scope/.test(String(line))).length;
      assert.ok(refused > 0 && refused < stepsPerRun / 2, `${refused} steps were refused`);
    });
  }

  it('keep user limits and logouts when another scope has more sessions of that user than are tracked', async () => {
    const { native: noisy } = await cluster.createToken('noisy', { role: 'app', prefix: 'noisy:' });
    const { native: quiet } = await cluster.createToken('quiet', { role: 'app', prefix: 'quiet:' });
    await Promise.all(Array.from({ length: 1_010 }, (_, i) => noisy.store(`noisy:${i}`, i, { user: 'ada' })));
    for (const id of ['quiet:1', 'quiet:2', 'quiet:3']) {
      await quiet.store(id, id, { user: 'ada', userLimit: { sessions: 2, whenFull: 'drop-oldest' } });
    }
    assert.deepEqual((await quiet.list({ user: 'ada' })).items.map(({ id }) => id).sort(), ['quiet:2', 'quiet:3']);
    // `left` asks for another pass, because a session may have moved. It does not reveal the other scope's count.
    assert.deepEqual(await quiet.execute({ type: 'delete-by-user', user: 'ada' }), { deleted: 2, left: 1 });
    assert.deepEqual(await quiet.execute({ type: 'delete-by-user', user: 'ada' }), { deleted: 0, left: 0 });
    assert.equal(await noisy.deleteByUser('ada'), 1_010);
    assert.equal((await cluster.root.native.check()).equal, true);
  });

  for (const count of [3, 1_010]) {
    it(`cannot see, count or delete ${count} Redis sessions of another scope's user of the same name`, async () => {
      const user = `lin${count}`;
      const logIn = async (name: string, rights: Partial<Rights>, keys: readonly string[]) => {
        const { redis } = await cluster.createToken(`${name}${count}`, { role: 'app', ...rights });
        await Promise.all(keys.map((key) => redis.set(key, 'login')));
        await Promise.all(keys.map((key) => redis.call('session.setuser', key, user)));
        return redis;
      };
      const many = Array.from({ length: count }, (_, i) => `many:${count}:${i}`);
      const [first, second, third] = [`few:${count}:1`, `few:${count}:2`, `few:${count}:3`];
      const other = await logIn('many', { prefix: 'many:' }, many);
      const inPrefix = await logIn('few', { prefix: 'few:' }, [first, second]);
      const inDatabase = await logIn('few-in-db', { db: 1 }, [first, second]);
      for (const redis of [inPrefix, inDatabase]) {
        assert.deepEqual(keysIn(await redis.call('session.list', user)), [first, second]);
        await redis.set(third, 'login');
        assert.equal(await redis.call('session.setuser', third, user, 'LIMIT', 3, 'REJECT'), 1);
        assert.equal(await redis.call('session.deluser', user, 'EXCEPT', third), 2);
        await redis.set(`${first}b`, 'login');
        assert.equal(await redis.call('session.setuser', `${first}b`, user, 'LIMIT', 1), 1);
        assert.deepEqual(keysIn(await redis.call('session.list', user)), [`${first}b`]);
        assert.equal(await redis.call('session.deluser', user), 1);
      }
      for (const command of ['session.list', 'session.deluser']) {
        await assert.rejects(inPrefix.call(command, user, 'PREFIX', 'many:'), /NOPERM/);
        assert.deepEqual(await inDatabase.call(command, user, 'PREFIX', 'many:'), command === 'session.list' ? [] : 0);
      }
      for (const name of [user, '']) await assert.rejects(inPrefix.call('session.setuser', many[0]!, name), /NOPERM/);
      assert.deepEqual(keysIn(await other.call('session.list', user)), many.toSorted());
      assert.equal(await other.call('session.deluser', user), count);
    });
  }

  it('share user names with unscoped callers, who can log a user out everywhere', async () => {
    const { native } = await cluster.createToken('shared', { role: 'app', prefix: 'shared:' });
    await native.store('shared:1', 1, { user: 'grace' });
    assert.equal(await cluster.root.native.deleteByUser('grace'), 1);
  });

  it('apply a write once when it is repeated with the token that replaced theirs', async () => {
    const requestId = `${randomBytes(16).toString('hex')}:1`;
    for (const name of ['old', 'new']) {
      const { native } = await cluster.createToken(name, { role: 'app', prefix: 'once:' });
      assert.equal((await native.increment('once:1', 'n', { create: true, requestId }))?.value, 1);
    }
  });

  it('list only the Redis connections of their scope', async () => {
    const { redis } = await cluster.createToken('lister', { role: 'read', prefix: 'lister:' });
    assert.deepEqual(String(await redis.client('LIST')).match(/user=\S+/g), ['user=lister']);
  });
});
