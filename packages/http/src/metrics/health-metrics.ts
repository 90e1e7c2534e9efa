/** Exports the values that the built-in health checks use, so that Prometheus alerts can use them too. */
import { reloadProblems } from '@holdfast/monitoring';
import { slowCauses } from '@holdfast/protocol';
import { counter, gauge, type Metric, nodeGauge, sample } from './metric.ts';

export const healthMetrics: readonly Metric[] = [
  certificateTime('holdfast_certificate_not_before_timestamp_seconds{listener}', 'NotBefore', 'becomes valid'),
  certificateTime('holdfast_certificate_not_after_timestamp_seconds{listener}', 'NotAfter', 'expires'),
  tokenTime('holdfast_token_created_timestamp_seconds{token}', 'createdAtMs', 'was created'),
  tokenTime('holdfast_token_expiry_timestamp_seconds{token}', 'expiresAtMs', 'expires'),
  nodeGauge(
    'holdfast_reload_failed{file}',
    '1 while a secret, key or certificate on disk is unusable, by file.',
    ({ meters }) =>
      reloadProblems(meters.info.current).flatMap(([file, problem]) =>
        sample(problem !== undefined, { file: file.toLowerCase().replace(' ', '_') }),
      ),
  ),
  gauge(
    'holdfast_stores_refused',
    '1 while the cluster refuses writes that add data, for lack of disk space or memory.',
    (member) => member.refusesStores,
  ),
  counter(
    'holdfast_event_loop_idle_seconds_total',
    'Time that the main thread spent waiting for events. Its rate falls to 0 as the node runs out of CPU.',
    (meters) => meters.eventLoop.idleMs() / 1_000,
  ),
  counter(
    'holdfast_slow_requests_total{reason}',
    'Requests that qualified for the slow log, by reason: execution, size or latency.',
    (meters) => Object.entries(meters.requests.slowLog.counts).flatMap(([reason, count]) => sample(count, { reason })),
  ),
  counter(
    'holdfast_slow_execution_seconds_total',
    'Time spent executing Redis commands and scripts that took 10 ms or more.',
    ({ requests }) => requests.slowLog.slowExecutionMs / 1_000,
  ),
  counter(
    'holdfast_scripts_aborted_total',
    'Lua scripts that this node aborted for exceeding a limit. Scripts that may write run on the leader.',
    ({ requests }) => requests.slowLog.abortedScripts,
  ),
  nodeGauge(
    'holdfast_advertised_address_reachable{address}',
    '1 if this node can open a TCP connection to the advertised address of a running member, including its own.',
    ({ meters }) => {
      const { reachableAddresses = [], unreachableAddresses = [] } = meters.info.current;
      const addresses = new Set([...reachableAddresses, ...unreachableAddresses]);
      return [...addresses].flatMap((address) => sample(reachableAddresses.includes(address), { address }));
    },
  ),
  nodeGauge(
    'holdfast_node_slow{cause}',
    '1 if this node was much slower than its peers within the last minute, by cause: disk, cpu or network.',
    ({ meters }) => {
      const { slowCause } = meters.info.current;
      return slowCauses.flatMap((cause) => sample(cause === slowCause, { cause }));
    },
  ),
  nodeGauge(
    'holdfast_memory_anonymous_bytes',
    'Resident memory without mapped files, which the kernel can reclaim. Linux only.',
    ({ gauges }) => gauges.process.anonymousMemoryBytes,
  ),
];

function certificateTime(name: string, bound: 'NotBefore' | 'NotAfter', event: string): Metric {
  return nodeGauge(name, `Unix time at which the TLS certificate of the listener ${event}.`, ({ meters }) =>
    (['http', 'redis'] as const).flatMap((listener) => {
      const timeMs = meters.info.current[`${listener}Certificate${bound}Ms`];
      return timeMs === undefined ? [] : sample(timeMs / 1_000, { listener });
    }),
  );
}

function tokenTime(name: string, field: 'createdAtMs' | 'expiresAtMs', event: string): Metric {
  return gauge(name, `Unix time at which the token ${event}. Only for tokens that have an expiry.`, (member) =>
    member.tokens.flatMap((token) => sample(token[field] / 1_000, { token: token.name })),
  );
}
