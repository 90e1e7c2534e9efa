/** An application that knows only Redis. `npm run prove -- applications` takes more of them, and processes. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { RedisStore } from 'connect-redis';
import { MemoryStore } from 'express-session';
import { createClient } from 'redis';
import { startRedisNode } from '../../test-kit/src/redis-node.ts';
import { useServers } from '../../test-kit/src/stores/servers.ts';
import { sleep, until } from '../../test-kit/src/waiting.ts';
import { Counter } from '../src/applications/counter.ts';
import { type EventName, events } from '../src/applications/events.ts';
import { serveExpress } from '../src/applications/express.ts';
import { plainSite } from '../src/applications/site.ts';
import { type Stack, stacks } from '../src/applications/stacks.ts';
import { excessiveFaults, isDocumented, mayFailRequests } from '../src/applications/verdict.ts';
import { Findings, Visitor } from '../src/applications/visitor.ts';
import { Balancer } from '../src/balancer.ts';

const LIFETIME_MS = 1_000;

describe('Express with connect-redis', () => {
  const listen = useServers();

  it('keeps every session until it ends, although its node fails', async () => {
    await using first = await startRedisNode({ name: 'n1' });
    const join = [first.node.address];
    await using second = await startRedisNode({ name: 'n2', join });
    await using third = await startRedisNode({ name: 'n3', join });
    using balancer = await Balancer.start([second.port, third.port, first.port]);
    const client = createClient({ url: `redis://127.0.0.1:${balancer.port}` }).on('error', () => {});
    const store = new RedisStore({ client: await client.connect() });
    const site = plainSite(await listen(createServer(serveExpress(store, LIFETIME_MS))));

    const findings = new Findings();
    const visitor = new Visitor(site, findings, LIFETIME_MS);
    await visitor.logIn();
    const end = new AbortController();
    const visit = visitor.visit(end.signal, 20);
    // The balancer gave the client's only connection to this one.
    await third.node.stop();
    const { logouts } = findings;
    await until('a logout without that node', async () => findings.logouts > logouts);
    end.abort();
    await visit;
    await sleep(LIFETIME_MS + 2_000);
    await visitor.checkExpiry();
    client.destroy();
    assert.deepEqual(findings.faults, []);
  });

  it('is told apart from an application whose users stay logged in', async () => {
    class Forgetful extends MemoryStore {
      override destroy(_id: string, done?: () => void): void {
        done?.();
      }
    }
    const findings = new Findings();
    const visitor = new Visitor(
      plainSite(await listen(createServer(serveExpress(new Forgetful(), 60_000)))),
      findings,
      60_000,
    );
    await visitor.logIn();
    await visitor.logOut();
    assert.deepEqual(findings.faults, ['logout undone']);
  });

  it("is told apart from an application whose login keeps the guest's session ID", async () => {
    class Fixed extends MemoryStore {
      override regenerate(_request: unknown, done: () => void): this {
        done();
        return this;
      }
    }
    const findings = new Findings();
    const site = plainSite(await listen(createServer(serveExpress(new Fixed(), 60_000))));
    await new Visitor(site, findings, 60_000).logIn();
    assert.deepEqual(findings.faults, ['session fixation']);
  });
});

describe('the verdict of the stress test', () => {
  it('lets a request through the proxy fail only in an outage', () => {
    for (const stack of Object.values<Stack>(stacks)) {
      const names = Object.keys(events) as EventName[];
      for (const route of ['proxy', 'cluster'] as const) {
        const lenient = names.filter((event) => mayFailRequests({ stack, route }, event));
        assert.deepEqual(lenient, ['quorum', 'proxy-restart']);
      }
    }
  });

  it('excuses a logout only in an outage, and only for the stack that departs from its recipe', () => {
    const excusedIn = (step: string): string[] =>
      Object.entries<Stack>(stacks)
        .filter(([, stack]) => isDocumented({ stack, route: 'proxy' }, { step, fault: 'logged out' }))
        .map(([name]) => name);
    assert.deepEqual(excusedIn('quorum'), ['phpredis with the default lock wait']);
    assert.deepEqual(excusedIn('freeze'), []);
  });

  it('bounds how often an excused fault may occur', () => {
    const stack = stacks['phpredis with the default lock wait'];
    const limits = { 'increment doubled': 2, 'requests fail': 6, 'event missed': 20, 'lock held twice': 50 };
    for (const [fault, limit] of Object.entries(limits)) {
      const excessAt = (count: number): string[] => {
        const findings = Object.assign(new Findings(), { served: 100, events: 20 });
        if (fault === 'requests fail') findings.faults.push(fault);
        findings[fault === 'requests fail' ? 'failures' : 'faults'].push(...Array<string>(count).fill(fault));
        return excessiveFaults({ stack, concurrency: 3, findings }, 2);
      };
      const excess = `${fault} more than ${limit} times`;
      assert.deepEqual([excessAt(limit), excessAt(limit + 1)], [[], [excess]]);
      assert.equal(isDocumented({ stack, route: 'proxy' }, { step: 'quorum', fault: excess }), false);
    }
  });

  it('tells a lost or doubled increment from one whose outcome is unknown', async () => {
    const faultsOf = async (...replies: (number | Error)[]): Promise<string[]> => {
      const findings = new Findings();
      const counter = new Counter(async () => {
        const reply = replies.shift() ?? assert.fail();
        if (reply instanceof Error) throw reply;
        return reply;
      }, findings);
      while (replies.length > 0) await counter.count();
      return findings.faults;
    };
    assert.deepEqual(await faultsOf(1, new Error('timeout'), 2, 3), []);
    assert.deepEqual(await faultsOf(1, new Error('timeout'), 3, 4), []);
    assert.deepEqual(await faultsOf(1, 3, 4), ['increment doubled']);
    assert.deepEqual(await faultsOf(1, 2, 2, 3), ['increment lost']);
  });
});
