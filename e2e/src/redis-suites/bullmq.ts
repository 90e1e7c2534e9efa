/** BullMQ's default test suite, which uses ioredis. */
import type { Suite } from './suite.ts';
import { runVitest, vitest } from './vitest.ts';

export const bullmq: Suite = {
  name: 'bullmq',
  program: vitest,
  port: 6379,
  run(folder, port) {
    const files = process.env.BULLMQ_FILES?.split(',').map((name) => `tests/${name}.test.ts`) ?? [];
    const env = { REDIS_HOST: '127.0.0.1', REDIS_PORT: `${port}` };
    return runVitest('bullmq', folder, ['--no-file-parallelism', ...files], env);
  },
};
