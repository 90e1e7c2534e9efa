import { createInterface } from 'node:readline';

/** Makes a call for each job ID on stdin. See library.ts. */
export function serveCalls(call) {
  createInterface(process.stdin).on('line', (job) =>
    call(job).then(
      () => console.log(`ok ${job}`),
      (error) => console.log(`failed ${job} ${error}`),
    ),
  );
  console.log('ready');
}
