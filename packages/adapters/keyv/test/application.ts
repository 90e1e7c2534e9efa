import type { RequestListener } from 'node:http';
import { Keyv } from 'keyv';
import { Keyv as Keyv6 } from 'keyv6';
import { serveUsers } from '../../key-store/test/application.ts';
import { Keyv5Holdfast, Keyv6Holdfast, type KeyvHoldfastOptions } from '../src/index.ts';

export function serveKeyv5(options: KeyvHoldfastOptions): RequestListener {
  return serve(new Keyv({ store: new Keyv5Holdfast(options) }));
}

export function serveKeyv6(options: KeyvHoldfastOptions): RequestListener {
  return serve(new Keyv6({ store: new Keyv6Holdfast(options) }));
}

/** The part that Keyv 5 and 6 have in common. */
interface Cache {
  on(event: 'error', listener: () => void): unknown;
  get(key: string): Promise<unknown>;
  set(key: string, value: unknown, ttlMs?: number): Promise<boolean>;
  delete(key: string): Promise<boolean>;
}

function serve(keyv: Cache): RequestListener {
  keyv.on('error', () => {});
  return serveUsers({
    read: (key) => keyv.get(key),
    write: (key, user) => keyv.set(key, user, 600_000),
    careless() {
      void keyv.set('visits', 1);
      void keyv.get('visits');
      void keyv.delete('visits');
    },
  });
}
