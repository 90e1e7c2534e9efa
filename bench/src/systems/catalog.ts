import { commandIn } from '../../../e2e/src/cluster-process.ts';
import type { SystemName } from '../model.ts';
import { holdfast } from './holdfast.ts';
import { behindProxy } from './proxy.ts';
import type { System } from './system.ts';

/**
 * Loads a peer's client library only if that peer is used.
 * @param flagsOf further start options of the systems `holdfast`, `proxy` and `other`, given a directory that goes with them
 */
export async function systemOf(
  name: SystemName,
  otherClone: string | undefined,
  flagsOf: (directory: string) => Promise<readonly string[]>,
): Promise<System> {
  switch (name) {
    case 'holdfast':
      return holdfast(name, flagsOf);
    case 'proxy':
      return behindProxy(holdfast(name, flagsOf));
    case 'other':
      return holdfast(name, flagsOf, commandIn(otherClone ?? ''));
    case 'etcd':
      return (await import('./etcd.ts')).etcd;
    case 'redis':
      return (await import('./redis.ts')).redis;
    case 'floor':
      return (await import('./floor.ts')).floor;
  }
}
