/** An application that knows only Redis. `npm run prove -- redis-applications` takes more of them, and processes. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { RedisStore } from 'connect-redis';
import { MemoryStore } from 'express-session';
import { startRedisNode } from '../../packages/redis/test/redis-node.ts';
import { useServers } from '../../packages/session-store/test/servers.ts';
import { Balancer } from '../src/redis-applications/balancer.ts';
import { expressStores, serveExpress } from '../src/redis-applications/express.ts';
import { Visitor } from '../src/redis-applications/visitor.ts';
import { until } from '../src/waiting.ts';

const LIFETIME_MS = 1_000;

describe('Express with connect-redis', function () {
  this.timeout(60_000);
  const listen = useServers();

  it('keeps every session to its end, though the node that it asks goes away', async () => {
    await using first = await startRedisNode({ name: 'n1' });
    const join = [first.node.address];
    await using second = await startRedisNode({ name: 'n2', join });
    await using third = await startRedisNode({ name: 'n3', join });
    using balancer = await Balancer.start([second.port, third.port, first.port]);
    const store = await expressStores['connect-redis 11, redis 6']?.(`redis://127.0.0.1:${balancer.port}`);
    assert.ok(store instanceof RedisStore);
    const origin = await listen(createServer(serveExpress(store, LIFETIME_MS)));

    const visitors = ['ada', 'bob'].map((name) => new Visitor(origin, name, LIFETIME_MS));
    const end = new AbortController();
    const visits = Promise.all(visitors.map((visitor) => visitor.visit(end.signal)));
    await until('everybody has a session', async () => visitors.every(({ changes }) => changes > 0));
    // The balancer gave the client's only connection to this one.
    await third.node.stop();
    const goingOn = visitors.map((visitor) => {
      const { logouts } = visitor;
      return until('a logout without that node', async () => visitor.logouts > logouts);
    });
    await Promise.all(goingOn);
    end.abort();
    await visits;
    await Promise.all(visitors.map((visitor) => visitor.leave()));
    store.client.destroy();
    assert.deepEqual(
      visitors.flatMap(({ faults }) => faults),
      [],
    );
  });

  it('is told apart from an application whose users stay logged in', async () => {
    class Forgetful extends MemoryStore {
      override destroy(_id: string, done?: () => void): void {
        done?.();
      }
    }
    const origin = await listen(createServer(serveExpress(new Forgetful(), LIFETIME_MS)));
    const visitor = new Visitor(origin, 'ada', LIFETIME_MS);
    const end = new AbortController();
    const visit = visitor.visit(end.signal);
    await until('a fault is found', async () => visitor.faults.length > 0);
    end.abort();
    await visit;
    assert.equal(visitor.faults[0], 'ada is logged in after a logout');
  });
});
