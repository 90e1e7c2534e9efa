import assert from 'node:assert/strict';
import { Meters } from '@holdfast/monitoring';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import { bytes } from '../../replica/test/messages.ts';
import { ClientHandler } from '../src/clients/client-handler.ts';
import { ClientListener } from '../src/clients/client-listener.ts';
import { TestClient, TestSink } from './client-fixtures.ts';
import { silentLog } from './silent-log.ts';
import { TestNetwork } from './test-network.ts';

export const emptyStatus = { clusterId: 'cluster', leader: null, term: 1, commitIndex: 1, nodes: [] };

export let clock: ManualClock;
let network: TestNetwork;
export let sink: TestSink;
export let handler: ClientHandler;
let clients: number;
export let meters: Meters;

/** Gives each test of the calling suite a new network and sink. */
export function useHandler(): void {
  beforeEach(() => {
    clock = new ManualClock();
    network = new TestNetwork(new ManualClock());
    sink = new TestSink();
    clients = 0;
    meters = new Meters(() => clock.monotonicMs());
  });
  afterEach(() => {
    handler.close();
    assert.equal(clock.pending, 0, 'no timer is left');
  });
}

export function serve(
  options: { token?: Uint8Array; loopback?: boolean; soon?: (run: () => void) => void } = {},
): void {
  const host = network.host('node', '127.0.0.1:7400', { loopback: options.loopback ?? true });
  handler = new ClientHandler({
    host,
    listener: new ClientListener(host),
    clock,
    soon: options.soon ?? queueMicrotask,
    clusterId: 'cluster',
    authenticator: authenticatorOf(options.token, { clock }),
    randomBytes: (size) => bytes(size, 9),
    log: silentLog,
    requests: testService(sink, { clock, meter: meters.requests, soon: options.soon ?? queueMicrotask }),
    welcome: () => ({ name: 'n1', logTimeMs: 77, leader: '127.0.0.1:7400', members: [], extensions: {} }),
  });
  handler.start();
}

export async function dial(): Promise<TestClient> {
  clients += 1;
  const host = network.host(`client-${clients}`);
  return new TestClient(await host.dial('127.0.0.1:7400', '/holdfast/client/1', {}), host.peerId);
}

export async function connect(settings: Partial<Pick<TestClient, 'secret' | 'extensions'>> = {}): Promise<TestClient> {
  const client = Object.assign(await dial(), settings);
  await client.hello();
  return client;
}
