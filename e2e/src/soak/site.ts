/** Three nodes with default retention and scheduled backups, a proxy, and an application's traffic on both. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterProcess } from '../cluster-process.ts';
import { settled } from '../failure-detection/settled.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { withProbe } from './live-memory.ts';
import type { Watched } from './samples.ts';
import { Traffic, type TrafficOptions } from './traffic.ts';

export const BACKUPS_KEPT = 3;

export interface SiteOptions extends Pick<TrafficOptions, 'sessions' | 'visitTtlMs' | 'churn' | 'jobsPerSecond'> {
  /** How many sessions are stored and expire before the traffic begins. */
  readonly fillers: number;
  readonly backupEveryMs: number;
  readonly cleanupIntervalMs: number;
}

export interface Site extends Watched {
  readonly cluster: ClusterProcess;
  /** What the nodes and the proxy have logged so far. */
  readonly logs: () => string;
}

/** Runs `work` once every user is logged in, and then removes the site. */
export async function withSite<T>(options: SiteOptions, work: (site: Site) => Promise<T>): Promise<T> {
  await using cluster = await ClusterProcess.start(0);
  const [secret, backupDirectory] = [join(cluster.directory, 'secret'), join(cluster.directory, 'backups')];
  await writeFile(secret, randomBytes(32).toString('hex'), { mode: 0o600 });
  const flags = [
    ...['--token-file', secret, '--cleanup-interval', `${options.cleanupIntervalMs}ms`],
    ...['--backup-dir', backupDirectory, '--backup-every', `${options.backupEveryMs}ms`],
    ...['--backup-keep', `${BACKUPS_KEPT}`],
  ];
  const through = withProbe(cluster.directory);
  while (cluster.nodes.length < 3) await cluster.add(flags, through);
  await settled(cluster);
  const token = (await cluster.run('token', 'create', 'web', '--role', 'app')).trim();
  await using proxy = await ProxyProcess.start(cluster.addresses, [], through);
  await using traffic = new Traffic({ ...options, nodes: cluster.addresses, proxyPort: proxy.port, token });
  const logs = (): string =>
    [...cluster.nodes, { name: 'proxy', stderr: proxy.stderr }]
      .map(({ name, stderr }) => `log of ${name}:\n${stderr}`)
      .join('\n');
  try {
    await traffic.fill(options.fillers);
    await traffic.begin();
    return await work({ cluster, nodes: cluster.nodes, proxyPid: proxy.pid, backupDirectory, traffic, logs });
  } catch (error) {
    console.error(logs());
    throw error;
  }
}
