// BullMQ. A call succeeds once QueueEvents has delivered every event of its job, in order and only once.
import assert from 'node:assert/strict';
import { Queue, QueueEvents, Worker } from 'bullmq';
import { serveCalls } from './calls.mjs';
import { connection } from './connection.mjs';

// Bull uses the same key prefix, and the name `jobs`.
const name = 'tasks';

if (process.argv[2] === 'worker') {
  await new Worker(name, async ({ data }) => console.log(`ran ${data.job}`), { connection }).waitUntilReady();
  console.log('ready');
} else {
  const [queue, events] = [new Queue(name, { connection }), new QueueEvents(name, { connection })];
  const expected = ['added', 'waiting', 'active', 'completed'];
  const received = new Map();
  for (const event of expected) {
    events.on(event, ({ jobId }) => received.set(jobId, [...(received.get(jobId) ?? []), event]));
  }
  await events.waitUntilReady();
  serveCalls(async (job) => {
    const { id } = await queue.add('echo', { job });
    // `waitUntilFinished` also reads the job's state, which could hide a missed event.
    if (!received.get(id)?.includes('completed'))
      await new Promise((resolve) => events.once(`completed:${id}`, resolve));
    const sequence = received.get(id)?.join();
    received.delete(id);
    assert.ok(sequence === expected.join(), `the events were ${sequence}`);
  });
}
