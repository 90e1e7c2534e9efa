/** The reply to INFO. */

import { release } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Requester } from '@holdfast/frontend';
import type { Gauges } from '@holdfast/monitoring';
import type { GroupTotals } from '@holdfast/protocol';
import type { Caller } from '../access/cluster-access.ts';
import type { ClientSession, ServerContext } from '../connection/client-session.ts';
import type { SubscriptionKind } from '../messages/channels.ts';
import { type Reply, VerbatimText } from '../protocol/reply.ts';
import { REDIS_VERSION } from '../protocol/version.ts';
import { DATABASES_MAX } from '../values/ids.ts';

/**
 * How long INFO waits for the node to count its keys, which it does once after loading its data. The wait is short,
 * because clients send INFO when they connect. On timeout, INFO omits the Keyspace section. An explicit request for
 * that section waits without limit.
 */
const KEYSPACE_WAIT_MS = 100;

type Fields = Readonly<Record<string, string | number>>;

const sections: Readonly<Record<string, (server: ServerContext, gauges: Gauges) => Fields>> = {
  Server: (server) => ({
    redis_version: REDIS_VERSION,
    redis_mode: server.backend.clusterMode === undefined ? 'standalone' : 'cluster',
    server_name: 'holdfast',
    os: `${process.platform} ${release()} ${process.arch}`,
    arch_bits: 64,
    process_id: process.pid,
    run_id: server.runId,
    tcp_port: server.tcpPort(),
    server_time_usec: server.backend.timeMs * 1_000,
    uptime_in_seconds: secondsSince(server.startedMs),
    uptime_in_days: Math.floor(secondsSince(server.startedMs) / 86_400),
  }),
  Health: (server) => ({ holdfast_health: server.backend.health() }),
  Clients: clientFields,
  Memory: memoryFields,
  Persistence: (server) => ({
    loading: server.backend.hasStarted() ? 0 : 1,
    async_loading: 0,
    rdb_bgsave_in_progress: 0,
    aof_enabled: 1,
    aof_rewrite_in_progress: 0,
  }),
  Stats: statsFields,
  // Every node accepts writes, so all report as master.
  Replication: () => ({ role: 'master', connected_slaves: 0, master_replid: '0'.repeat(40), master_repl_offset: 0 }),
  CPU(_, { process: { processorMs, systemProcessorMs = 0 } }) {
    const seconds = (ms: number): string => (ms / 1_000).toFixed(6);
    return { used_cpu_sys: seconds(systemProcessorMs), used_cpu_user: seconds(processorMs - systemProcessorMs) };
  },
  Commandstats: commandFields,
  Cluster: (server) => ({ cluster_enabled: server.backend.clusterMode === undefined ? 0 : 1 }),
};

function clientFields({ sessions, tracking, meters }: ServerContext): Fields {
  const all = [...sessions.values()];
  const largest = (buffer: 'inputBytes' | 'outputBytes'): number =>
    all.reduce((max, session) => Math.max(max, session[buffer]), 0);
  return {
    connected_clients: all.length,
    maxclients: meters.connections.listeners.get('redis')?.max ?? 0,
    client_recent_max_input_buffer: largest('inputBytes'),
    client_recent_max_output_buffer: largest('outputBytes'),
    tracking_clients: tracking.trackers.size,
    pubsub_clients: all.filter(({ subscriptions }) => subscriptions > 0).length,
    watching_clients: all.filter(({ watched }) => watched.size > 0).length,
    blocked_clients: all.filter(({ waiter }) => waiter?.isBlocked).length,
  };
}

function memoryFields({ meters }: ServerContext, { process }: Gauges): Fields {
  const usedBytes = process.anonymousMemoryBytes ?? process.memoryBytes;
  const sizes = {
    used_memory: usedBytes,
    used_memory_rss: process.memoryBytes,
    used_memory_peak: Math.max(process.memoryBytes, process.peakMemoryBytes ?? 0),
    total_system_memory: process.memoryBytesMax,
    maxmemory: maxMemoryBytes(meters),
  };
  const both = Object.entries(sizes).flatMap(([name, sizeBytes]) => [
    [name, sizeBytes],
    [`${name}_human`, humanBytes(sizeBytes)],
  ]);
  return {
    ...Object.fromEntries(both),
    maxmemory_policy: 'noeviction',
    mem_fragmentation_ratio: (process.memoryBytes / Math.max(1, usedBytes)).toFixed(2),
    mem_clients_normal: meters.memory.clientBytes,
  };
}

/** 0 means no memory limit, as in Redis. */
export function maxMemoryBytes({ memory: { limitBytes } }: ServerContext['meters']): number {
  return Number.isFinite(limitBytes) ? limitBytes : 0;
}

/** Formats a size like Redis: `1.50M`. */
function humanBytes(sizeBytes: number): string {
  if (sizeBytes < 1_024) return `${sizeBytes}B`;
  const power = Math.min(5, Math.floor(Math.log2(sizeBytes) / 10));
  return `${(sizeBytes / 1_024 ** power).toFixed(2)}${'BKMGTP'[power]}`;
}

