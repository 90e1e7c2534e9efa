/** Three nodes with default retention, policies and scheduled backups, a proxy, and an application's traffic on both. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { GENERATION_SIZE } from '../../../packages/sessions/src/events/recent-changes.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { settled } from '../failure-detection/settled.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { print } from '../stress-tests/output.ts';
import { streamLogouts } from './event-streams.ts';
import { withProbe } from './live-memory.ts';
import type { Watched } from './samples.ts';
import { LOGIN_PREFIX, Traffic, type TrafficOptions, VISIT_PREFIX } from './traffic.ts';
import type { PlantedLeaks } from './trends.ts';

export const BACKUPS_KEPT = 3;

export interface SiteOptions extends Pick<TrafficOptions, 'sessions' | 'visitTtlMs' | 'churn' | 'jobsPerSecond'> {
  /** How many sessions expire before the traffic begins, including the last of those that fill the history. */
  readonly fillers: number;
  /** The nodes' `--history-size`. The history is full before the traffic begins. */
  readonly historySize: string;
  readonly backupEveryMs: number;
  readonly cleanupIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly leaks: PlantedLeaks;
}

export interface Site extends Watched {
  readonly cluster: ClusterProcess;
  /** How many logouts the HTTP event stream of each node has reported so far. */
  readonly streamedLogouts: readonly number[];
  /** What the nodes and the proxy have logged so far. */
  readonly logs: () => string;
}

async function setPolicies({ addresses }: ClusterProcess): Promise<void> {
  await using admin = new Client({ nodes: addresses, timeoutMs: 120_000 });
  const policy = { type: 'set-policy', db: 0, stayDeletedMs: 3_600_000 } as const;
  await admin.execute({ ...policy, pattern: `${LOGIN_PREFIX}*`, touchAfterPercent: 1 });
  await admin.execute({ ...policy, pattern: `${VISIT_PREFIX}*` });
}

/** The writes that all nodes have skipped under `--touch-after`. */
export async function skippedWrites({ nodes }: ClusterProcess): Promise<number> {
  let total = 0;
  for (const node of nodes) {
    const metrics = await (await fetch(new URL('/metrics', await node.httpOrigin()))).text();
    for (const [, count] of metrics.matchAll(/^holdfast_policy_skipped_writes_total.* (\d+)$/gm))
      total += Number(count);
  }
  return total;
}

/** Runs `work` once every user is logged in, and then removes the site. */
export async function withSite<T>(options: SiteOptions, work: (site: Site) => Promise<T>): Promise<T> {
  await using cluster = await ClusterProcess.start(0);
  const [secret, backupDirectory] = [join(cluster.directory, 'secret'), join(cluster.directory, 'backups')];
  await writeFile(secret, randomBytes(32).toString('hex'), { mode: 0o600 });
  const flags = [
    // The applications have a token. The test's own commands and measurements have none.
    ...['--token-file', secret, '--auth', 'remote', '--cleanup-interval', `${options.cleanupIntervalMs}ms`],
    ...['--backup-dir', backupDirectory, '--backup-every', `${options.backupEveryMs}ms`],
    ...['--backup-keep', `${BACKUPS_KEPT}`, '--election-timeout', `${options.electionTimeoutMs}ms`],
    ...['--history-size', options.historySize],
  ];
  while (cluster.nodes.length < 3) {
    const through = withProbe(cluster.directory, options.leaks[`n${cluster.nodes.length + 1}`]);
    await cluster.add([...flags, '--http', `127.0.0.1:${await freePort()}`], through);
  }
  await settled(cluster);
  await setPolicies(cluster);
  const token = (await cluster.run('token', 'create', 'web', '--role', 'app')).trim();
  await using proxy = await ProxyProcess.start(cluster.addresses, [], withProbe(cluster.directory));
  await using traffic = new Traffic({ ...options, nodes: cluster.addresses, proxyPort: proxy.port, token });
  const logs = (): string =>
    [...cluster.nodes, { name: 'proxy', stderr: proxy.stderr }]
      .map(({ name, stderr }) => `log of ${name}:\n${stderr}`)
      .join('\n');
  try {
    const endings = await traffic.records.fillHistory();
    print(`${endings} endings have filled the history`);
    // Only the removals since a map of `RecentChanges` began count toward its capacity.
    await traffic.fill(Math.max(0, options.fillers - (endings % GENERATION_SIZE)));
    await traffic.begin();
    const { nodes } = cluster;
    const streamedLogouts = await streamLogouts(nodes, token, traffic);
    return await work({ cluster, nodes, proxyPid: proxy.pid, backupDirectory, traffic, streamedLogouts, logs });
  } catch (error) {
    console.error(logs());
    throw error;
  }
}
