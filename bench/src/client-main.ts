/** A client process: runs what the parent orders. Talks to the parent over the IPC channel. */
import type { ClientResponse, Order, RunReport } from './model.ts';
import { runArrivals } from './realistic/arrivals.ts';
import { Visitors } from './realistic/visitors.ts';
import { TrafficClient } from './traffic/client.ts';

let visitors: Visitors | undefined;
const traffic = new TrafficClient();

async function carryOut(order: Order): Promise<RunReport | undefined> {
  switch (order.type) {
    case 'load-visitors': {
      const { Client } = await import('@holdfast/client');
      visitors = new Visitors(new Client({ nodes: [order.address], timeoutMs: 60_000 }), order.keys);
      await visitors.load(order.inFlight);
      return undefined;
    }
    case 'run-visitors':
      if (visitors === undefined) throw new Error('no visitors were loaded');
      return runArrivals(visitors.request.bind(visitors), order);
    case 'prepare-traffic':
      await traffic.prepare(order.traffic);
      return undefined;
    case 'run-traffic':
      return runArrivals(() => traffic.request(), order);
    case 'close':
      return undefined;
  }
}

function respond(message: ClientResponse): void {
  process.send?.(message);
}

process.on('message', (order: Order) => {
  carryOut(order).then(
    (report) => {
      respond(report === undefined ? { type: 'done' } : { type: 'done', report });
      if (order.type === 'close') process.disconnect();
    },
    (error: unknown) =>
      respond({ type: 'failed', message: error instanceof Error ? (error.stack ?? error.message) : String(error) }),
  );
});
// Nobody to report to: the parent died.
process.on('disconnect', () => process.exit(0));
