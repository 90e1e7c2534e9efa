// Tier: short
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { Redis } from 'ioredis';
import { type TestProxy, useCluster } from './test-cluster.ts';

const marker = 'the text of the script';
const source = `return redis.call(ARGV[1], KEYS[1]) -- ${marker}`;
const sha = createHash('sha1').update(source).digest('hex');

describe('scripts through a proxy', () => {
  const cluster = useCluster(2);
  let proxy: TestProxy;
  let redis: Redis;
  let direct: Redis;
  before(async () => {
    proxy = await cluster.addProxy();
    [redis, direct] = [proxy.connect(), cluster.direct()];
  });
  beforeEach(async () => {
    proxy.network.intercept = undefined;
    await redis.eval(source, 1, 'n', 'del');
  });

  /** Leaves the script with the proxy alone, as after a restart of the nodes. */
  const forgetOnNodes = () => direct.script('FLUSH');

  /** A busy leader may defer any request, which is then repeated with its texts. So this judges only the first frame. */
  async function startsWithText(send: () => Promise<unknown>): Promise<boolean> {
    const frames: Buffer[] = [];
    proxy.network.intercept = (frame, deliver) => {
      if (frame.includes(marker) || frame.includes(sha)) frames.push(frame);
      deliver();
    };
    await send();
    return (frames[0] ?? assert.fail('no script was sent')).includes(marker);
  }

  it('travel without their text, from the second call on', async () => {
    assert.equal(await startsWithText(() => redis.eval(`${source}, changed`, 1, 'n', 'incr')), true);
    assert.equal(await startsWithText(() => redis.eval(source, 1, 'n', 'incr')), false);
    assert.equal(await startsWithText(() => redis.evalsha(sha, 1, 'n', 'incr')), false);
    assert.equal(await startsWithText(() => redis.multi().eval(source, 1, 'n', 'incr').exec()), false);
    assert.equal(await startsWithText(() => redis.call('eval_ro', source, 1, 'n', 'get')), false);
    assert.equal(await direct.get('n'), '4');
  });

  it('run once and in order on a leader that lacks them, which then keeps them', async () => {
    for (const batch of [redis.pipeline(), redis.multi()]) {
      await direct.del('n');
      await forgetOnNodes();
      const replies = await batch.incr('n').evalsha(sha, 1, 'n', 'incr').incr('n').exec();
      assert.deepEqual(replies?.flat(), [null, 1, null, 2, null, 3]);
      assert.deepEqual(await direct.script('EXISTS', sha), [1]);
    }
  });

  it('read on a node that lacks them', async () => {
    await forgetOnNodes();
    assert.equal(await redis.call('evalsha_ro', sha, 1, 'n', 'exists'), 0);
  });

  it('run once if the reply is lost, and the retry finds no script', async () => {
    proxy.network.loseReplyTo(sha, async () => (await direct.get('n')) !== null && forgetOnNodes());
    assert.equal(await redis.evalsha(sha, 1, 'n', 'incr'), 1);
    assert.equal(await direct.get('n'), '1');
  });

  it("may have the first line that Upstash's libraries write", async () => {
    for (const options of ['flags=allow-key-locking', 'script_name=limit', 'script_name=limit flags=allow-key-locking'])
      assert.equal(await redis.eval(`#!lua ${options}\nreturn redis.call('set', KEYS[1], 1)`, 1, 'n'), 'OK');
  });

  it('fail alone if nobody has them', async () => {
    const replies = await redis.pipeline().incr('n').evalsha('0'.repeat(40), 0).evalsha(sha, 1, 'n', 'incr').exec();
    assert.deepEqual(
      replies?.map(([error, reply]) => error?.message.split(' ')[0] ?? reply),
      [1, 'NOSCRIPT', 2],
    );
  });

  it("stay within the caller's scope", async () => {
    const tenant = proxy.connect({ password: await cluster.createToken('tenant', { role: 'app', prefix: 't:' }) });
    const undeclared = "return redis.call('incr', ARGV[1])";
    assert.equal(await tenant.eval(undeclared, 0, 't:n'), 1);
    await assert.rejects(tenant.eval(undeclared, 0, 'n'), /NOPERM/);
  });
});
