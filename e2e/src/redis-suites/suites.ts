import { bullmq } from './bullmq.ts';
import { connectRedis } from './connect-redis.ts';
import { ioredis } from './ioredis.ts';
import { redisPy } from './redis-py.ts';
import type { Suite } from './suite.ts';
import { valkey } from './valkey.ts';

export const suites: readonly Suite[] = [connectRedis, ioredis, redisPy, valkey, bullmq];
export const suiteNames: readonly string[] = suites.map(({ name }) => name);
