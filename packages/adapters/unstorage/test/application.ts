import type { RequestListener } from 'node:http';
import { createStorage } from 'unstorage';
import { serveUsers } from '../../key-store/test/application.ts';
import { type HoldfastDriverOptions, holdfastDriver } from '../src/index.ts';

export function serveUnstorage(options: HoldfastDriverOptions): RequestListener {
  const storage = createStorage({ driver: holdfastDriver(options) });
  return serveUsers({
    read: (key) => storage.getItem(key),
    write: (key, user) => storage.setItem(key, user, { ttl: 600 }),
  });
}
