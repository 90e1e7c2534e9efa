/** The test of connect-redis. It starts a `redis-server`, which here only waits, because a node or proxy has its port. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Suite } from './suite.ts';
import { runVitest, vitest } from './vitest.ts';

const COPY = 'holdfast_test.ts';

export const connectRedis: Suite = {
  name: 'connect-redis',
  program: vitest,
  port: 18_543,
  async run(folder) {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-suite-'));
    try {
      await writeFile(join(directory, 'redis-server'), '#!/bin/sh\nexec sleep 60\n', { mode: 0o755 });
      // The test writes 1,000 sessions one by one, and then counts them. With a lifetime of a second, that would assert a speed.
      const test = await readFile(join(folder, 'index_test.ts'), 'utf8');
      await writeFile(join(folder, COPY), test.replace('Date.now() + 1000)', 'Date.now() + 60_000)'));
      return await runVitest('connect-redis', folder, [COPY], { PATH: `${directory}:${process.env.PATH}` });
    } finally {
      await rm(join(folder, COPY), { force: true });
      await rm(directory, { recursive: true, force: true });
    }
  },
};
