/** How each kind of request is sent to each system, and which data it needs. */

import { idOf, sampleValue, userOf } from '../../../e2e/src/workload.ts';
import { connect } from '../drivers/connect.ts';
import type { NativeOperation, Page, RedisCommand, Traffic } from '../model.ts';
import { encodeCommand, RedisConnection } from './redis-connection.ts';

/** One connection. Keys are numbers from 0. */
export interface Sender {
  create(keys: readonly number[]): Promise<unknown>;
  /** Sends the request for `traffic.pipeline` keys. */
  send(nextKey: () => number): Promise<unknown>;
  close(): unknown;
}

/** Requests on the same data set share their keys. Each has its own range of IDs. */
const dataSets = ['strings', 'hashes', 'sessions', 'documents', 'pages'] as const;
const dataSetOf = {
  SET: 'strings',
  GET: 'strings',
  'GET+SET': 'strings',
  EXPIRE: 'strings',
  GETEX: 'strings',
  HSET: 'hashes',
  'PAGE EXPIRE': 'pages',
  'PAGE SET': 'pages',
  'PAGE CHANGE': 'pages',
  store: 'sessions',
  get: 'sessions',
  save: 'documents',
} as const satisfies Record<RedisCommand | Page | NativeOperation, (typeof dataSets)[number]>;

const TTL_SECONDS = '86400';
/** Of each document, as the latest response gave it. */
const revisions = new Map<number, number>();
/** Of each session that a page has changed. */
const pageValues = new Map<string, string>();
const PAGES_PER_CHANGE = 10;
let pages = 0;
let changes = 0;
let sent = 0;

export function dataSetNumberOf(request: Traffic['request']): number {
  return dataSets.indexOf(dataSetOf[request]);
}

export function isRedisCommand(request: Traffic['request']): request is RedisCommand | Page {
  return request === request.toUpperCase();
}

export function isPage(request: string): request is Page {
  return request.startsWith('PAGE');
}

/** @param ids of each key */
export function openSender(traffic: Traffic, address: string, ids: readonly string[]): Promise<Sender> {
  const { request } = traffic;
  const id = (key: number): string => ids[key] ?? '';
  if (request === 'save') return openSaver(traffic, address, id);
  if (isPage(request)) return openPageSender(traffic, request, address, id);
  return isRedisCommand(request)
    ? openRedisSender(traffic, request, address, id)
    : openDriverSender(traffic, address, id);
}

export function idsFor({ request, keys }: Traffic): string[] {
  return Array.from({ length: keys }, (_, key) => idOf(key * dataSets.length + dataSetNumberOf(request)));
}

/** Base64, which compresses by a quarter. */
function textOf(bytes: number): string {
  return Buffer.from(sampleValue(0, bytes)).toString('base64').slice(0, bytes);
}

/** Differs each time, so that no system can skip the write. */
function nextChange(): string {
  changes += 1;
  return `${changes}`;
}

async function openRedisSender(
  { system, pipeline, valueBytes, password, reconnects, isShared }: Traffic,
  command: RedisCommand,
  address: string,
  idOf: (key: number) => string,
): Promise<Sender> {
  const connection = await RedisConnection.open(address, password, isShared);
  const value = textOf(valueBytes);
  const bulk = `$${valueBytes}\r\n${value}\r\n`;
  const set = (id: string) => encodeCommand('SET', id, value, 'EX', TTL_SECONDS);
  const shapes: Record<Exclude<RedisCommand, 'GET+SET'>, readonly [encode: (id: string) => string, reply: string]> = {
    SET: [set, '+OK\r\n'],
    GET: [(id) => encodeCommand('GET', id), bulk],
    EXPIRE: [(id) => encodeCommand('EXPIRE', id, TTL_SECONDS), ':1\r\n'],
    GETEX: [(id) => encodeCommand('GETEX', id, 'EX', TTL_SECONDS), bulk],
    HSET: [(id) => encodeCommand('HSET', id, 'seen', nextChange()), ':0\r\n'],
  };
  const stepOf = (name: keyof typeof shapes) => {
    const [encode, reply] = shapes[name];
    return { encode, replies: Buffer.from(reply.repeat(pipeline), 'latin1'), isWrite: name !== 'GET' };
  };
  const even = stepOf(command === 'GET+SET' ? 'GET' : command);
  const odd = command === 'GET+SET' ? stepOf('SET') : even;
  const [create, created] =
    command === 'HSET' ? [(id: string) => encodeCommand('HSET', id, 'data', value, 'seen', '0'), ':2\r\n'] : shapes.SET;
  const waits = system === 'redis';
  return {
    create: (keys) =>
      connection.exchange(
        keys.map((key) => create(idOf(key))).join(''),
        Buffer.from(created.repeat(keys.length)),
        waits,
      ),
    send(nextKey) {
      const { encode, replies, isWrite } = sent++ % 2 === 0 ? even : odd;
      let commands = '';
      for (let count = 0; count < pipeline; count += 1) commands += encode(idOf(nextKey()));
      const exchange = (through: RedisConnection) => through.exchange(commands, replies, waits && isWrite);
      if (reconnects !== true) return exchange(connection);
      return RedisConnection.open(address, password).then((own) => exchange(own).finally(() => own.close()));
    },
    close: () => connection.close(),
  };
}

