/** Inputs of the health rules that alerts need too. */
import { type Metric, sample } from './metric.ts';

export const healthMetrics: readonly Metric[] = [
  certificateTime('holdfast_certificate_not_before_timestamp_seconds', 'NotBefore', 'becomes valid'),
  certificateTime('holdfast_certificate_not_after_timestamp_seconds', 'NotAfter', 'expires'),
  {
    name: 'holdfast_advertised_address_reachable',
    type: 'gauge',
    help: '1 if this node can open a TCP connection to the advertised address of a running member, including its own.',
    read({ meters }) {
      const { reachableAddresses = [], unreachableAddresses = [] } = meters.facts.current;
      const addresses = new Set([...reachableAddresses, ...unreachableAddresses]);
      return [...addresses].flatMap((address) => sample(reachableAddresses.includes(address), { address }));
    },
  },
  {
    name: 'holdfast_memory_anonymous_bytes',
    type: 'gauge',
    help: 'Resident memory without mapped files, which the kernel can reclaim. Linux only.',
    read: ({ gauges }) => sample(gauges.process.anonymousMemoryBytes),
  },
];

function certificateTime(name: string, bound: 'NotBefore' | 'NotAfter', event: string): Metric {
  return {
    name,
    type: 'gauge',
    help: `Unix time at which the TLS certificate of the listener ${event}.`,
    read: ({ meters }) =>
      (['http', 'redis'] as const).flatMap((listener) => {
        const timeMs = meters.facts.current[`${listener}Certificate${bound}Ms`];
        return timeMs === undefined ? [] : sample(timeMs / 1_000, { listener });
      }),
  };
}
