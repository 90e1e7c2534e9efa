import assert from 'node:assert/strict';
import { join } from 'node:path';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import type { NodeConfig } from '../src/index.ts';
import { recoverNode } from '../src/recovery/stopped-node.ts';

describe('two survivors that were both recovered', () => {
  const { directory, start: startAs, stopAll } = useRealNodes({ backend: 'memory' });
  const refusal = /was also recovered/;
  const start = (name: string, config: Partial<NodeConfig> = {}) => startAs(name, { name, ...config });
  const recover = (name: string) =>
    recoverNode({
      dataDirectory: join(directory, name),
      log: () => {},
      dropSessions: false,
      confirm: async () => true,
    });

  beforeEach(async () => {
    const { address } = await start('n1', { listen: '127.0.0.1:0' });
    const second = await start('n2', { listen: '127.0.0.1:0', join: [address] });
    await second.client().store('a', 1);
    await stopAll();
    await Promise.all(['n1', 'n2'].map(recover));
  });

  it('refuse the later start, until that node is recovered again and the other is down', async () => {
    await start('n1');
    await assert.rejects(start('n2'), refusal);
    await stopAll();
    await assert.rejects(start('n2'), refusal);
    await recover('n2');
    await start('n1');
    await assert.rejects(start('n2'), refusal);
    await stopAll();
    await recover('n2');
    assert.equal((await (await start('n2')).client().get('a'))?.data, 1);
  });

  it('never both serve when they start at once', async () => {
    const outcomes = await Promise.allSettled([start('n1'), start('n2')]);
    assert.match(String(outcomes.find((outcome) => outcome.status === 'rejected')?.reason), refusal);
  });
});
