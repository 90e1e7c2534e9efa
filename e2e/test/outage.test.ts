/** Applications of every framework while their cluster is away: `npm run prove -- outage` takes longer, and processes. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { LocalCluster } from '../../packages/node/test/local-cluster.ts';
import { untakenDuring } from '../../packages/session-store/test/absent-client.ts';
import { useServers } from '../../packages/session-store/test/servers.ts';
import { applications } from '../src/outage/applications.ts';
import { liveThrough, type OutageReport } from '../src/outage/outage.ts';

describe('web applications', function () {
  this.timeout(60_000);
  const listen = useServers();

  it('live through an outage of the cluster, with all their sessions, and no rejection that ends a process', async () => {
    await using cluster = await LocalCluster.start();
    const client = cluster.client();
    await client.status();
    const running = await Promise.all(
      Object.entries(applications).map(async ([name, serve]) => {
        const listener = await serve({ client, prefix: `${name}:`, timeoutMs: 300 });
        return { name, origin: await listen(createServer(listener)) };
      }),
    );
    let reports: OutageReport[] = [];
    const untaken = await untakenDuring(async () => {
      const outage = { begin: () => cluster.loseQuorum(), end: () => cluster.restart(), lengthMs: 1_000 };
      reports = await liveThrough(running, outage);
    });
    assert.deepEqual(untaken, []);
    for (const { name, requests, unanswered, lost } of reports) {
      assert.ok(requests > 0, name);
      assert.deepEqual({ name, unanswered, lost }, { name, unanswered: 0, lost: 0 });
    }
  });
});
