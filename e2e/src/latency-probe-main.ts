/**
 * Gets and stores at an even pace, from a process of its own: node latency-probe-main.ts ADDRESS... An operation is
 * measured from when it was due: a cluster that stops for a while is seen as it is by those who come then. The request
 * `stop` ends the load, and returns the samples.
 */
import { Client } from '@holdfast/client';
import { inParallel, sleep } from '../../test-kit/src/waiting.ts';

/** One operation: when it was due (ms since 1970), and how long after that it was answered. */
export type Sample = readonly [dueAtMs: number, latencyMs: number];

const everyMs = 2;
const sessions = 1_000;
const dataBytes = 200;

const client = new Client({ nodes: process.argv.slice(2), timeoutMs: 60_000 });
const data = new Uint8Array(dataBytes);
const nowMs = () => performance.timeOrigin + performance.now();
const samples: Sample[] = [];
const open = new Set<Promise<void>>();
let isStopped = false;

async function measure(number: number, dueAtMs: number): Promise<void> {
  const id = `probe-${(number * 7) % sessions}`;
  // Every other one of each session is a store.
  await (number % 2 === 0 ? client.store(id, data) : client.get(id));
  samples.push([dueAtMs, nowMs() - dueAtMs]);
}

process.on('message', () => {
  isStopped = true;
});
await inParallel(sessions, 100, (number) => client.store(`probe-${number}`, data));
process.send?.('runs');
const startMs = nowMs();
for (let number = 0; !isStopped;) {
  // As many as are due by now: a timer is never late by just as much as it was set.
  for (; startMs + number * everyMs <= nowMs(); number += 1) {
    const one = measure(number, startMs + number * everyMs).finally(() => open.delete(one));
    open.add(one);
  }
  await sleep(everyMs);
}
await Promise.all(open);
// Disconnecting would cut off a message that is larger than the socket's buffer.
await new Promise((resolve) => process.send?.(samples, resolve));
await client.close();
process.disconnect();
