import { splitHostPort } from '@holdfast/base';
import type { NodeConfig } from '../config.ts';

/**
 * Warns of each listener on `0.0.0.0`, which accepts only IPv4, if others will connect over IPv6.
 * @param address the node's advertised address
 * @param families the IP versions in which this machine has a routable address
 */
export function warnOfFamily(config: NodeConfig, listen: string, address: string, families: readonly number[]): void {
  const isIPv6Only = families.includes(6) && !families.includes(4);
  if (!isIPv6Only && !address.startsWith('[')) return;
  const reason = isIPv6Only ? 'this host has only IPv6 addresses' : 'this node advertises an IPv6 address';
  const listeners = {
    '--listen': listen,
    '--http': config.http?.listen,
    '--redis': config.redis?.listen,
    '--redis-sentinel': config.redis?.sentinel,
  };
  for (const [option, given] of Object.entries(listeners)) {
    if (!given?.startsWith('0.0.0.0:')) continue;
    const both = `[::]:${splitHostPort(given).port}`;
    config.log('warn', `${option} ${given} accepts only IPv4, but ${reason}; use ${both} for IPv4 and IPv6`);
  }
}
