import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type EmbeddedNode, type NodeConfig, startNode } from '../src/index.ts';
import { recoverNode } from '../src/recovery/stopped-node.ts';

describe('two survivors that were both recovered', function () {
  this.timeout(60_000);
  const running: EmbeddedNode[] = [];
  const refusal = /was also recovered/;
  let root = '';

  const configOf = (name: string) => ({ name, dataDirectory: join(root, name), log: () => {} });
  const recover = (name: string) => recoverNode({ ...configOf(name), dropSessions: false, confirm: async () => true });
  const stopAll = () => Promise.all(running.splice(0).map((node) => node.stop()));

  async function start(name: string, config: Partial<NodeConfig> = {}): Promise<EmbeddedNode> {
    const node = await startNode({ ...configOf(name), join: [], backend: 'memory', ...config });
    running.push(node);
    return node;
  }

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'holdfast-rivals-'));
    const { address } = await start('n1', { listen: '127.0.0.1:0' });
    const second = await start('n2', { listen: '127.0.0.1:0', join: [address] });
    await second.client().store('a', 1);
    await stopAll();
    await Promise.all(['n1', 'n2'].map(recover));
  });
  afterEach(async () => {
    await stopAll();
    await rm(root, { recursive: true });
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
