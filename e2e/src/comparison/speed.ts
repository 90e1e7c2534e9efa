/** Throughput with 64 callers, and latency at a moderate load, each through the store's own client. */
import assert from 'node:assert/strict';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { quantile } from '../costs/timing.ts';
import type { EtcdClient } from '../etcd/client.ts';
import { run } from '../networks/site.ts';
import { type Route, ScheduledLoad } from '../slow-nodes/scheduled-load.ts';

export const CALLERS = 64;
const KEYS = 10_000;
const VALUE_BYTES = 512;
const MODERATE_PER_SECOND = 1_500;

type Kind = 'set' | 'get';

export interface SpeedClient extends AsyncDisposable {
  /** Runs a closed loop for about that long. Writes come first. */
  perSecond(kind: Kind, seconds: number): Promise<number>;
  /** Sends equally many writes and reads at a moderate rate. */
  latenciesMs(seconds: number): Promise<number[]>;
}

export const speedMetrics = [
  'writes a second',
  'reads a second',
  'median at 1,500 requests a second, ms',
  'p99 at 1,500 requests a second, ms',
];

/** Each measurement follows an unmeasured run, in which Node.js compiles the code. */
export async function measureSpeed(client: SpeedClient, seconds: number): Promise<string[]> {
  const rates: string[] = [];
  for (const kind of ['set', 'get'] as const) {
    await client.perSecond(kind, seconds);
    rates.push((await client.perSecond(kind, seconds)).toFixed(0));
  }
  await client.latenciesMs(seconds);
  const latenciesMs = await client.latenciesMs(3 * seconds);
  return [...rates, ...[0.5, 0.99].map((share) => quantile(latenciesMs, share).toFixed(1))];
}

export async function etcdSpeed(client: EtcdClient): Promise<SpeedClient> {
  const load = { callers: CALLERS, keys: KEYS, valueBytes: VALUE_BYTES };
  await client.createKeys(load);
  return {
    perSecond: async (kind, seconds) =>
      (await client.load({ ...load, seconds, writeShare: Number(kind === 'set') })).length / seconds,
    latenciesMs: async (seconds) =>
      (await client.load({ ...load, seconds, writeShare: 0.5, perSecond: MODERATE_PER_SECOND })).map(
        (us) => us / 1_000,
      ),
    [Symbol.asyncDispose]: () => client.kill(),
  };
}

/** For a client in this process. */
export async function routeSpeed(route: Route): Promise<SpeedClient> {
  const value = 'v'.repeat(VALUE_BYTES);
  // These are the keys of valkey-benchmark.
  const keys = Array.from({ length: KEYS }, (_, key) => `key:${String(key).padStart(12, '0')}`);
  await inParallel(KEYS, CALLERS, async (at) => void (await route.write(keys[at] ?? '', value)));
  return {
    async perSecond(kind, seconds) {
      const endMs = performance.now() + 1_000 * seconds;
      let count = 0;
      await inParallel(CALLERS, CALLERS, async () => {
        for (; performance.now() < endMs; count += 1) {
          const key = keys[Math.floor(Math.random() * KEYS)] ?? '';
          assert.ok(await (kind === 'set' ? route.write(key, value) : route.read(key)));
        }
      });
      return count / seconds;
    },
    async latenciesMs(seconds) {
      const load = new ScheduledLoad(route, MODERATE_PER_SECOND);
      await sleep(1_000 * seconds);
      await load.stop();
      assert.deepEqual(load.failures, []);
      return load.latenciesMs;
    },
    [Symbol.asyncDispose]: () => route[Symbol.asyncDispose](),
  };
}

/**
 * A JavaScript client cannot saturate Valkey, so `valkey-benchmark` measures the throughput.
 * @param benchmark that program, with the arguments that reach the store
 */
export async function redisSpeed(route: Route, benchmark: readonly string[]): Promise<SpeedClient> {
  // The program takes a number of commands instead of a time, so each run is sized by the one before.
  const rates = { set: 10_000, get: 20_000 };
  return {
    ...(await routeSpeed(route)),
    async perSecond(kind, seconds) {
      const load = ['-t', kind, '-c', CALLERS, '-d', VALUE_BYTES, '-r', KEYS, '-n', Math.ceil(rates[kind] * seconds)];
      const output = await run([...benchmark, ...load.map(String), '--csv']);
      rates[kind] = Number(
        /^"[GS]ET","([\d.]+)"/m.exec(output)?.[1] ?? assert.fail('valkey-benchmark printed no rate'),
      );
      return rates[kind];
    },
  };
}
