// Tier: release
/** Follows the advice of each message about policies. `npm run prove -- wrong-policies` has the cases that take time. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { freePort } from '../../test-kit/src/free-port.ts';
import { isRedisInstalled, startRedisServer } from '../../test-kit/src/redis-server.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { adviceIn, paste, policyFindings } from '../src/policies/operator.ts';
import { logIn, type Shop, startShop, whileLoggingIn } from '../src/policies/shop.ts';

describe('the remedies for a wrong policy, under an application that sends SESSION.SETUSER', () => {
  let cluster: ClusterProcess;
  let shop: Shop;
  let redis: Redis;
  let port: number;
  const run = (line: string) => paste(cluster, line);
  const follow = (line: string) => whileLoggingIn(shop, () => run(line));

  before(async () => {
    port = await freePort();
    cluster = await ClusterProcess.start(1, ['--redis', `127.0.0.1:${port}`]);
    shop = await startShop(port);
    redis = new Redis({ port }).on('error', () => {});
    await run("holdfast policy set 'sess:*'");
  });
  after(async () => {
    redis?.disconnect();
    await shop?.[Symbol.asyncDispose]();
    await cluster?.[Symbol.asyncDispose]();
  });

  it('narrow a pattern that covers a queue', async () => {
    await redis.rpush('jobs', 'first');
    const wide = await follow("holdfast policy set '*'");
    await follow(adviceIn(wide, /"sess:\*" takes precedence/));
    await redis.lpop('jobs');
    await assert.rejects(redis.rpush('jobs', 'second'), /set a narrower policy and then remove this one/);

    const removal = adviceIn(await follow("holdfast policy set 'sess:*'"), /"\*" overlaps/);
    assert.equal(adviceIn(wide, /first set a narrower pattern/), removal);
    assert.doesNotMatch(await follow(removal), /warning/);
    assert.equal(await redis.rpush('jobs', 'second'), 1);
  });

  it('unblock the deleted keys, and restore the time', async () => {
    const browser = await logIn(shop, 'ann');
    await browser.get('/logout');
    const isLoggedIn = async () => {
      assert.equal((await browser.get('/adopting-login/ann')).status, 200);
      return (await browser.get('/user')).body === 'ann';
    };
    assert.equal(await isLoggedIn(), false);
    await follow("holdfast policy set 'sess:*' --stay-deleted 1s");
    await until('Ann logs in', isLoggedIn);
    await follow("holdfast policy set 'sess:*'");
    assert.deepEqual(await policyFindings(cluster), []);
  });

  it('import a deleted key again', async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    await using source = await startRedisServer();
    await source.redis.set('sess:imported', '{}');
    await redis.pipeline().set('sess:imported', '{}').del('sess:imported').exec();
    const importKeys = `holdfast import redis://127.0.0.1:${source.port} --again`;
    const expectExit10 = 'test $? = 10';
    assert.match(await run(`${importKeys}; ${expectExit10}`), /set the policy with --stay-deleted 1s/);
    await follow("holdfast policy set 'sess:*' --stay-deleted 1s");
    await until(
      'the key is imported',
      async () => {
        await follow(`${importKeys} || ${expectExit10}`);
        return (await redis.exists('sess:imported')) === 1;
      },
      30_000,
    );
    await follow("holdfast policy set 'sess:*'");
    assert.equal(await redis.get('sess:imported'), '{}');
  });

  it("remove oauth2-proxy's policy", async () => {
    await run("holdfast policy set '_oauth2_proxy-*[0-9a-f]'");
    const [finding] = await policyFindings(cluster);
    await follow(finding?.command ?? assert.fail());
    assert.deepEqual(await policyFindings(cluster), []);
  });

  it('avoid a removal that breaks the logins, and correct a mistyped pattern', async () => {
    await logIn(shop, 'bob');
    const refusal = await run("! holdfast policy remove 'sess:*'");
    await logIn(shop, 'bob');
    await run("holdfast policy remove 'sess:*' --force");
    await assert.rejects(logIn(shop, 'bob'), /no policy covers/);
    await run(adviceIn(await run("holdfast policy set '^sess:' --db 3"), /regular expression/));
    await logIn(shop, 'bob');
    await run(adviceIn(refusal, /--force/));
    await logIn(shop, 'bob');
  });

  it('take the database out of --redis-cache', async () => {
    const [node = assert.fail()] = cluster.nodes;
    const restart = async (...more: string[]) => {
      await node.stop();
      await node.start(['--redis', `127.0.0.1:${port}`, ...more]);
    };
    await run("holdfast policy set 'sess:*' --db 1");
    await restart('--redis-cache', '1:64M:1d');
    assert.match((await policyFindings(cluster))[0]?.text ?? '', /If the database holds sessions, remove it from/);
    await restart();
    assert.deepEqual(await policyFindings(cluster), []);
    await using second = await startShop(port, 1);
    await logIn(second, 'bob');
  });
});