/** Pages use the keys in turn, so that no two that are in flight share a session, and each knows what it must read. */
async function openPageSender(
  traffic: Traffic,
  page: Page,
  address: string,
  idOf: (key: number) => string,
): Promise<Sender> {
  const { system, valueBytes, password, keys, isShared } = traffic;
  const connection = await RedisConnection.open(address, password, isShared);
  const first = textOf(valueBytes);
  const set = (id: string, value: string) => encodeCommand('SET', id, value, 'EX', TTL_SECONDS);
  const write = (commands: string, replies: string) =>
    connection.exchange(commands, Buffer.from(replies), system === 'redis');
  return {
    create: (some) => write(some.map((key) => set(idOf(key), first)).join(''), '+OK\r\n'.repeat(some.length)),
    async send() {
      const number = pages++;
      const id = idOf(number % keys);
      const value = pageValues.get(id) ?? first;
      await connection.exchange(encodeCommand('GET', id), Buffer.from(`$${valueBytes}\r\n${value}\r\n`), false);
      if (page !== 'PAGE CHANGE' && number % PAGES_PER_CHANGE !== 0)
        return page === 'PAGE SET'
          ? write(set(id, value), '+OK\r\n')
          : write(encodeCommand('EXPIRE', id, TTL_SECONDS), ':1\r\n');
      const changed = `${first}${nextChange()}`.slice(-valueBytes);
      pageValues.set(id, changed);
      return write(set(id, changed), '+OK\r\n');
    },
    close: () => connection.close(),
  };
}

async function openDriverSender(traffic: Traffic, address: string, idOf: (key: number) => string): Promise<Sender> {
  const driver = await connect(traffic.system, [address]);
  const value = sampleValue(0, traffic.valueBytes);
  const store = (key: number) => driver.store(idOf(key), value, userOf(key));
  const isRead = traffic.request === 'get' || traffic.request === 'GET';
  return {
    create: (keys) => Promise.all(keys.map(store)),
    send: (nextKey) => (isRead ? driver.get(idOf(nextKey())) : store(nextKey())),
    close: () => driver.close(),
  };
}

async function openSaver({ valueBytes }: Traffic, address: string, idOf: (key: number) => string): Promise<Sender> {
  const { Client } = await import('@holdfast/client');
  const client = new Client({ nodes: [address] });
  await client.status();
  const document = { data: textOf(valueBytes), seen: '0' };
  const create = async (key: number): Promise<void> => {
    const { revision } = await client.store(idOf(key), document, { ttlMs: 1_000 * Number(TTL_SECONDS) });
    revisions.set(key, revision);
  };
  return {
    create: (keys) => Promise.all(keys.map(create)),
    async send(nextKey) {
      const key = nextKey();
      const { metadata } = await client.save(idOf(key), revisions.get(key) ?? 0, { set: { seen: nextChange() } });
      if (metadata === null) throw new Error(`the save of ${idOf(key)} was dropped`);
      revisions.set(key, metadata.revision);
    },
    close: () => client.close(),
  };
}
