/**
 * Ports below those that the system hands out: there nobody gets by chance the port of a node that is down for a moment,
 * though other tests run meanwhile.
 */
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

const LOWEST = 12_000;
/** A port looks free while its node starts or is down, so `scripts/test-queue.mjs` gives its lanes disjoint ranges. */
const [range = 0, ranges = 1] = process.env.HOLDFAST_TEST_PORT_RANGE?.split('/').map(Number) ?? [];
const PORTS = Math.floor(10_000 / ranges);

/** Each process begins elsewhere. */
let turn = randomInt(PORTS);

/** A port of this machine that nobody has at the moment; another one each time. */
export async function freePort(): Promise<number> {
  for (let tried = 0; tried < PORTS; tried += 1) {
    turn = (turn + 1) % PORTS;
    const index = range * PORTS + turn;
    // Every other thousand is left out: a node answers HTTP 1,000 above its port.
    const port = LOWEST + index + 1_000 * Math.floor(index / 1_000);
    if (await isFree(port)) return port;
  }
  throw new Error(`no port from ${LOWEST} on is free`);
}

export function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, freePort));
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
