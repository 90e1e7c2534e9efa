import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { listenAt } from '@holdfast/frontend';
import { Meters } from '@holdfast/monitoring';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { MetricsPage } from '../../http/src/metrics/metrics.ts';
import { AddressProbes } from '../src/status/address-probes.ts';
import { canConnect } from '../src/status/can-connect.ts';
import { processGauges } from '../src/status/process-gauges.ts';
import { TestNetwork } from './test-network.ts';

describe('probes of advertised addresses', () => {
  it('report an IPv6 address of an IPv4 listener after two failures, until it is corrected', async () => {
    const server = createServer((socket) => socket.destroy()).unref();
    const listening = await listenAt(server, '127.0.0.1:0');
    const advertised = listening.replace('127.0.0.1', '[::1]');
    const [clock, meters] = [new ManualClock(), new Meters(() => 0)];
    let connecting = Promise.resolve(false);
    const connect = (address: string) => {
      connecting = canConnect(address);
      return connecting;
    };
    const process = { http: () => null, memoryBytes: () => 0, backupEveryMs: undefined, canConnect: connect };
    const probes = new AddressProbes({ clock, meters, process, host: new TestNetwork(clock).host('p1') });
    const page = new MetricsPage({ meters, gauges: () => ({ process: processGauges(), member: undefined }) });
    const probe = async (address: string) => {
      const member = { nodeId: 1, name: 'n1', peerId: 'p1', address };
      probes.poll([{ member, role: 'leader', descriptor: undefined, isFresh: true, isUp: true }]);
      await connecting;
      await clock.pass(5_000);
      return page.text().match(/(?<=^holdfast_advertised_address_reachable).+/gm);
    };
    assert.equal(await probe(advertised), null);
    assert.deepEqual(await probe(advertised), [`{address="${advertised}"} 0`]);
    assert.deepEqual(await probe(listening), [`{address="${listening}"} 1`]);
    assert.equal(await canConnect('127.0.0.1:99999'), false);
    server.close();
  });
});
