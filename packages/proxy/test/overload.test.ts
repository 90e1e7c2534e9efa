// Tier: short
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { withThresholds } from '@holdfast/base';
import { lua } from '../../redis/src/lua/engine.ts';
import { useCluster } from './test-cluster.ts';

/** Makes every script take at least this long. The duration of a Lua loop would depend on the CPU and the JIT compiler. */
function slowDownScripts(durationMs: number): Disposable {
  const run = lua.run.bind(lua);
  const slowed = mock.method(lua, 'run', (...args: Parameters<typeof run>) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
    return run(...args);
  });
  return { [Symbol.dispose]: () => slowed.mock.restore() };
}

describe('proxies that send more than a node admits', () => {
  const cluster = useCluster(1);
  const connect = (count: number) =>
    Promise.all(Array.from({ length: count }, async () => (await cluster.addProxy()).connect()));

  it('have other commands pass their slow scripts', async () => {
    using _slow = slowDownScripts(3);
    const script = "return redis.call('incr', KEYS[1])";
    const [clients, direct] = [await connect(12), cluster.direct()];
    await Promise.all([direct.ping(), ...clients.map((client) => client.del('jobs'))]);
    await withThresholds({ 'redis.slowRunMs': 1, 'redis.slowRunBudgetMs': 1, 'redis.proxyHoldMs': 5 }, async () => {
      const jobs = clients.map((client) => client.eval(script, 1, 'jobs'));
      await Promise.race(jobs);
      const ahead = await direct.incrby('jobs', 0);
      assert.equal(new Set(await Promise.all(jobs)).size, 12);
      assert.equal(await direct.get('jobs'), '12');
      assert.ok(ahead <= 8, `${ahead} scripts ran first`);
    });
  });

  it('apply each large write once, however often it is handed back', async () => {
    const clients = await connect(6);
    const pairs = Array.from({ length: 40 }, (_, at) => [`part:${at}`, 'value']).flat();
    await withThresholds({ 'frontend.admissionBytes': 64, 'redis.proxyHoldMs': 1, 'redis.writtenKeys': 8 }, () =>
      Promise.all(clients.flatMap((client) => [client.append('text', 'x'.repeat(500)), client.mset(pairs)])),
    );
    assert.equal(await clients[0]?.strlen('text'), 3_000);
  });
});
