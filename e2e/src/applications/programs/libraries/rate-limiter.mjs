// rate-limiter-flexible. Each job is a user who may make one request, and has run once for each point that this has cost.
import assert from 'node:assert/strict';
import Redis from 'ioredis5';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { serveCalls } from './calls.mjs';

const limiter = new RateLimiterRedis({ storeClient: new Redis(process.env.REDIS_URL), points: 1, duration: 600 });
serveCalls(async (job) => {
  await limiter.consume(job);
  const refusal = await limiter.consume(job).then(
    () => assert.fail('the second request was allowed'),
    (reason) => reason,
  );
  if (refusal instanceof Error) throw refusal;
  for (let point = 1; point < refusal.consumedPoints; point += 1) console.log(`ran ${job}`);
});
