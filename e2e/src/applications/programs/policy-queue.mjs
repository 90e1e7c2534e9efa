// Adds jobs to a BullMQ queue beside its worker, and prints what becomes of each. A line on stdin starts a second round.
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';

const [port, jobs] = process.argv.slice(2).map(Number);
const connection = { host: '127.0.0.1', port };
const queue = new Queue('mail', { connection });
const worker = new Worker('mail', async ({ data }) => console.log(`ran ${data.job}`), { connection });
await worker.on('error', (error) => console.error(error.message)).waitUntilReady();

async function addJobs(first) {
  for (let job = first; job < first + jobs; job += 1) {
    await queue.add('send', { job }).then(
      () => console.log(`added ${job}`),
      (error) => console.log(`refused ${job} ${error.message}`),
    );
    // The worker empties the queue meanwhile.
    await setTimeout(100);
  }
  console.log('round over');
}

await addJobs(0);
await once(process.stdin, 'data');
await addJobs(jobs);
