/** What `bench:all` measures, and the data that it needs. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import type { Client } from '@holdfast/client';

/** Sends commands together, with their words separated by spaces. Resolves to the first bytes of the replies. */
export type Send = (expected: RegExp, ...commands: string[]) => Promise<string>;
/** 64 connections, 64 callers on one connection, or one caller. */
export type Callers = '64' | 'shared' | 'alone';

/** One operation through each interface that has it. `n` counts the operations. Valkey always gets `redis`. */
interface Workload {
  readonly redis: (send: Send, n: number) => Promise<unknown>;
  /** Holdfast's commands, if Valkey lacks them. */
  readonly own?: Workload['redis'];
  readonly native?: (client: Client, n: number) => Promise<unknown>;
  /** The method and path, and the body. */
  readonly http?: (n: number) => readonly [string, string?];
  /** The words after `holdfast`, and after `valkey-cli`. */
  readonly cli?: readonly [string, string];
  /** Of the Redis commands. Default: 64 connections. The native client shares one, and HTTP has 64. */
  readonly callers?: readonly Callers[];
}

const KEYS = 20_000;
const OTHERS = 1_000;
const LARGE_KEYS = 50;
const MEMBERS = 1_000;
const DAY_MS = 86_400_000;
const textOf = (bytes: number): string => randomBytes(bytes).toString('base64url').slice(0, bytes);
const [field, small, large] = [textOf(32), textOf(512), textOf(102_400)];
const range = <T>(length: number, at: (n: number) => T): T[] => Array.from({ length }, (_, n) => at(n));
const words = (length: number, at: (n: number) => string): string => range(length, at).join(' ');
/** Spreads consecutive operations over the keys. */
const keyOf = (prefix: string, keys: number) => (n: number) => `${prefix}:${(n * 7_919) % keys}`;
const [key, big, hash] = [keyOf('session', KEYS), keyOf('large', LARGE_KEYS), keyOf('hash', OTHERS)];
const [login, user, counter] = [keyOf('login', OTHERS), keyOf('user', OTHERS), keyOf('counter', OTHERS)];
const collection = (type: string, n: number): string => `${type}:${n % 4}`;
const set = (id: string, value: string): string => `SET ${id} ${value} PX ${DAY_MS}`;
const [ok, one, integer, isSmall] = [/^\+OK/, /^:1\r/, /^:\d/, /^\$512\r/];
const everyWay: readonly Callers[] = ['64', 'shared', 'alone'];
const found = async (request: Promise<unknown>): Promise<void> => assert.ok(await request);

const scripts = {
  limiter: "local\tn=redis.call('incr',KEYS[1])redis.call('pexpire',KEYS[1],ARGV[1])return\tn",
  unlock: "if\tredis.call('get',KEYS[1])==ARGV[1]then\treturn\tredis.call('del',KEYS[1])end",
};
const [limiter, unlock] = Object.values(scripts).map((text) => createHash('sha1').update(text).digest('hex'));

/** The commands that fill a store. All keys are in one database. */
export function dataset(isHoldfast: boolean): string[] {
  return [
    ...Object.values(scripts).map((text) => `SCRIPT LOAD ${text}`),
    ...range(KEYS, (n) => set(key(n), small)),
    ...range(LARGE_KEYS, (n) => set(big(n), large)),
    ...range(OTHERS, (n) => `HSET ${hash(n)} ${words(10, (at) => `f${at} ${field}`)}`),
    ...range(OTHERS, (n) =>
      isHoldfast ? `SESSION.CREATE ${login(n)} ${user(n)} {} PX ${DAY_MS}` : set(login(n), user(n)),
    ),
    ...range(isHoldfast ? 0 : OTHERS, (n) => `SADD ${user(n)} ${login(n)}`),
    ...range(4, (n) => [
      `HSET ${collection('fields', n)} ${words(MEMBERS, (at) => `f${at} ${field}`)}`,
      `SADD ${collection('set', n)} ${words(MEMBERS, (at) => `m${at}`)}`,
      `RPUSH ${collection('list', n)} ${words(MEMBERS, () => field)}`,
      `ZADD ${collection('zset', n)} ${words(MEMBERS, (at) => `${at} m${at}`)}`,
      `XGROUP CREATE ${collection('jobs', n)} workers $ MKSTREAM`,
      ...range(MEMBERS, (at) => `XADD ${collection('stream', n)} ${at + 1}-0 name ${field} state new`),
    ]).flat(),
  ];
}

