import { commandIn } from '../../../e2e/src/cluster-process.ts';
import type { SystemName } from '../model.ts';
import { holdfast } from './holdfast.ts';
import { behindProxy } from './proxy.ts';
import type { System } from './system.ts';

/**
 * Loads a peer's client library only if that peer is used.
 * @param flagsOf further start options of the systems `holdfast`, `proxy` and `other`, given a directory that goes with them
 * @param proxiedNode the index of the node that proxies use. Undefined: `other` has no proxy
 */
export async function systemOf(
  name: SystemName,
  otherClone: string | undefined,
  flagsOf: (directory: string) => Promise<readonly string[]>,
  proxiedNode: number | undefined,
): Promise<System> {
  switch (name) {
    case 'holdfast':
      return holdfast(name, flagsOf);
    case 'proxy':
      return behindProxy(holdfast(name, flagsOf), proxiedNode ?? 0);
    case 'other': {
      const command = commandIn(otherClone ?? '');
      const nodes = holdfast(name, flagsOf, command);
      return proxiedNode === undefined ? nodes : behindProxy(nodes, proxiedNode, command);
    }
    case 'etcd':
      return (await import('./etcd.ts')).etcd;
    case 'redis':
      return (await import('./redis.ts')).redis;
    case 'floor':
      return (await import('./floor.ts')).floor;
  }
}
