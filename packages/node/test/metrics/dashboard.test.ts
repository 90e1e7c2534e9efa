import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { hasPromtool, promtoolRules } from '../../../../test-kit/src/promtool.ts';
import { ScrapedNodes, scrape } from '../../../../test-kit/src/scraped-nodes.ts';
import { skip } from '../../../../test-kit/src/skip.ts';

const file = fileURLToPath(new URL('../../../../deploy/grafana/holdfast.json', import.meta.url));

interface Panel {
  readonly title: string;
  readonly targets?: readonly { readonly expr: string }[];
}

describe('the Grafana dashboard', () => {
  const { panels } = JSON.parse(readFileSync(file, 'utf8')) as { readonly panels: readonly Panel[] };
  const queries = panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ title, expr })));

  it('shows metrics that nodes have', async () => {
    const nodes = await ScrapedNodes.start();
    try {
      const page = await scrape(nodes.first.http);
      const told = new Set([...page.matchAll(/^[a-z_]+/gm)].map(([name]) => name));
      // These have no series before the first Redis command, or without a memory budget, a quota or a policy.
      const optional = /^# TYPE (holdfast_(?:redis_commands|memory|quota|policy)_[a-z_]+) /gm;
      for (const [, name = ''] of page.matchAll(optional)) told.add(name);
      assert.ok(queries.length > 20);
      // The proxy's tests check the other queries.
      for (const { title, expr } of queries.filter(({ expr }) => !expr.includes('$proxy_job'))) {
        const names = expr.match(/\b(holdfast|process)_[a-z_]+/g) ?? [];
        assert.ok(names.length > 0, title);
        for (const name of names) assert.ok(told.has(name), `${title}: there is no ${name}`);
      }
    } finally {
      await nodes.stop();
    }
  });

  it('uses valid Prometheus queries', function () {
    if (!hasPromtool()) skip(this, 'requires promtool');
    const rules = queries.map(({ expr }, i) => ({
      record: `query_${i}`,
      expr: expr.replaceAll('$__rate_interval', '1m').replaceAll(/\$\w+/g, 'x'),
    }));
    assert.equal(promtoolRules('check', { groups: [{ name: 'dashboard', rules }] }), undefined);
  });
});
