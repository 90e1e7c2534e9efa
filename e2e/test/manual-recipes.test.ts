// Tier: short
/** The settings that users copy from the manual are those that `npm run prove -- applications`, `logouts` and `logins` run. */
import assert from 'node:assert/strict';
import { blockNames, frameworkPages, readFromClone, recipe } from '../src/applications/recipes.ts';
import { routesOf, type Stack, stacks } from '../src/applications/stacks.ts';
import { aspNetBlocks } from '../src/aspnet-core/application.ts';
import { channelsBlocks } from '../src/logins/frameworks/django-channels.ts';
import { frameworks as packages } from '../src/logins/frameworks/index.ts';
import { fastApiBlocks } from '../src/logins/frameworks/python-api.ts';
import { railsBlocks } from '../src/logins/frameworks/rails.ts';
import { blocksOf } from '../src/logouts/framework.ts';
import { frameworks } from '../src/logouts/frameworks.ts';
import { oauth2ProxyBlocks } from '../src/oauth2-proxy/returning-users.ts';

describe('the recipes', () => {
  it('configure every application of the stress test, on each of its routes', () => {
    for (const stack of Object.values<Stack>(stacks)) {
      for (const route of routesOf(stack)) {
        const code = recipe(stack.blocks, route);
        assert.match(code, /TOKEN/);
        assert.equal(code.includes('26379'), route === 'sentinel', code);
        if (route === 'cluster')
          assert.match(code + recipe(stack.file === '.env' ? ['laravel-database'] : [], route), /cluster/i);
      }
    }
  });

  it('have no code block that no stress test runs', () => {
    const used = Object.values<Stack>(stacks).flatMap(({ blocks }) => blocks);
    used.push(...Object.values(frameworks).flatMap(blocksOf));
    used.push(...aspNetBlocks, ...oauth2ProxyBlocks);
    used.push(...railsBlocks, ...channelsBlocks, ...fastApiBlocks);
    used.push(...Object.values(packages).flatMap(({ files }) => Object.values(files).flat()));
    // Laravel writes this block to a further file.
    used.push('laravel-database');
    assert.deepEqual(
      [...blockNames].filter((name) => !used.includes(name)),
      [],
    );
    const others = ['using/redis-applications', 'reference/redis-routes', 'reference/cluster-clients'];
    for (const page of [...frameworkPages, ...others.map((name) => `docs/${name}.md`)]) {
      assert.deepEqual(readFromClone(page).match(/^```(?!sh$)\w+$/gm), null, `${page}: unnamed blocks`);
    }
  });

  it('leave failover to the proxy, except for two that must retry in an outage or a restart', () => {
    // phpredis's read timeout outlasts the proxy's, so it plays no part in a failover.
    const retrying = Object.entries<Stack>(stacks).filter(([, { blocks }]) =>
      /catch|retry|max_retries|reconnect|timeout/i.test(recipe(blocks, 'proxy').replace(/read_timeout=10\b/, '')),
    );
    assert.deepEqual(
      retrying.map(([name]) => name),
      ['oauth2-proxy', 'MediaWiki'],
    );
  });
});
