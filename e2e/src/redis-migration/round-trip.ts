/**
 * Migrates a Redis into a cluster and on into a second Redis, under load and with a leader kill in each direction.
 * During the export, the first Redis gets the same writes as the cluster, so both Redis servers must end up equal.
 */

import assert from 'node:assert/strict';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, command, holdfast, type NodeProcess } from '../cluster-process.ts';
import { memoryOf } from '../memory-of.ts';
import { Program } from '../program.ts';
import { addThreeNodes } from '../redis-node.ts';
import { requires } from '../stress-tests/criteria.ts';
import { mebibytes, print, seconds } from '../stress-tests/output.ts';
import { compare, fill, Load, type Redis } from './data-set.ts';

const followedMs = 3_000;

interface Migration {
  readonly args: readonly string[];
  readonly load: Load;
  /** The keys in database 0 of the target. */
  readonly copied: () => Promise<number>;
  readonly leader: NodeProcess;
}

export async function proveRedisRoundTrip(keys: number): Promise<void> {
  requires(isRedisInstalled, 'redis-server');
  await using origin = await startRedisServer('--enable-debug-command', 'local');
  await using target = await startRedisServer('--enable-debug-command', 'local');
  await fill(origin.redis, keys);
  await using cluster = await ClusterProcess.start(0);
  const members = await addThreeNodes(cluster);
  const nodes = ['--node', cluster.addresses.join(','), '--timeout', '60s'];
  /** Runs `action` with the leader, and a Redis connection to a node that stays up. */
  const withFollower = async <T>(action: (leader: NodeProcess, follower: Redis) => Promise<T>): Promise<T> => {
    const leader = await until('a leader', () => cluster.leader());
    const port = members.find((node) => node !== leader)?.redisPort;
    const follower = origin.redis.duplicate({ port: port ?? 0 }).on('error', () => {});
    return action(leader, follower).finally(() => follower.disconnect());
  };
  const beganMs = performance.now();

  const importArgs = ['import', `redis://127.0.0.1:${origin.port}`, ...nodes];
  await withFollower((leader, follower) => {
    const load = new Load([origin.redis], keys, 1);
    return migrate({ args: importArgs, load, leader, copied: () => follower.dbsize().catch(() => 0) }, keys);
  });
  const againMs = performance.now();
  const again = await holdfast(importArgs);
  print(
    `a second import took ${seconds(performance.now() - againMs)}: ${oneLine(again.code === 0 ? again.stdout : again.stderr)}`,
  );

  await withFollower((leader, follower) => {
    const args = ['export', `redis://127.0.0.1:${target.port}`, ...nodes];
    const load = new Load([follower, origin.redis], keys, 2);
    return migrate({ args, load, leader, copied: () => target.redis.dbsize() }, keys);
  });
  print(`all of it took ${seconds(performance.now() - beganMs)}`);

  const { missing, different, extra, ...found } = await compare(origin.redis, target.redis);
  print(`${found.keys} keys at the end: ${missing} missing, ${different} different, ${extra} extra`);
  assert.match(oneLine(again.stdout), /^created 0, updated 0, deleted 0/);
  assert.equal(missing + different + extra, 0);
}

/** Follows under load, kills the leader during the first copy, and cuts over as the manual says. */
async function migrate({ args, load, copied, leader }: Migration, keys: number): Promise<void> {
  const [name] = args;
  const beganMs = performance.now();
  await using program = new Program([process.execPath, command, ...args, '--follow', '--strict']);
  program.child.stderr.on('data', (chunk: string) => print(chunk.trimEnd().replace(/^/gm, '  ')));
  let memoryBytes = 0;
  const sampling = setInterval(() => {
    if (!program.hasEnded) memoryBytes = Math.max(memoryBytes, memoryOf(program.pid ?? 0));
  }, 500).unref();
  try {
    await program.until(async () => (await copied()) >= keys / 5, Number.POSITIVE_INFINITY, 50);
    await leader.kill();
    const isKilledInTime = !program.output.includes('following:');
    print(`${name}: killed the leader ${leader.name} ${isKilledInTime ? 'during' : 'only after'} the first copy`);
    await leader.start();
    await program.printed(/following:/);
    print(`${name}: copied in ${seconds(performance.now() - beganMs)}`);
    await sleep(followedMs);

    const changes = await load.stop();
    const stoppedMs = performance.now();
    await program.stop();
    const exit = await program.ended();
    print(
      `${name}: ${changes} changes meanwhile; ${exit}, ${seconds(performance.now() - stoppedMs)} after the last one`,
    );
    print(`${name}: at most ${mebibytes(memoryBytes)} of memory; ${oneLine(program.stdout)}`);
    assert.ok(isKilledInTime && changes > 0 && exit === 'exit 0');
  } finally {
    clearInterval(sampling);
    await load.stop().catch(() => {});
  }
}

function oneLine(fields: string): string {
  return fields.trim().replaceAll('\n', ', ').replaceAll('\t', ' ');
}
