/** The test of connect-redis. It starts a `redis-server`, which here is a node of Holdfast, or a proxy. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClusterProcess } from '../cluster-process.ts';
import { isThroughProxy } from '../redis-route.ts';
import type { Suite } from './suite.ts';
import { runVitest, vitest } from './vitest.ts';

const holdfast = fileURLToPath(new URL('../../../packages/cli/bin/holdfast.js', import.meta.url));

export const connectRedis: Suite = {
  name: 'connect-redis',
  program: vitest,
  hasOwnServer: true,
  async run(folder) {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-suite-'));
    try {
      await using cluster = isThroughProxy ? await ClusterProcess.start(1) : undefined;
      const role = cluster
        ? `proxy --node ${cluster.addresses}`
        : `start --data '${directory}/node' --listen 127.0.0.1:0`;
      // Asked for as `redis-server --port PORT …`, and killed by its process id.
      const start = `exec '${process.execPath}' '${holdfast}' ${role}`;
      const server = join(directory, 'redis-server');
      await writeFile(server, `#!/bin/sh\n${start} --redis "127.0.0.1:$2"\n`, { mode: 0o755 });
      const env = { PATH: `${directory}:${process.env.PATH}` };
      return await runVitest('connect-redis', folder, ['index_test.ts'], env);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  },
};
