import assert from 'node:assert/strict';
import { ManualClock, settled } from '../../../test-kit/src/manual-clock.ts';
import { ClientListener } from '../src/clients/client-listener.ts';
import { TestClient } from './client-fixtures.ts';
import { TestNetwork } from './test-network.ts';

describe('the native listener', () => {
  it('tells clients that the node is starting, and passes them on once it serves', async () => {
    const network = new TestNetwork(new ManualClock());
    const listener = new ClientListener(network.host('node', '127.0.0.1:7401'));
    const dial = async (name: string) =>
      new TestClient(await network.host(name).dial('127.0.0.1:7401', '/holdfast/client/1', {}));
    const early = await dial('early');
    await early.hello();
    assert.equal(early.refused?.code, 'NOT_READY');
    listener.explain('waiting for n2');
    const waiting = await dial('waiting');
    await waiting.hello();
    assert.deepEqual(waiting.refused, { code: 'NOT_READY', problem: 'this node is starting: waiting for n2' });
    const accepted: string[] = [];
    listener.open(({ remote }) => accepted.push(remote.peerId));
    const later = await dial('later');
    await settled();
    assert.deepEqual([accepted, later.refused], [['later'], undefined]);
  });
});
