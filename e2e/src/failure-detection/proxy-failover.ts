/** Plain Redis connections, which never retry or reconnect, use a proxy while its nodes are killed and frozen. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { quantile, timed } from '../costs/timing.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';
import { runLongRequests } from './long-requests.ts';
import { settled } from './settled.ts';

const CONNECTIONS_PER_KIND = 3;
const PAUSE_MS = 10;
const DOWN_MS = 1_500;
const large = randomBytes(50_000).toString('hex');
const script = 'return {redis.call("incr", KEYS[1]), redis.call("get", KEYS[2])}';

type Connect = () => Promise<RespClient>;
/** Makes request number `count`, from 1, and checks its replies. `key` is the connection's own. */
type Request = (redis: RespClient, key: string, count: number, connect: Connect) => Promise<void>;

async function expect(redis: RespClient, commands: readonly string[][], expected: readonly Resp[]): Promise<void> {
  const replies = JSON.stringify(await redis.send(commands));
  assert.ok(replies === JSON.stringify(expected), `${commands.map(([name]) => name)}: ${replies.slice(0, 300)}`);
}

/** Adds 1 with optimistic locking. @returns whether the transaction was applied */
async function addWatched(redis: RespClient, key: string): Promise<boolean> {
  const [watched, value] = await redis.send([
    ['WATCH', key],
    ['GET', key],
  ]);
  assert.match(`${watched} ${value}`, /^\+OK (\$\d+|null \$)$/);
  const next = value === 'null $' ? 1 : Number(value?.slice(1)) + 1;
  const replies = JSON.stringify(await redis.send([['MULTI'], ['SET', key, String(next)], ['EXEC']]));
  assert.match(replies, /^\["\+OK","\+QUEUED",(\["\*","\+OK"\]|"null \*")\]$/);
  return !replies.includes('null');
}

const requests: Readonly<Record<string, Request>> = {
  incr: (redis, key, count) => expect(redis, [['INCR', key]], [`:${count}`]),
  getex: (redis, _key, count) => expect(redis, [['GETEX', 'large', 'EX', String(3_600 + (count % 60))]], [`$${large}`]),
  script: (redis, key, count) =>
    expect(redis, [['EVAL', script, '2', key, 'large']], [['*', `:${count}`, `$${large}`]]),
  watch: async (redis, key) => assert.ok(await addWatched(redis, key), 'a key that nobody else writes has changed'),
  'shared watch': async (redis) => {
    while (!(await addWatched(redis, 'shared'))) await sleep(PAUSE_MS * Math.random());
  },
  'new connection': async (_redis, key, count, connect) => {
    using redis = await connect();
    await expect(redis, [['INCR', key]], [`:${count}`]);
  },
};

export async function proveProxyFailover(rounds: number): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const [secret, tokenFile] = [randomBytes(32).toString('hex'), join(cluster.directory, 'secret')];
  await writeFile(tokenFile, secret, { mode: 0o600 });
  while (cluster.nodes.length < 3) await cluster.add(['--token-file', tokenFile]);
  const token = (await cluster.run('token', 'create', 'web', '--role', 'app', '--token-file', tokenFile)).trim();
  const connectTo = async ({ port }: ProxyProcess): Promise<RespClient> => {
    const redis = new RespClient(port);
    await expect(redis, [['AUTH', token]], ['+OK']);
    return redis;
  };
  await settled(cluster, secret);
  {
    await using proxy = await ProxyProcess.start(cluster.addresses);
    await survive(
      () => connectTo(proxy),
      (signal) => injectFaults(cluster, secret, rounds, signal),
    );
  }
  for (const role of ['leader', 'follower']) {
    const { leader, followers } = await settled(cluster, secret);
    await using proxy = await ProxyProcess.start([(role === 'leader' ? leader : (followers[0] ?? leader)).address]);
    await runLongRequests(cluster, secret, role, () => connectTo(proxy));
  }
}

/** Every other fault hits the leader, and the rest hit the followers in turn. */
async function injectFaults(
  cluster: ClusterProcess,
  secret: string,
  rounds: number,
  signal: AbortSignal,
): Promise<void> {
  for (let round = 0; round < rounds && !signal.aborted; round += 1) {
    for (const fault of ['killed', 'frozen']) {
      const { leader, followers } = await settled(cluster, secret);
      const node = round % 2 === 0 ? leader : (followers[(round >> 1) % 2] ?? assert.fail());
      await sleep(300 * Math.random());
      if (fault === 'killed') await node.kill();
      else node.freeze();
      await sleep(DOWN_MS * (1 + Math.random()));
      if (fault === 'killed') await node.start();
      else node.thaw();
      print(`${round + 1}: ${node.name}, ${node === leader ? 'the leader' : 'a follower'}, was ${fault}`);
    }
  }
  await settled(cluster, secret);
}

async function survive(connect: Connect, faults: (signal: AbortSignal) => Promise<void>): Promise<void> {
  using checker = await connect();
  await expect(checker, [['SET', 'large', large]], ['+OK']);
  const end = new AbortController();
  const work = async (kind: string, request: Request): Promise<string> => {
    const waitsMs: number[] = [];
    const repeat = async (_: unknown, index: number): Promise<void> => {
      using redis = await connect();
      const key = `${kind}:${index}`;
      let count = 0;
      for (; !end.signal.aborted; await sleep(PAUSE_MS))
        await timed(waitsMs, () => request(redis, key, ++count, connect));
      if (kind !== 'getex' && kind !== 'shared watch') await expect(redis, [['GET', key]], [`$${count}`]);
    };
    await Promise.all(Array.from({ length: CONNECTIONS_PER_KIND }, repeat));
    if (kind === 'shared watch') await expect(checker, [['GET', 'shared']], [`$${waitsMs.length}`]);
    return `${kind}: ${waitsMs.length} without an error, the longest ${quantile(waitsMs, 1).toFixed(0)} ms`;
  };
  const tasks = [faults(end.signal), ...Object.entries(requests).map(([kind, request]) => work(kind, request))];
  // The first failure ends the faults, so that no node is restarted after the cluster has been disposed of.
  const results = await Promise.allSettled(tasks.map((task) => task.finally(() => end.abort())));
  for (const result of results) {
    if (result.status === 'rejected') throw result.reason;
    if (result.value !== undefined) print(result.value);
  }
}
