import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { commandIn } from '../../../e2e/src/cluster-process.ts';
import type { SystemName } from '../model.ts';
import { holdfast } from './holdfast.ts';
import type { System } from './system.ts';

/**
 * Loads a peer's client library only if that peer is used.
 * @param flags further start options of the systems `holdfast` and `other`
 */
export async function systemOf(name: SystemName, otherClone = '', flags: readonly string[] = []): Promise<System> {
  switch (name) {
    case 'holdfast':
      return holdfast(name, async () => flags);
    case 'sealed':
      return holdfast(name, async (directory) => {
        const keyFile = join(directory, 'keys');
        await writeFile(keyFile, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
        return ['--encryption-key-file', keyFile];
      });
    case 'packed':
      return holdfast(name, async () => ['--compression-threshold', '1']);
    case 'other':
      return holdfast(name, async () => flags, commandIn(otherClone));
    case 'etcd':
      return (await import('./etcd.ts')).etcd;
    case 'redis':
      return (await import('./redis.ts')).redis;
    case 'nats':
      return (await import('./nats.ts')).nats;
    case 'floor':
      return (await import('./floor.ts')).floor;
  }
}
