import type { Driver, SystemName } from '../model.ts';

/** Only the driver in use is loaded. */
export async function connect(system: SystemName, addresses: readonly string[]): Promise<Driver> {
  switch (system) {
    case 'holdfast':
    case 'other':
      return (await import('./holdfast.ts')).connect(addresses);
    case 'etcd':
      throw new Error('etcd is driven by its Go client');
    case 'redis':
      return (await import('./redis.ts')).connect(addresses);
    case 'floor':
    case 'proxy':
      throw new Error(`the ${system} speaks only the Redis protocol`);
  }
}
