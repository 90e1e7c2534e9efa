/**
 * A page without an application: a read of the session, and then one of the login's record. Holdfast replies to a check
 * before its due write, so the pages on Valkey and etcd do not wait for theirs either.
 */
import assert from 'node:assert/strict';
import { buildEtcdClient, EtcdClient } from '../../../e2e/src/etcd/client.ts';
import { encodeCommand, RedisConnection } from '../traffic/redis-connection.ts';
import { SESSION_BYTES, type Site, timed, ttlsMs } from './site.ts';
import type { Store } from './stores.ts';

const session = 'v'.repeat(SESSION_BYTES);
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

/** The fields of Spring Session. They are sorted, so that every store replies in this order. */
const fields = Object.entries({
  creationTime: '1700000000000',
  lastAccessedTime: '1700000000000',
  maxInactiveInterval: '1800',
  'sessionAttr:SPRING_SECURITY_CONTEXT': session,
}).flat();

export function commandSite(store: Store): Promise<Site> {
  return store.kind === 'etcd' ? etcdSite(store) : redisSite(store, 'string');
}

export function hashSite(store: Store): Promise<Site> {
  return redisSite(store, 'hash');
}

/** Each user has a connection. */
async function redisSite(store: Store, type: 'string' | 'hash'): Promise<Site> {
  const [readCommand, stored] =
    type === 'hash' ? ['HGETALL', `*${fields.length}\r\n${fields.map(bulk).join('')}`] : ['GET', bulk(session)];
  const connections: RedisConnection[] = [];
  const connect = async (zone: number) => {
    const connection = await RedisConnection.open(store.addresses[zone] ?? '', store.password);
    connections.push(connection);
    return (reply: string, ...words: string[]) =>
      connection.exchange(encodeCommand(...words), Buffer.from(reply), false);
  };
  return {
    store,
    hasLogins: true,
    async logIn({ user, zone, ttlMs }) {
      const send = await connect(zone);
      const [sessionKey, loginKey] = [`session:${user}`, `login:${user}`];
      const read = () => send(stored, readCommand, sessionKey);
      if (type === 'hash') {
        await send(`:${fields.length / 2}\r\n`, 'HSET', sessionKey, ...fields);
        await send(':1\r\n', 'PEXPIRE', sessionKey, `${ttlsMs.notDue}`);
      } else await send('+OK\r\n', 'SET', sessionKey, session, 'PX', `${ttlsMs.notDue}`);
      if (store.kind === 'holdfast') {
        await send('+OK\r\n', 'SESSION.CREATE', loginKey, user, '{}', 'PX', `${ttlMs}`);
        return () => timed(() => read().then(() => send(':1\r\n', 'SESSION.CHECK', loginKey, user)));
      }
      await send('+OK\r\n', 'SET', loginKey, user, 'PX', `${ttlMs}`);
      return async () => {
        const tookMs = await timed(() => read().then(() => send(bulk(user), 'GET', loginKey)));
        // A failure closes the connection, and so fails the user's next page.
        if (ttlMs === ttlsMs.due) send(':1\r\n', 'PEXPIRE', loginKey, `${ttlMs}`).catch(() => {});
        return tookMs;
      };
    },
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
    },
  };
}

async function etcdSite(store: Store): Promise<Site> {
  const program = await buildEtcdClient();
  const clients = store.addresses.map((address) => new EtcdClient(program, address));
  return {
    store,
    hasLogins: true,
    async logIn({ user, zone, ttlMs }) {
      const client = clients[zone] ?? assert.fail();
      const [sessionKey, loginKey] = [`session:${user}`, `login:${user}`];
      await Promise.all([client.write(sessionKey, session), client.write(loginKey, user)]);
      let write: Promise<unknown> | undefined;
      return async () => {
        await write;
        const tookUs = await client.timeReads([sessionKey, loginKey]);
        if (ttlMs === ttlsMs.due) write = client.write(loginKey, user);
        // The user's next page reports a failure.
        write?.catch(() => {});
        return tookUs / 1_000;
      };
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map((client) => client.kill()));
    },
  };
}
