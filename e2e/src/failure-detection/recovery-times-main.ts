/** Measures the longest wait of small requests while the node that a client and a proxy use is frozen or cut off. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { quantile, timed } from '../costs/timing.ts';
import { markdownTable } from '../markdown-table.ts';
import { cut, type NodeHost } from '../mixed-history/network.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { settled } from './settled.ts';

type Host = Pick<NodeHost, 'namespace' | 'address'>;
type Fault = (node: NodeProcess) => Promise<AsyncDisposable>;

/** The fault outlasts any wait that passes, so its end cannot be what helps. */
const FAULT_MS = 2_500;
const PAUSE_MS = 10;

const rounds = Number(process.argv[2]);
const hosts: readonly Host[] = JSON.parse(process.argv[3] ?? '');
const secret = randomBytes(32).toString('hex');

async function freeze(node: NodeProcess): Promise<AsyncDisposable> {
  node.freeze();
  return { [Symbol.asyncDispose]: async () => node.thaw() };
}

/** Clients still reach the node. */
function cutOff(node: NodeProcess): Promise<AsyncDisposable> {
  const own = hosts.find(({ address }) => node.address.startsWith(`${address}:`)) ?? assert.fail();
  const others = hosts.filter((host) => host !== own);
  return cut([...others.map((other) => [own, other] as const), ...others.map((other) => [other, own] as const)]);
}

/** A new client and a new proxy know only the victim, so they use it. @returns the longest wait of each */
async function trial(victim: NodeProcess, fault: Fault, token: string): Promise<[number, number]> {
  await using client = new Client({ nodes: victim.address, token, timeoutMs: 30_000 });
  await using proxy = await ProxyProcess.start([victim.address]);
  using writer = new RespClient(proxy.port);
  using reader = new RespClient(proxy.port);
  for (const redis of [writer, reader]) assert.deepEqual(await redis.send([['AUTH', token]]), ['+OK']);
  const key = randomBytes(8).toString('hex');
  let [increments, incrs] = [0, 0];
  const native = [
    async () => assert.equal((await client.increment(key, 'n', { create: true }))?.value, ++increments),
    async () => assert.equal(await client.get('absent'), undefined),
  ];
  const proxied = [
    async () => assert.deepEqual(await writer.send([['INCR', `redis:${key}`]]), [`:${++incrs}`]),
    async () => assert.deepEqual(await reader.send([['GET', 'absent']]), ['null $']),
  ];
  // The first writes open the connections to the leader.
  for (let round = 0; round < 20; round += 1) await Promise.all([...native, ...proxied].map((call) => call()));
  let isOver = false;
  const longestMs = async (calls: readonly (() => Promise<void>)[]): Promise<number> => {
    const waitsMs: number[] = [];
    const repeat = async (call: () => Promise<void>): Promise<void> => {
      for (; !isOver; await sleep(PAUSE_MS)) await timed(waitsMs, call);
    };
    await Promise.all(calls.map(repeat));
    return quantile(waitsMs, 1);
  };
  const inject = async (): Promise<void> => {
    await sleep(200 + 100 * Math.random());
    await using _ = await fault(victim);
    await sleep(FAULT_MS);
    isOver = true;
  };
  const [nativeMs, proxiedMs] = await Promise.all([longestMs(native), longestMs(proxied), inject()]);
  return [nativeMs, proxiedMs];
}

async function measureHoldfast(): Promise<Map<string, number[]>> {
  await using cluster = await ClusterProcess.start(0);
  const tokenFile = join(cluster.directory, 'secret');
  await writeFile(tokenFile, secret, { mode: 0o600 });
  for (const { address, namespace } of hosts) {
    await cluster.add(['--listen', `${address}:7400`, '--token-file', tokenFile], ['ip', 'netns', 'exec', namespace]);
  }
  const token = (await cluster.run('token', 'create', 'web', '--role', 'app', '--token-file', tokenFile)).trim();
  const results = new Map<string, number[]>();
  for (const [name, fault] of Object.entries({ frozen: freeze, 'cut-off': cutOff })) {
    for (const role of ['leader', 'follower']) {
      const waits: [number, number][] = [];
      for (let round = 0; round < rounds; round += 1) {
        const { leader, followers } = await settled(cluster, secret);
        waits.push(await trial(role === 'leader' ? leader : (followers[round % 2] ?? assert.fail()), fault, token));
      }
      for (const [at, route] of ['native client', 'proxy'].entries()) {
        const waitsMs = waits.map((pair) => pair[at] ?? Number.NaN);
        results.set(`${name} ${role}, ${route}`, waitsMs);
        print(`${name} ${role}, ${route}: ${waitsMs.map(Math.round).join(' ')}`);
      }
    }
  }
  return results;
}

const results = await measureHoldfast();
const cells = [...results].map(([name, waitsMs]) => [
  name,
  ...[0.5, 1].map((share) => quantile(waitsMs, share).toFixed(0)),
]);
print(markdownTable([['longest wait of a request, in ms', 'median', 'maximum'], ...cells], 1));
for (const [name, waitsMs] of results) {
  assertSpeed(quantile(waitsMs, 0.5) < 700 && quantile(waitsMs, 1) < 1_000, `too slow: ${name}`);
}
