/** The probes and metrics of a proxy. They expose no data, so they need no token. */
import { createServer } from 'node:http';
import { listenAt } from '@holdfast/frontend';
import { counter, type Metric, MetricsPage, nodeGauge, nodeMetrics, sample } from '@holdfast/http/metrics';
import type { ProcessGauges } from '@holdfast/monitoring';
import { invalid, problemOf } from '@holdfast/protocol';
import type { RedisProxy } from './redis-proxy.ts';

const CONNECTIONS_MAX = 64;
/** Matches the names of the node metrics that a proxy exports too. */
export const sharedMetrics: RegExp = /^(process_|holdfast_(redis_|listener_|certificate_|reload_|memory_(?!write)))/;

export interface Endpoints {
  readonly address: string;
  close(): void;
}

/** @throws {RequestError} VALIDATION */
export async function openEndpoints(
  listen: string,
  proxy: RedisProxy,
  gauges: () => ProcessGauges,
): Promise<Endpoints> {
  proxy.meters.info.provide('redis-listener', () => ({
    redisCertificateNotBeforeMs: proxy.listener.certificate?.validity.notBeforeMs,
    redisCertificateNotAfterMs: proxy.listener.certificate?.validity.notAfterMs,
    redisCertificateProblem: proxy.listener.certificate?.reloadProblem,
  }));
  const page = new MetricsPage({ meters: proxy.meters, gauges: () => ({ process: gauges(), member: undefined }) }, [
    ...proxyMetrics(proxy),
    ...nodeMetrics.filter(({ name }) => sharedMetrics.test(name)),
  ]);
  /** Concurrent probes share one check. */
  let check: Promise<string | undefined> | undefined;
  const handle = async (path: string | undefined): Promise<[status: number, text: string]> => {
    if (path === '/livez') return [200, 'ok\n'];
    if (path === '/metrics') return [200, page.text()];
    if (path !== '/readyz') return [404, 'a proxy serves /livez, /readyz and /metrics\n'];
    check ??= proxy.problem().finally(() => {
      check = undefined;
    });
    const problem = await check;
    return problem === undefined ? [200, 'ok\n'] : [503, `${problem}\n`];
  };
  const server = createServer({ requestTimeout: 10_000, headersTimeout: 10_000 }, async ({ url }, response) => {
    const [status, text] = await handle(url?.split('?')[0]).catch((error) => [500, `${problemOf(error)}\n`] as const);
    response.writeHead(status, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(text);
  });
  server.maxConnections = CONNECTIONS_MAX;
  const address = await listenAt(server, listen).catch((error) => {
    throw invalid(`the HTTP port cannot listen on ${listen}: ${problemOf(error)}`, 'choose another --http HOST:PORT');
  });
  return { address, close: () => server.close().closeAllConnections() };
}

export function proxyMetrics({ counters, upstreams }: RedisProxy): Metric[] {
  const total = (name: string, field: keyof typeof counters, help: string): Metric =>
    counter(`holdfast_proxy_${name}_total`, help, () => counters[field]);
  return [
    nodeGauge('holdfast_proxy_info{version}', 'Always 1, with the version of the proxy as a label.', ({ gauges }) =>
      sample(1, { version: gauges.process.version }),
    ),
    nodeGauge('holdfast_proxy_serving', '1 if a node with a quorum answers. Absent while no token is in use.', () =>
      upstreams.accepted.size === 0 ? undefined : upstreams.problem === undefined,
    ),
    nodeGauge('holdfast_proxy_tokens', 'Credentials with a native client.', () => upstreams.accepted.size),
    nodeGauge('holdfast_proxy_nodes', 'Node addresses that the proxy knows.', () => upstreams.nodes.length),
    total('unknown_outcomes', 'unknownOutcomes', 'Writes that ended with an unknown outcome.'),
    total('abandoned_writes', 'abandonedWrites', 'Writes that were not retried, because their clients had gone.'),
    total('message_gaps', 'messageGaps', 'Times at which subscribers may have missed messages.'),
    total('unconfirmed_messages', 'unconfirmedMessages', 'Published messages that no node confirmed.'),
    total('change_gaps', 'changeGaps', 'Times at which the proxy fell behind the changes of keys.'),
    total('refused_passwords', 'refusedPasswords', 'Wrong passwords.'),
  ];
}
