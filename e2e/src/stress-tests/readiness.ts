/** Lets happen to a cluster what load balancers must notice. */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { canMount, Mount, NodeDisks } from '../mounts.ts';
import { NodeWatcher } from '../readiness/node-watcher.ts';
import { assertSpeed, isSmoke } from './criteria.ts';
import { print } from './output.ts';

const DISK_BYTES = 96 * 1_048_576;
const FLAGS = ['--log-keep-size', '1M', '--disk-reserve', '12M'];
/** Long enough to see that nobody says yes too early, or again. */
const LASTS_MS = isSmoke ? 0 : 4_000;

export async function proveReadiness(rounds: number): Promise<void> {
  const hasOwnDisks = !isSmoke && (await canMount());
  if (!hasOwnDisks) print('no disk is filled: that needs a full run, as root on Linux');
  await using disks = await NodeDisks.create(hasOwnDisks ? (path) => Mount.tmpfs(path, DISK_BYTES) : undefined);
  await using cluster = await ClusterProcess.start(3, FLAGS, disks.directory);
  const watchers = await Promise.all(cluster.nodes.map((node) => NodeWatcher.start(node)));
  const areReady = () => watchers.every(({ isReady }) => isReady);
  const happens = async (what: string, begin: () => Promise<unknown>, end: () => Promise<unknown>) => {
    await until('all nodes are ready', async () => areReady());
    const fromMs = performance.now();
    await begin();
    await Promise.all([sleep(LASTS_MS), until(`a node is not ready when ${what}`, async () => !areReady())]);
    await end();
    await until('all nodes are ready again', async () => areReady());
    await sleep(500);
    print([`${what}:`, ...watchers.map((watcher) => watcher.since(fromMs))].join('\n  '));
  };
  const [n1, n2, n3] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess];
  const restart = (...nodes: readonly NodeProcess[]) => Promise.all(nodes.map((node) => node.start()));
  // It is refused until the others are known to be up.
  const drain = (duration: string) =>
    until('n1 is drained', () => cluster.run('drain', 'n1', '--for', duration).catch(() => false));
  try {
    for (let round = 0; round < rounds; round += 1) {
      const leader = (await cluster.leader()) ?? n1;
      await happens(
        `${leader.name}, the leader, is killed`,
        () => leader.kill(),
        () => restart(leader),
      );
      await happens(
        'n2 and n3 are killed',
        () => Promise.all([n2.kill(), n3.kill()]),
        () => restart(n2, n3),
      );
      if (hasOwnDisks) {
        const [, second, third] = disks.mounts;
        const fill = () => Promise.all([second?.fill(DISK_BYTES), third?.fill(DISK_BYTES)]);
        await happens('the disks of n2 and n3 are full', fill, () => Promise.all([second?.free(), third?.free()]));
      }
      await happens(
        'n1 is drained, and taken back',
        () => drain('10m'),
        () => drain('0'),
      );
      await happens(
        'n1 is drained, and stopped',
        () => drain('10m').then(() => n1.stop()),
        () => restart(n1),
      );
    }
  } finally {
    await Promise.all(watchers.map((watcher) => watcher.stop()));
  }
  for (const { name, yeses, wrong } of watchers) {
    print(`${name}: ${yeses} times yes, ${wrong.length} of them while no write through it succeeded within a second`);
    assert.ok(yeses > 0);
    assertSpeed(wrong.length === 0, `${name} was ready, but committed no write`);
  }
}
