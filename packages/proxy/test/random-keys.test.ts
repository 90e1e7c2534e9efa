// Tier: short
import assert from 'node:assert/strict';
import { useCluster } from './test-cluster.ts';

const pairsOf = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, at) => [`${prefix}${at}`, 'v']).flat();

describe('RANDOMKEY', () => {
  const cluster = useCluster(1);

  it('reaches the whole scope of each token, while they take turns in one database', async () => {
    const proxy = await cluster.addProxy();
    const tenants = await Promise.all(
      ['a', 'b'].map(async (name) => {
        const password = await cluster.createToken(name, { role: 'app', prefix: `${name}:` });
        const redis = proxy.connect({ password });
        await redis.mset(pairsOf(`${name}:`, 400));
        return { name, redis, picked: new Set<string>() };
      }),
    );
    for (let call = 0; call < 200; call += 1)
      for (const { redis, picked } of tenants) picked.add(String(await redis.randomkey()));
    for (const { name, picked } of tenants) {
      assert.ok([...picked].every((key) => key.startsWith(`${name}:`)));
      assert.ok(picked.size > 100, `${picked.size} different keys`);
    }
  });

  it('does not favor the keys of a short last page', async () => {
    const redis = cluster.direct({ db: 1 });
    await redis.mset(pairsOf('key:', 33));
    const counts = new Map<string | null, number>();
    for (let call = 0; call < 200; call += 1) {
      const key = await redis.randomkey();
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
    assert.ok(Math.max(...counts.values()) < 50, `one key came ${Math.max(...counts.values())} times`);
  });
});
