import { checkUntil } from './run-seeds.ts';

describe('CLIENT REPLY in a simulated cluster', () => {
  it('keeps a shared connection in step through failovers, on nodes and proxies', async () => {
    const faults = ['isolation', 'crash', 'timeout'] as const;
    await checkUntil({ workload: 'queues', nodes: 3, proxies: 1, seconds: 8, faults }, { suppressedLogouts: 8 });
  });
});
