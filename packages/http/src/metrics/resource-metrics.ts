/** The memory budget, connection limits, quotas and policies. */
import type { ListenerCounts, MemoryMeter, MemoryStep } from '@holdfast/monitoring';
import type { ObservedPolicy, QuotaInfo } from '@holdfast/protocol';
import { counter, type Metric, metric, nodeGauge, type Reading, sample } from './metric.ts';

const memorySteps: readonly MemoryStep[] = ['ok', 'shrinking-caches', 'disconnecting-clients', 'refusing-writes'];

export const resourceMetrics: readonly Metric[] = [
  budget('holdfast_memory_budget_bytes', 'The memory budget (--max-memory).', ({ limitBytes }) => limitBytes),
  budget('holdfast_memory_used_bytes', 'Memory that counts against the budget.', ({ usedBytes }) => usedBytes),
  budget('holdfast_memory_client_bytes', 'Memory in the buffers of clients.', ({ clientBytes }) => clientBytes),
  budget(
    'holdfast_memory_step{step}',
    '1 for what the node currently does to stay within its budget.',
    ({ step: current }) => memorySteps.flatMap((step) => sample(step === current, { step })),
  ),
  counter(
    'holdfast_memory_cache_shrinks_total',
    'Times the node shrank its caches to stay within its budget.',
    ({ memory }) => memory.cacheShrinks,
  ),
  counter(
    'holdfast_memory_disconnected_clients_total',
    'Clients disconnected to free the memory of their buffers.',
    ({ memory }) => memory.disconnectedClients,
  ),
  counter(
    'holdfast_memory_write_refusals_total',
    'Times the node began to refuse writes for lack of memory.',
    ({ memory }) => memory.writeRefusals,
  ),
  listeners('holdfast_listener_connections', 'gauge', 'Open connections, by listener.', 'open'),
  listeners('holdfast_listener_connections_limit', 'gauge', 'The most connections that the listener accepts.', 'max'),
  listeners('holdfast_listener_connections_rejected_total', 'counter', 'Connections refused at the limit.', 'rejected'),
  listeners(
    'holdfast_listener_tls_failures_total',
    'counter',
    'Failed TLS handshakes and refused client certificates, except on the native listener.',
    'tlsFailures',
  ),
  quotas(
    'holdfast_quota_used{resource}',
    'gauge',
    'Sessions and bytes in a scope that has a quota.',
    (quota, labels) => [
      ...sample(quota.sessions, { ...labels, resource: 'sessions' }),
      ...sample(quota.sizeBytes, { ...labels, resource: 'bytes' }),
    ],
  ),
  quotas('holdfast_quota_limit{resource}', 'gauge', 'The limits of a quota on sessions and bytes.', (quota, labels) => [
    ...sample(quota.sessionsMax, { ...labels, resource: 'sessions' }),
    ...sample(quota.sizeBytesMax, { ...labels, resource: 'bytes' }),
  ]),
  quotas('holdfast_quota_evicting', 'gauge', '1 if the scope evicts sessions at its quota.', (quota, labels) =>
    sample(quota.evictAfterMs !== null, labels),
  ),
  quotas('holdfast_quota_evicted_total', 'counter', 'Sessions evicted from the scope, cluster-wide.', (quota, labels) =>
    sample(quota.evictedTotal, labels),
  ),
  policies(
    'holdfast_policy_dropped_writes_total',
    'counter',
    'Writes that a policy dropped because their key was deleted, cluster-wide.',
    ({ droppedTotal }) => droppedTotal,
  ),
  policies(
    'holdfast_policy_skipped_writes_total',
    'counter',
    "Writes that this node skipped under a policy's --touch-after.",
    ({ skippedTotal }) => skippedTotal,
  ),
  policies(
    'holdfast_policy_late_drop_age_seconds',
    'gauge',
    'Time since a policy last dropped a write long after the deletion of its key.',
    ({ lateDropAgeMs }) => (lateDropAgeMs === null ? undefined : lateDropAgeMs / 1_000),
  ),
  policies(
    'holdfast_policy_repeated_drop_age_seconds',
    'gauge',
    'Time since a policy last dropped a write of a key whose writes it had been dropping for 30 s.',
    ({ repeatedDropAgeMs }) => (repeatedDropAgeMs === null ? undefined : repeatedDropAgeMs / 1_000),
  ),
];

/** Defines a gauge that has no samples on a node without a memory budget. */
function budget(name: string, help: string, read: (memory: MemoryMeter) => Reading): Metric {
  return nodeGauge(name, help, ({ meters }) => (Number.isFinite(meters.memory.limitBytes) ? read(meters.memory) : []));
}

function listeners(name: string, type: Metric['type'], help: string, field: keyof ListenerCounts): Metric {
  return metric(type, `${name}{listener}`, help, ({ meters }) =>
    [...meters.connections.listeners].flatMap(([listener, counts]) => sample(counts[field], { listener })),
  );
}

function quotas(
  name: string,
  type: Metric['type'],
  help: string,
  read: (quota: QuotaInfo, labels: Pick<QuotaInfo, 'prefix' | 'db'>) => ReturnType<Metric['read']>,
): Metric {
  return metric(type, `${name}{prefix,db}`, help, ({ gauges }) =>
    gauges.member?.quotas.flatMap((quota) => read(quota, { prefix: quota.prefix, db: quota.db })),
  );
}

function policies(
  name: string,
  type: Metric['type'],
  help: string,
  read: (policy: ObservedPolicy) => number | undefined,
): Metric {
  return metric(type, `${name}{pattern,db}`, help, ({ gauges }) =>
    gauges.member?.policies.flatMap((policy) => sample(read(policy), { pattern: policy.pattern, db: policy.db })),
  );
}
