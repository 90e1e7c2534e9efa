/** What a tenant may attempt, on its own keys and on those of another. */
import type { Scope } from '../../../packages/protocol/src/index.ts';
import { idOf } from '../../../packages/redis/src/values/ids.ts';
import type { TokenHolder } from './embedded-cluster.ts';

export interface Choices {
  /** The scopes that the two keys are taken from. */
  readonly scopes: readonly [Scope, Scope];
  /** Varies names and options. */
  readonly n: number;
  /** Both tenants use the same ones. */
  readonly requestId: string;
  readonly value: string;
}

/** The keys in a reply to SESSION.LIST, without their times. */
export function keysIn(reply: unknown): string[] {
  return (reply as [string][]).map(([key]) => key).sort();
}

export function tenantSteps(
  { native, redis, http }: TokenHolder,
  { scopes: [first, second], n, requestId, value }: Choices,
): readonly (() => Promise<unknown>)[] {
  const [key, key2] = [`${first.prefix}k${n % 5}`, `${second.prefix}k${(n + 1) % 5}`];
  const binaryKey = Buffer.concat([Buffer.from(key), Buffer.of(0xff)]);
  const [id, id2] = [idOf(first.db, Buffer.from(key)), idOf(second.db, Buffer.from(key2))];
  const user = `user${n % 2}`;
  const labels = {
    user,
    tags: ['tag'],
    userLimit: { sessions: 2, whenFull: n % 3 === 0 ? 'reject' : 'drop-oldest' },
  } as const;
  const filter = [
    {},
    { user },
    { tag: 'tag' },
    { prefix: id.slice(0, 1) },
    { prefix: id },
    { prefix: '\u0011' },
    { prefix: '\u0010' },
  ][n % 7]!;
  const path = `/v1/sessions/${encodeURIComponent(id)}`;
  const json = async (what: string, body?: unknown) => (await http(what, body)).json;
  return [
    () => native.store(id, { value }, { user, tags: ['tag'] }),
    () => native.store(id, { value }, labels),
    () => native.store(id, { value }, { requestId }),
    () => native.take(id, { requestId }),
    async () => native.save(id, (await native.meta(id))?.revision ?? 1, { set: { value } }, { labels }),
    () =>
      native.txn({
        guards: [{ type: 'exists', id: id2 }],
        thenDo: [{ type: 'delete', ids: [id] }],
        elseDo: [{ type: 'store', id, data: { value }, ...labels }],
      }),
    () => native.get(id),
    () => native.regenerate(id, id2),
    () => native.increment(id, 'count', { create: true }),
    () => native.delete([id, id2]),
    () => native.deleteByUser(user),
    () => native.deleteMatching(filter),
    () => native.list(filter, { withData: true, limit: 2 }),
    () => native.count(filter),
    () => native.stats(),
    async () => (await native.status()).nodes.map(({ sessions }) => sessions),
    () => json(`PUT ${path}?user=${user}&userLimit=1&whenFull=drop-oldest`, { value }),
    () => json(`PUT ${path}?user=${user}&requestId=${requestId}`, { value }),
    () => json(`GET ${path}`),
    () => json('GET /v1/sessions?withData=true'),
    () => json(`GET /v1/count?user=${user}`),
    () => json(`DELETE /v1/sessions?user=${user}`),
    () => native.setUser(id, user, { userLimit: labels.userLimit }),
    () => native.execute({ type: 'revoke-keys', user, ...first, exceptId: id2 }),
    () => redis.set(key, value),
    () => redis.set(key, value).then(() => redis.call('session.setuser', key, user)),
    () => redis.call('session.setuser', key, user, 'LIMIT', 1, ...(n % 3 === 0 ? ['REJECT'] : [])),
    async () => keysIn(await redis.call('session.list', user)),
    async () => keysIn(await redis.call('session.list', user, 'PREFIX', key.slice(0, 1 + (n % 4)))),
    () => redis.call('session.create', key, user, value, 'PX', 600_000),
    () =>
      redis.call('session.create', key, user, value, 'PX', 600_000, 'LIMIT', 1, 'PREFIX', key.slice(0, 1 + (n % 4))),
    () => redis.call('session.check', key, user),
    () => redis.call('session.rename', key, key2, user),
    async () => keysIn(await redis.call('session.list', user, 'WITHVALUES')),
    () => redis.call('session.endothers', user, 'PREFIX', `${key}login:`, 'CALLER', key2, user),
    () => redis.call('session.deluser', user),
    () => redis.call('session.deluser', user, 'PREFIX', key.slice(0, 1 + (n % 4)), 'EXCEPT', key2),
    () => redis.set(binaryKey, value),
    () => redis.mset(key, value, key2, value),
    () => redis.mget(key, key2, binaryKey),
    () => redis.rename(key, key2),
    () => redis.move(key, second.db),
    () => redis.copy(key, key2, 'DB', second.db, 'REPLACE'),
    () => redis.multi().del(key).zadd(key, n, value).zunionstore(key2, 1, key).exec(),
    () => redis.multi().del(key).rpush(key, key2).sort(key, 'ALPHA', 'GET', '*', 'GET', '*->value').exec(),
    () => redis.sort(key, 'ALPHA', 'STORE', key2),
    () => redis.multi().hset(key, 'field', value).del(key2).exec(),
    () => redis.eval("return redis.call('getset', ARGV[1] .. ARGV[2], ARGV[3])", 0, first.prefix, `k${n % 5}`, value),
    () => redis.eval("redis.pcall('select', ARGV[1]) return redis.pcall('get', ARGV[2])", 0, first.db, key),
    () => redis.eval("return redis.call('keys', '*')", 0),
    () => redis.eval("return redis.call('publish', ARGV[1], ARGV[2])", 0, key, value),
    () => redis.keys(n % 2 === 0 ? '*' : `${first.prefix}*`),
    () => redis.scan(0, 'COUNT', 100),
    () => redis.dbsize(),
    () => redis.eval("redis.pcall('select', ARGV[1]) return redis.call('scan', 0, 'count', 100)", 0, first.db),
    () =>
      redis.eval(
        "redis.pcall('select', ARGV[1]) return redis.call(ARGV[2])",
        0,
        first.db,
        n % 2 ? 'flushall' : 'dbsize',
      ),
    async () => redis.evalsha(String(await redis.script('LOAD', "return redis.call('get', ARGV[1])")), 0, key),
    () => redis.call('eval_ro', "return redis.call('mget', ARGV[1], ARGV[2])", 0, key, key2),
    () => redis.multi().set(key, value).dbsize().keys('*').publish(key2, value).exec(),
    () => redis.pubsub('NUMPAT'),
    async () => (await redis.randomkey()) === null,
    () => redis.info('keyspace'),
    () => (n % 2 === 0 ? redis.flushdb() : redis.flushall()),
    () => redis.publish(key, value),
    () => redis.publish(`__keyevent@${first.db}__:expired`, key),
    () => redis.pubsub('CHANNELS'),
    () => redis.pubsub('NUMSUB', `${first.prefix}k0`),
  ];
}
