// Bull, with callers that wait for their results.
import assert from 'node:assert/strict';
import Queue from 'bull';
import { serveCalls } from './calls.mjs';

const queue = new Queue('jobs', process.env.REDIS_URL);
if (process.argv[2] === 'worker') {
  queue.process(async ({ data: { job } }) => {
    console.log(`ran ${job}`);
    return { job };
  });
}
serveCalls(async (job) => assert.deepEqual(await (await queue.add({ job })).finished(), { job }));
