/** A row is a workload through one interface, with one kind of callers. */
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Client } from '@holdfast/client';
import { runProgram } from '../../../e2e/src/program.ts';
import type { Scene } from '../processes.ts';
import { encodeCommand, RedisConnection } from '../traffic/redis-connection.ts';
import { HttpResponse, RedisReplies } from './replies.ts';
import { type Callers, type Send, workloads } from './workloads.ts';

export const CALLERS = 64;

export interface Store {
  readonly name: 'holdfast' | 'other' | 'valkey';
  readonly scene: Scene;
  /** `holdfast.js`, or `valkey-cli`. */
  readonly command: string;
  readonly redis: string;
  /** The addresses of a follower. Valkey has none. */
  readonly node?: { readonly native: string; readonly http: string };
}

export interface Connection {
  run(n: number): Promise<unknown>;
  close?(): unknown;
}

export interface Row {
  /** Such as `get/redis/64`. */
  readonly name: string;
  readonly callers: Callers;
  connect(store: Store): Promise<Connection>;
}

export function senderOn(connection: RedisConnection): Send {
  return async (expected, ...commands) => {
    const replies = new RedisReplies(commands.length);
    await connection.send(commands.map((command) => encodeCommand(...command.split(' '))).join(''), replies);
    if (!expected.test(replies.head)) throw new Error(`unexpected reply: ${JSON.stringify(replies.head)}`);
    return replies.head;
  };
}

/** Each clone is measured with its own client. */
async function clientOf(command: string, address: string): Promise<Client> {
  const own = await import(pathToFileURL(join(dirname(command), '../../client/src/index.ts')).href);
  return new own.Client({ nodes: [address] });
}

async function succeed(...words: string[]): Promise<void> {
  const { code, stderr } = await runProgram(words);
  assert.equal(code, 0, stderr);
}

export const rows: readonly Row[] = Object.entries(workloads).flatMap(([workload, ways]) => {
  const { redis, own = redis, native, http, cli, callers: redisCallers = ['64'] } = ways;
  const found: Row[] = [];
  /** @param connect to Holdfast. Valkey gets the Redis commands. */
  const add = (through: string, callers: Callers, connect?: (store: Required<Store>) => Promise<Connection>): void => {
    found.push({
      name: `${workload}/${through}/${callers}`,
      callers,
      async connect(store) {
        if (store.node !== undefined && connect !== undefined) return connect({ ...store, node: store.node });
        const connection = await RedisConnection.open(store.redis, undefined, callers === 'shared');
        const [send, run] = [senderOn(connection), store.node === undefined ? redis : own];
        return { run: (n) => run(send, n), close: () => connection.close() };
      },
    });
  };
  for (const callers of redisCallers) add('redis', callers);
  for (const callers of redisCallers) {
    if (native === undefined || callers === 'shared') continue;
    add('native', callers === '64' ? 'shared' : callers, async ({ command, node }) => {
      const client = await clientOf(command, node.native);
      return { run: (n) => native(client, n), close: () => client.close() };
    });
  }
  for (const callers of redisCallers) {
    if (http === undefined || callers === 'shared') continue;
    add('http', callers, async ({ node }) => {
      const connection = await RedisConnection.open(node.http);
      const headers = `HTTP/1.1\r\nHost: ${node.http}\r\nContent-Type: application/json\r\nContent-Length:`;
      const send = ([start, body = '']: ReturnType<typeof http>) =>
        connection.send(`${start} ${headers} ${body.length}\r\n\r\n${body}`, new HttpResponse());
      return { run: (n) => send(http(n)), close: () => connection.close() };
    });
  }
  if (cli === undefined) return found;
  const connect: Row['connect'] = async ({ command, node, redis }) => ({
    run: () =>
      node === undefined
        ? succeed(command, '-e', '-u', `redis://${redis}`, ...cli[1].split(' '))
        : succeed(process.execPath, command, ...cli[0].split(' '), '--node', node.native),
  });
  return [...found, { name: `${workload}/cli/alone`, callers: 'alone', connect }];
});