function statsFields({ meter, meters, sessions, channels, tracking }: ServerContext, { member }: Gauges): Fields {
  const distinct = (kind: SubscriptionKind): number =>
    new Set([...sessions.values()].flatMap((session) => [...channels[kind].of(session)])).size;
  const evictedByQuotas = member?.quotas.reduce((sum, { evictedTotal }) => sum + evictedTotal, 0) ?? 0;
  return {
    total_connections_received: meter.acceptedConnections,
    total_commands_processed: meter.commandsTotal,
    instantaneous_ops_per_sec: Math.round(meter.commandsPerSecond),
    total_net_input_bytes: meter.receivedBytes,
    total_net_output_bytes: meter.sentBytes,
    rejected_connections: meter.rejectedConnections,
    expired_keys: meters.expiredSessions,
    evicted_keys: meter.evictedKeys + evictedByQuotas,
    evicted_clients: meters.memory.disconnectedClients,
    keyspace_hits: meters.requests.keyspaceHits,
    keyspace_misses: meters.requests.keyspaceMisses,
    pubsub_channels: distinct('named'),
    pubsub_patterns: distinct('patterns'),
    pubsubshard_channels: distinct('shard'),
    tracking_total_keys: tracking.table.keys,
    tracking_total_items: tracking.table.items,
    tracking_total_prefixes: tracking.prefixes.size,
    total_error_replies: meter.errorReplies,
  };
}

function commandFields({ meter }: ServerContext): Fields {
  const lines = [...meter.commands.values()].map(({ name, calls, totalMs, rejected, failed }) => {
    const usec = Math.round(totalMs * 1_000);
    const perCall = (usec / Math.max(1, calls)).toFixed(2);
    return [
      `cmdstat_${name}`,
      `calls=${calls},usec=${usec},usec_per_call=${perCall},rejected_calls=${rejected},failed_calls=${failed}`,
    ];
  });
  return Object.fromEntries(lines);
}

function secondsSince(startedMs: number): number {
  return Math.floor((performance.now() - startedMs) / 1_000);
}

export function isWanted(title: string, args: readonly Buffer[]): 'requested' | 'default' | undefined {
  const names = args.slice(1).map((name) => String(name).toLowerCase());
  if (['all', 'everything', title.toLowerCase()].some((name) => names.includes(name))) return 'requested';
  return (names.length === 0 || names.includes('default')) && title !== 'Commandstats' ? 'default' : undefined;
}

/** A token restricted to a database or key prefix gets no Keyspace section, because the totals cover all keys. */
function wantsKeyspace({ principal }: Requester, args: readonly Buffer[]): ReturnType<typeof isWanted> {
  return principal.scope === undefined ? isWanted('Keyspace', args) : undefined;
}

export async function info(session: ClientSession, args: readonly Buffer[]): Promise<Reply> {
  const { server, requester } = session;
  return new VerbatimText(await server.cluster.info(session, args, () => infoText(server, requester, args)));
}

export async function infoOnNode(
  { server, requester }: Caller,
  args: readonly Buffer[],
  ownText: () => string,
): Promise<string> {
  const wanted = wantsKeyspace(requester, args);
  if (wanted === 'requested') await server.countKeys();
  else if (wanted === 'default') await Promise.race([server.countKeys(), sleep(KEYSPACE_WAIT_MS)]);
  return ownText();
}

/** Builds INFO without waiting, as scripts require. The Keyspace section is omitted until the keys have been counted. */
export function infoText(server: ServerContext, requester: Requester, args: readonly Buffer[]): string {
  const gauges = server.gauges();
  const parts = Object.entries(sections).flatMap(([title, fieldsOf]) =>
    isWanted(title, args) ? infoSection(title, fieldsOf(server, gauges)) : [],
  );
  const databases = wantsKeyspace(requester, args) && server.keyspace();
  const logTimeMs = server.backend.timeMs - requester.service.state.wallOffsetMs();
  if (databases !== undefined) parts.push(infoSection('Keyspace', keyspaceFields(databases, logTimeMs)));
  return parts.join('\r\n');
}

function keyspaceFields(databases: ReadonlyMap<number, GroupTotals>, nowMs: number): Fields {
  const fields: Record<string, string> = {};
  for (let database = 0; database < DATABASES_MAX; database += 1) {
    const totals = databases.get(database);
    if (totals === undefined) continue;
    const ttlMs = Math.max(0, Math.round(totals.meanExpiresAt - nowMs));
    fields[`db${database}`] = `keys=${totals.count},expires=${totals.expiring},avg_ttl=${ttlMs}`;
  }
  return fields;
}

export function infoSection(title: string, fields: Fields): string {
  const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
  return `# ${title}\r\n${lines.join('')}`;
}
