// npm run prove -- library-overload: redis-py, go-redis and Lettuce send three times the capacity through HAProxy.
import { join } from 'node:path';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { memoryOf } from '../memory-of.ts';
import { Program } from '../program.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { mebibytes, print, seconds } from '../stress-tests/output.ts';
import type { Deployment } from './deployment.ts';
import { HoldfastDeployment, nodeMemoryMiB } from './holdfast-deployment.ts';
import { onHosts } from './hosts.ts';
import { cache, java, PATH, programs } from './install.ts';
import { ValkeyDeployment } from './valkey-deployment.ts';

/**
 * Each takes: URL, `long` or `default` timeouts, a script, an interval in ms, a count, and one key per connection. At
 * every interval, a connection is due to send an INCR of its key and the script. It pipelines all that is due.
 */
const libraries = {
  'redis-py': ['python', join(programs, 'pipelines.py')],
  'go-redis': [join(cache, 'go/send-pipelines')],
  Lettuce: [...java, 'example.Pipelines'],
};
/** It makes the store the bottleneck, even for Python. */
const script = 'for i = 1, 1500000 do end return 1';
const connectionsEach = 32;
const options = integerOptions({ seconds: 30 }, ['stores']);
const stores = chosen('stores', options.stores, { holdfast: HoldfastDeployment, valkey: ValkeyDeployment });
const overloadMs = 1_000 * options.seconds;
const balancer = '127.0.0.1:6379';

/** The scripts that the store can execute during the overload. */
async function capacityOf(deployment: Deployment): Promise<number> {
  const untilMs = performance.now() + overloadMs / 3;
  let count = 0;
  const send = async (): Promise<void> => {
    while (performance.now() < untilMs) if ((await deployment.call(balancer, 'EVAL', script, '0')) === '1') count += 1;
  };
  // Many, because each also waits for its handshake.
  await Promise.all(Array.from({ length: 2 * connectionsEach }, send));
  return 3 * count;
}

/** Each of the three libraries sends the whole capacity. */
async function overload(deployment: Deployment, capacity: number, timeouts: 'long' | 'default'): Promise<boolean> {
  print(`${deployment instanceof HoldfastDeployment ? 'Holdfast' : 'Valkey'}, ${timeouts} timeouts`);
  const count = Math.ceil(capacity / connectionsEach);
  const args = [`redis://:${deployment.replacements.TOKEN}@${balancer}`, timeouts, script, `${overloadMs / count}`];
  const [startMs, downBefore] = [performance.now(), deployment.markedDown];
  const senders = Object.entries(libraries).map(([name, command]) => {
    const keys = Array.from({ length: connectionsEach }, (_, at) => `${name}:${timeouts}:${at}`);
    return { name, keys, program: new Program([...command, ...args, `${count}`, ...keys], { env: { PATH } }) };
  });
  let [slowestMs, failedLogouts] = [0, 0];
  for (; !senders.every(({ program }) => program.hasEnded); await sleep(500)) {
    const sentMs = performance.now();
    if ((await deployment.call(balancer, 'DEL', 'session')) !== '0') failedLogouts += 1;
    slowestMs = Math.max(slowestMs, performance.now() - sentMs);
  }
  const [tookMs, markedDown] = [performance.now() - startMs, deployment.markedDown - downBefore];
  await deployment.settle();
  let isExact = true;
  for (const { name, keys, program } of senders) {
    const counters = (await deployment.call(balancer, 'MGET', ...keys)).split(',').map(Number);
    const excess = counters.reduce((sum, counter) => sum + Math.max(0, counter - count), 0);
    const failures = program.output.match(/^(failed|Exception|Traceback).*/gm) ?? [];
    print(
      `  ${name}: ${count * keys.length} increments, ${excess} too many, ${failures.length} failures ${failures[0] ?? ''}`,
    );
    isExact &&= failures.length === 0 && counters.every((counter) => counter === count);
  }
  const servers = deployment.hosts.flatMap((host) => deployment.serversOn(host));
  const peakBytes = Math.max(...servers.map(({ pid = 0 }) => memoryOf(pid, 'VmHWM')));
  print(`  took ${seconds(tookMs)}; slowest logout ${seconds(slowestMs)}, ${failedLogouts} failed`);
  print(`  HAProxy marked ${markedDown} servers down; peak memory ${mebibytes(peakBytes)}`);
  const isQuick = isSmoke || slowestMs <= 1_000;
  const isHealthy = markedDown + failedLogouts === 0 && isQuick && peakBytes <= nodeMemoryMiB * 2 ** 20;
  return isHealthy && (isExact || timeouts === 'default');
}

await onHosts(['valkey', 'node', 'python', 'java', 'go', 'go-libraries'], async (hosts) => {
  const results: boolean[] = [];
  for (const [, Store] of stores) {
    await using deployment = new Store(hosts);
    await deployment.open();
    // The first measurement includes the warm-up.
    const capacity = Math.max(await capacityOf(deployment), await capacityOf(deployment));
    if (Store === ValkeyDeployment) await overload(deployment, capacity, 'default');
    else results.push(await overload(deployment, capacity, 'long'), await overload(deployment, capacity, 'default'));
  }
  return results.every(Boolean);
});
