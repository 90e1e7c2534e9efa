import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeMetrics } from '@holdfast/http/metrics';
import { hasPromtool, promtool } from '../../../../test-kit/src/promtool.ts';
import { numberIn, ScrapedNodes, scrape } from '../../../../test-kit/src/scraped-nodes.ts';
import { skip } from '../../../../test-kit/src/skip.ts';

describe('/metrics', () => {
  let nodes: ScrapedNodes;
  before(async () => {
    nodes = await ScrapedNodes.start();
    const client = nodes.first.client();
    await client.store('session-1', { user: 'ada' }, { ttlMs: 60_000 });
    await client.get('session-1');
    await client.get('session-2');
    await client.regenerate('session-1', 'session-3');
  });
  after(() => nodes.stop());

  it("reports client activity and the node's state", async () => {
    const page = await scrape(nodes.first.http);
    assert.equal(numberIn(page, 'holdfast_requests_total{operation="store",outcome="ok"}'), 1);
    assert.equal(numberIn(page, 'holdfast_requests_total{operation="get",outcome="NOT_FOUND"}'), 1);
    assert.equal(numberIn(page, 'holdfast_read_duration_seconds_count'), 2);
    assert.equal(numberIn(page, 'holdfast_read_duration_seconds_bucket{le="+Inf"}'), 2);
    assert.equal(numberIn(page, 'holdfast_sessions'), 1);
    assert.ok(numberIn(page, 'holdfast_tombstones') > 0 && numberIn(page, 'holdfast_tombstone_memory_bytes') > 0);
    assert.equal(numberIn(page, 'holdfast_voters_up'), 2);
    assert.ok(numberIn(page, 'holdfast_log_sync_duration_seconds_sum') > 0);
  });

  it('has exactly the labels that the definitions declare for the manual', async () => {
    const client = nodes.first.client();
    const limits = { sessionsMax: 10, sizeBytesMax: null, evictAfterMs: null };
    await client.execute({ type: 'set-quota', prefix: 'session-', db: 0, ...limits });
    await client.execute({ type: 'set-policy', pattern: 'session-*', db: 0, stayDeletedMs: 60_000 });
    const page = await scrape(nodes.first.http);
    const compared = nodeMetrics.filter(({ name, type, labels }) => {
      const line = new RegExp(`^${name}${type === 'histogram' ? '_bucket' : ''}[{ ].*`, 'm').exec(page)?.[0];
      const served = Array.from(line?.matchAll(/[{,](\w+)="/g) ?? [], ([, label]) => label);
      if (line !== undefined) assert.deepEqual(served.sort(), labels.toSorted(), name);
      return served.length > 0;
    });
    assert.ok(compared.length >= 20, `only ${compared.length} metrics have labels`);
  });

  it("follows Prometheus's conventions", async function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
    assert.equal(promtool(['check', 'metrics'], await scrape(nodes.first.http)), undefined);
  });

  it('answers without a majority, and while the node waits for one to start', async () => {
    const { first, second } = nodes;
    await second.stop();
    while (numberIn(await scrape(first.http), 'holdfast_has_leader') !== 0) await sleep(50);
    await first.stop();
    const starting = new AbortController();
    const started = nodes.restartFirst(starting.signal);
    let page = '';
    while (!page.includes('holdfast_node_info{node="n1"')) page = await scrape(first.http).catch(() => sleep(50, ''));
    assert.equal(numberIn(page, 'holdfast_serving'), 0);
    starting.abort();
    await assert.rejects(started, { code: 'NOT_READY' });
  });
});