async function scanAll(send: Send, options: string): Promise<void> {
  let cursor = '0';
  do cursor = (await send(/^\*2/, `SCAN ${cursor} ${options}`)).split('\r\n')[2] ?? '0';
  while (cursor !== '0');
}

async function listAll(client: Client, prefix: string): Promise<void> {
  for await (const item of client.listAll({ prefix }, { pageSize: 1_000 })) assert.ok(item);
}

export const workloads: Readonly<Record<string, Workload>> = {
  get: {
    redis: (send, n) => send(isSmall, `GET ${key(n)}`),
    native: (client, n) => found(client.get(key(n))),
    http: (n) => [`GET /v1/sessions/${key(n)}`],
    cli: [`get ${key(1)}`, `GET ${key(1)}`],
    callers: everyWay,
  },
  set: {
    redis: (send, n) => send(ok, set(key(n), small)),
    native: (client, n) => client.store(key(n), small, { ttlMs: DAY_MS }),
    http: (n) => [`PUT /v1/sessions/${key(n)}?ttlMs=${DAY_MS}`, `"${small}"`],
    cli: ['store typed 1', 'SET typed 1'],
    callers: everyWay,
  },
  'get-large': {
    redis: (send, n) => send(/^\$102400\r/, `GET ${big(n)}`),
    native: (client, n) => found(client.get(big(n))),
    http: (n) => [`GET /v1/sessions/${big(n)}`],
    callers: ['64', 'shared'],
  },
  'set-large': {
    redis: (send, n) => send(ok, set(big(n), large)),
    native: (client, n) => client.store(big(n), large, { ttlMs: DAY_MS }),
  },
  expire: {
    redis: (send, n) => send(one, `PEXPIRE ${key(n)} ${DAY_MS}`),
    native: (client, n) => found(client.touch(key(n), { ttlMs: DAY_MS })),
  },
  'get-expire': {
    redis: (send, n) => send(isSmall, `GET ${key(n)}`).then(() => send(one, `PEXPIRE ${key(n)} ${DAY_MS}`)),
    callers: ['64', 'shared'],
  },
  'set-del': {
    redis: (send, n) => send(ok, set(`brief:${n}`, small)).then(() => send(one, `DEL brief:${n}`)),
    native: (client, n) => client.store(`brief:${n}`, small).then(() => found(client.delete(`brief:${n}`))),
  },
  mget: { redis: (send, n) => send(/^\*20\r\n\$512/, `MGET ${words(20, (at) => key(20 * n + at))}`) },
  ttl: {
    redis: (send, n) => send(integer, `PTTL ${key(n)}`),
    native: (client, n) => found(client.meta(key(n))),
  },
  incr: { redis: (send, n) => send(integer, `INCR ${counter(n)}`), callers: ['64', 'shared'] },
  script: { redis: (send, n) => send(integer, `EVALSHA ${limiter} 1 ${counter(n)} ${DAY_MS}`) },
  lock: {
    redis: (send, n) =>
      send(ok, `SET lock:${n} me NX PX 60000`).then(() => send(one, `EVALSHA ${unlock} 1 lock:${n} me`)),
  },
  multi: { redis: (send, n) => send(ok, 'MULTI', `INCR ${counter(n)}`, `PEXPIRE ${counter(n)} ${DAY_MS}`, 'EXEC') },
  login: {
    redis: (send, n) => send(/^\$\d/, `GET ${login(n)}`),
    own: (send, n) => send(one, `SESSION.CHECK ${login(n)} ${user(n)}`),
  },
  'user-list': {
    redis: (send, n) => send(/^\*1\r/, `SMEMBERS ${user(n)}`),
    own: (send, n) => send(/^\*1\r/, `SESSION.LIST ${user(n)}`),
  },
  hset: {
    redis: (send, n) => send(/^:0/, `HSET ${hash(n)} f0 ${n}`),
    native: (client, n) => found(client.patch(hash(n), { set: { f0: `${n}` } })),
  },
  hgetall: { redis: (send, n) => send(/^\*20\r/, `HGETALL ${hash(n)}`), callers: ['64', 'shared'] },
  'hset-large': { redis: (send, n) => send(/^:0/, `HSET ${collection('fields', n)} f${n % MEMBERS} ${field}`) },
  'hget-large': { redis: (send, n) => send(/^\$32\r/, `HGET ${collection('fields', n)} f${n % MEMBERS}`) },
  'hgetall-large': { redis: (send, n) => send(/^\*2000\r/, `HGETALL ${collection('fields', n)}`) },
  sismember: { redis: (send, n) => send(one, `SISMEMBER ${collection('set', n)} m${n % MEMBERS}`) },
  smembers: { redis: (send, n) => send(/^\*1000\r/, `SMEMBERS ${collection('set', n)}`) },
  'push-pop': {
    redis: (send, n) => send(integer, `LPUSH ${collection('list', n)} ${field}`, `RPOP ${collection('list', n)}`),
  },
  lrange: { redis: (send, n) => send(/^\*100\r/, `LRANGE ${collection('list', n)} 0 99`) },
  zadd: { redis: (send, n) => send(/^:0/, `ZADD ${collection('zset', n)} ${n} m${n % MEMBERS}`) },
  zrange: { redis: (send, n) => send(/^\*200\r/, `ZRANGE ${collection('zset', n)} 0 99 WITHSCORES`) },
  xrange: { redis: (send, n) => send(/^\*100\r/, `XRANGE ${collection('stream', n)} 100 + COUNT 100`) },
  'xadd-xread': {
    redis: (send, n) =>
      send(
        /^\$\d/,
        `XADD ${collection('jobs', n)} MAXLEN ~ 1000 * name ${field}`,
        `XREADGROUP GROUP workers me COUNT 1 NOACK STREAMS ${collection('jobs', n)} >`,
      ),
  },
  pfadd: { redis: (send, n) => send(integer, `PFADD ${collection('visitors', n)} ${n}`) },
  setbit: { redis: (send, n) => send(integer, `SETBIT ${collection('bits', n)} ${n % 8_192} 1`) },
  publish: { redis: (send) => send(/^:0/, `PUBLISH news ${field}`) },
  dbsize: {
    redis: (send) => send(/^:\d{5}/, 'DBSIZE'),
    native: (client) => found(client.count()),
    http: () => ['GET /v1/count'],
    cli: ['count', 'DBSIZE'],
  },
  'scan-page': { redis: (send) => send(/^\*2/, 'SCAN 0 COUNT 100') },
  scan: {
    redis: (send) => scanAll(send, 'COUNT 1000'),
    native: (client) => listAll(client, ''),
    callers: ['alone'],
  },
  'scan-match': { redis: (send) => scanAll(send, 'MATCH *:99* COUNT 1000'), callers: ['alone'] },
  keys: { redis: (send) => send(/^\*\d{5}/, 'KEYS *'), callers: ['alone'] },
  'keys-prefix': { redis: (send) => send(/^\*1000\r/, 'KEYS hash:*') },
  randomkey: { redis: (send) => send(/^\$\d/, 'RANDOMKEY') },
  flushdb: {
    redis: (send) => send(ok, 'SELECT 1', `MSET ${words(1_000, (at) => `k${at} ${field}`)}`, 'FLUSHDB', 'SELECT 0'),
    callers: ['alone'],
  },
};
