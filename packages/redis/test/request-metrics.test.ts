import assert from 'node:assert/strict';
import { startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';

describe('request metrics of the Redis listener', () => {
  it('count reads that are pipelined with a write as reads', async () => {
    await using server = await startRedisNode({ http: { listen: '127.0.0.1:0' } });
    await new Wire(server.port).end(`INCR n\r\n${'GET n\r\n'.repeat(20)}`);
    const page = await until('the write is counted', async () => {
      const text = await (await fetch(`http://${server.node.http}/metrics`)).text();
      return /operation="txn",outcome="ok"\} [1-9]/.test(text) ? text : undefined;
    });
    assert.match(page, /^holdfast_requests_total\{operation="txn",outcome="ok"\} 1$/m);
  });
});
