// Tier: short
import assert from 'node:assert/strict';
import { Connection } from '../src/connections/connection.ts';
import { Connector, type ConnectorOptions } from '../src/connections/connector.ts';
import { NodeList } from '../src/failover/node-list.ts';
import { ClusterTime } from '../src/identity/cluster-time.ts';
import { systemEnvironment } from '../src/runtime/environment.ts';

describe('the connector', () => {
  const { open } = Connection;
  afterEach(() => {
    Connection.open = open;
  });

  it('dials again if a connection is lost between its handshake and its adoption', async () => {
    let dials = 0;
    Connection.open = async (_dialler, address) => {
      const welcome = { clusterId: 'c', logTimeMs: 1, extensions: {} };
      const opened = { address, welcome, identity: {}, openedAtMs: 0, memberAddresses: [], close: async () => {} };
      return { ...opened, draining: ++dials === 1 } as unknown as Connection;
    };
    const adopted = await new Promise<Connection>((onReady) => {
      const [environment, time] = [systemEnvironment(), new ClusterTime(() => 0)];
      const options = {
        environment,
        nodes: new NodeList(['a:1'], undefined),
        identity: () => ({}),
        time,
        events: { onReady },
      };
      new Connector(options as unknown as ConnectorOptions).ensureConnected();
    });
    assert.deepEqual([adopted.draining, dials], [false, 2]);
  });
});
