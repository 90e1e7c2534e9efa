import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterProcess, holdfast, type NodeProcess } from '../cluster-process.ts';
import { freePort } from '../free-port.ts';
import { Mount, NodeDisks } from '../mounts.ts';
import { sleep, until } from '../waiting.ts';
import { NodeWatcher, type Reaction } from './node-watcher.ts';

const NODES = 3;
const DISK_BYTES = 96 * 1_048_576;
const FLAGS = ['--log-keep-size', '1M', '--disk-reserve', '12M'];
/** Long enough to see that nobody says yes too early, or again. */
const LASTS_MS = 4_000;

export interface ReadinessReport {
  readonly events: readonly { readonly what: string; readonly reactions: readonly Reaction[] }[];
  readonly yeses: number;
  /** A yes of a node through which nothing could be written. */
  readonly wrong: number;
}

/** Lets happen to a cluster what load balancers must notice, `rounds` times. */
export async function readiness(rounds: number, hasOwnDisks: boolean): Promise<ReadinessReport> {
  await using disks = new NodeDisks(await mkdtemp(join(tmpdir(), 'holdfast-readiness-')));
  if (hasOwnDisks) await disks.mount(NODES, (path) => Mount.tmpfs(path, DISK_BYTES));
  await using cluster = await ClusterProcess.start(0, [], disks.directory);
  const watchers: NodeWatcher[] = [];
  const events: { readonly what: string; readonly reactions: readonly Reaction[] }[] = [];
  for (let number = 0; number < NODES; number += 1) {
    const http = `127.0.0.1:${await freePort()}`;
    const node = await cluster.add([...FLAGS, '--http', http]);
    watchers.push(await NodeWatcher.start(node.name, node.address, http));
  }
  const allReady = () => until('all nodes are ready', async () => watchers.every(({ isReady }) => isReady), 60_000);
  const happens = async (what: string, begin: () => Promise<unknown>, end: () => Promise<unknown>) => {
    await allReady();
    const fromMs = performance.now();
    await begin();
    await sleep(LASTS_MS);
    await end();
    await allReady();
    await sleep(500);
    events.push({ what, reactions: watchers.map((watcher) => watcher.since(fromMs)) });
  };
  const [n1, n2, n3] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess];
  const restart = (...nodes: readonly NodeProcess[]) => Promise.all(nodes.map((node) => node.start()));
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
      const drain = (forHowLong: string) => holdfast(['drain', 'n1', '--for', forHowLong, '--node', n2.address]);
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
  const yeses = watchers.reduce((sum, watcher) => sum + watcher.yeses, 0);
  return { events, yeses, wrong: watchers.reduce((sum, watcher) => sum + watcher.wrong.length, 0) };
}
