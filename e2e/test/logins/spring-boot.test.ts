import assert from 'node:assert/strict';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { installSpring, javaDriver, runWithStarter, springVariants } from '../../src/logins/frameworks/spring.ts';
import { testPackages } from './package-tests.ts';
import { testTranscripts } from './transcript-tests.ts';

describe('logins for Spring Boot', function () {
  testPackages(this, springVariants);
  testTranscripts('Java', javaDriver);

  describe('a new secret for a login with two records', () => {
    const server = useRedisNode();
    const redis = server.connect();

    it("updates a record's ID, and creates no key for a record that has just ended", async function () {
      const reason = await installSpring();
      if (reason !== undefined) skip(this, reason);
      await runWithStarter('EndedRenewal', `redis://${server.host}:${server.port}`);
      const [key = '', ...others] = await redis.keys('shop:login:*');
      assert.deepEqual(others, []);
      assert.equal(JSON.parse((await redis.get(key)) ?? '').id, key.slice(-32));
      assert.ok((await redis.pttl(key)) > 0);
      assert.equal(await redis.call('SESSION.CHECK', key, 'ANN'), 1);
    });
  });
});
