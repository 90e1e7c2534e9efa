/** How fast the HTTP API is, beside the native client: the same stores and reads, as many at a time. */
import { Agent, request } from 'node:http';
import { Client } from '@holdfast/client';
import { ClusterProcess } from '../cluster-process.ts';
import { freePort } from '../free-port.ts';
import { print } from '../proofs/telling.ts';

const AT_ONCE = 64;
const SESSIONS = 1_000;

interface Rate {
  readonly what: string;
  readonly perSecond: number;
  readonly p99Ms: number;
  readonly failures: number;
}

/** Half of `count` requests store, and half read, through the first of three nodes. */
async function httpRates(count: number): Promise<readonly Rate[]> {
  await using cluster = await ClusterProcess.start(0);
  const port = await freePort();
  const first = await cluster.add(['--http', `127.0.0.1:${port}`]);
  for (let added = 0; added < 2; added += 1) await cluster.add(['--http', 'none']);
  await using client = new Client({ nodes: [first.address] });
  const agent = new Agent({ keepAlive: true, maxSockets: AT_ONCE });
  const ask = (method: string, id: string, body: string) =>
    new Promise<boolean>((resolve) => {
      const path = `/v1/sessions/${id}`;
      const headers = { 'content-length': Buffer.byteLength(body) };
      const asked = request({ agent, port, host: '127.0.0.1', method, path, headers }, (response) => {
        response.resume().once('end', () => resolve(response.statusCode === 200));
      });
      asked.once('error', () => resolve(false)).end(body);
    });
  const data = { cart: ['book', 'pen'], theme: 'dark', visits: 12, text: 'x'.repeat(200) };
  const text = JSON.stringify(data);
  const isDone = (promise: Promise<unknown>) => promise.then(Boolean, () => false);
  const ways = {
    HTTP: { store: (id: string) => ask('PUT', id, text), get: (id: string) => ask('GET', id, '') },
    'native client': {
      store: (id: string) => isDone(client.store(id, data)),
      get: (id: string) => isDone(client.get(id)),
    },
  };
  const rates: Rate[] = [];
  for (const [way, { store, get }] of Object.entries(ways)) {
    // Both ends compile their code first.
    await measure('', SESSIONS * 5, store);
    rates.push(await measure(`${way}, stores`, Math.ceil(count / 2), store));
    rates.push(await measure(`${way}, reads`, Math.floor(count / 2), get));
  }
  agent.destroy();
  return rates;
}

async function measure(what: string, count: number, run: (id: string) => Promise<boolean>): Promise<Rate> {
  const tookMs: number[] = [];
  let next = 0;
  let failures = 0;
  const work = async (): Promise<void> => {
    while (next < count) {
      const id = `session-${next++ % SESSIONS}`;
      const beganMs = performance.now();
      if (!(await run(id))) failures += 1;
      tookMs.push(performance.now() - beganMs);
    }
  };
  const beganMs = performance.now();
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const perSecond = (1_000 * count) / (performance.now() - beganMs);
  const p99Ms = tookMs.sort((a, b) => a - b)[Math.ceil(count * 0.99) - 1] ?? Number.NaN;
  return { what, perSecond, p99Ms, failures };
}

export async function proveHttpApi(requests: number): Promise<boolean> {
  const rates = await httpRates(requests);
  for (const { what, perSecond, p99Ms, failures } of rates) {
    print(`${what}: ${perSecond.toFixed(0)} a second, p99 ${p99Ms.toFixed(1)} ms, ${failures} failed`);
  }
  return rates.every(({ failures }) => failures === 0);
}
