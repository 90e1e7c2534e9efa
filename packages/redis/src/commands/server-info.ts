/** The reply to INFO. */

import { release } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Principal } from '@holdfast/frontend';
import type { PortFacts } from '../connection/client-session.ts';
import { redisVersion } from '../protocol/version.ts';
import type { DatabaseTotals } from '../statistics.ts';
import { databasesMax } from '../values/ids.ts';

/**
 * A node counts its keys once after loading a state. Clients send a plain INFO when they connect, so that form omits
 * the keyspace section rather than wait longer than this.
 */
const keyspaceWaitMs = 100;

type Fields = Readonly<Record<string, string | number>>;

const sections: Readonly<Record<string, (port: PortFacts) => Fields>> = {
  Server: (port) => ({
    redis_version: redisVersion,
    redis_mode: 'standalone',
    server_name: 'holdfast',
    os: `${process.platform} ${release()} ${process.arch}`,
    arch_bits: 64,
    process_id: process.pid,
    run_id: port.runId,
    tcp_port: port.tcpPort,
    server_time_usec: port.nowMs * 1_000,
    uptime_in_seconds: secondsSince(port.startedMs),
    uptime_in_days: Math.floor(secondsSince(port.startedMs) / 86_400),
  }),
  Clients: (port) => ({ connected_clients: port.sessions.size, blocked_clients: 0 }),
  Memory: () => ({
    used_memory: process.memoryUsage.rss(),
    maxmemory: 0,
    maxmemory_policy: 'noeviction',
  }),
  Persistence: (port) => ({ loading: port.isReady ? 0 : 1, async_loading: 0, aof_enabled: 1 }),
  Stats: ({ meter }) => ({
    total_connections_received: meter.acceptedConnections,
    total_commands_processed: meter.commandsTotal,
    rejected_connections: meter.rejectedConnections,
    total_error_replies: meter.errorReplies,
  }),
  // Every node takes everything: there is no other role.
  Replication: () => ({ role: 'master', connected_slaves: 0, master_replid: '0'.repeat(40), master_repl_offset: 0 }),
  Cluster: () => ({ cluster_enabled: 0 }),
};

function secondsSince(startedMs: number): number {
  return Math.floor((Date.now() - startedMs) / 1_000);
}

/** @param names of sections, in lower case; none: the default sections */
export async function infoText(port: PortFacts, { scope }: Principal, names: readonly string[]): Promise<string> {
  const isAll = names.some((name) => name === 'all' || name === 'everything');
  const isDefault = names.length === 0 || names.includes('default');
  const parts: string[] = [];
  for (const [title, fieldsOf] of Object.entries(sections)) {
    if (isAll || isDefault || names.includes(title.toLowerCase())) parts.push(section(title, fieldsOf(port)));
  }
  const isRequested = isAll || names.includes('keyspace');
  // The totals include the keys of other scopes.
  if ((isRequested || isDefault) && scope === undefined) {
    const databases = await (isRequested ? port.keyspace() : Promise.race([port.keyspace(), sleep(keyspaceWaitMs)]));
    if (databases !== undefined) parts.push(section('Keyspace', keyspaceFields(databases, port.nowMs)));
  }
  return parts.join('\r\n');
}

function keyspaceFields(databases: ReadonlyMap<number, DatabaseTotals>, nowMs: number): Fields {
  const fields: Record<string, string> = {};
  for (let database = 0; database < databasesMax; database += 1) {
    const totals = databases.get(database);
    if (totals === undefined) continue;
    const ttlMs = Math.max(0, Math.round(totals.meanExpiresAt - nowMs));
    fields[`db${database}`] = `keys=${totals.count},expires=${totals.expiring},avg_ttl=${ttlMs}`;
  }
  return fields;
}

function section(title: string, fields: Fields): string {
  const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
  return `# ${title}\r\n${lines.join('')}`;
}
