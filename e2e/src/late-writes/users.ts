import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { Random } from '../../../test-kit/src/random.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import type { RedisNode } from '../redis-node.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import type { Servers } from './servers.ts';

const NODES = 3;
/** A native save is aborted before its client would send it to another node. Its user then waits out the timeout. */
const ABORT_MS = 300;

export interface UserPlan {
  readonly routes: readonly ('redis' | 'http' | 'proxy' | 'native')[];
  /** After such a time, a client closes its connection and goes to the next node or proxy. */
  readonly timeoutsMs: readonly number[];
  /** For each route and timeout. */
  readonly users: number;
}

/** Sends one write to a node or its proxy, and resolves to true if that acknowledges it in time. */
type Write = (node: number, id: string, isSave: boolean) => Promise<boolean>;

/** The users with one route and timeout. */
interface Group {
  readonly name: string;
  readonly timeoutMs: number;
  abandonedSaves: number;
}

/** Each user saves a new session and logs out, over and over. */
export class Users implements AsyncDisposable {
  /** If false, a user whose save has failed logs out at once. */
  savesAgain = true;
  readonly #groups: Group[] = [];
  readonly #loops: Promise<void>[] = [];
  readonly #clients: Client[] = [];
  readonly #reader: Client;
  readonly #random = new Random(1).next;
  readonly #startMs = Date.now();
  /** For the report, with times since the start. */
  readonly #histories = new Map<string, string>();
  readonly #loggedOut = new Set<string>();
  readonly #returned = new Set<string>();
  #refused = 0;
  #isOver = false;
  /** Defined during `betweenVisits`. Each function lets one waiting user continue. */
  #waiting: (() => void)[] | undefined;

  constructor({ cluster, nodes, proxies }: Servers, { routes, timeoutsMs, users }: UserPlan) {
    this.#reader = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
    const [nodePorts, proxyPorts] = [nodes.map(({ redisPort }) => redisPort), proxies.map(({ port }) => port)];
    for (const timeoutMs of timeoutsMs) {
      const newUser = {
        redis: () => redisUser(nodePorts, timeoutMs),
        proxy: () => redisUser(proxyPorts, timeoutMs),
        http: () => httpUser(nodes, timeoutMs),
        native: () => nativeUser(cluster.addresses, timeoutMs, this.#clients),
      };
      for (const route of routes) {
        const group = { name: `${route}-${timeoutMs}ms`, timeoutMs, abandonedSaves: 0 };
        this.#groups.push(group);
        for (let user = 0; user < users; user += 1) this.#loops.push(this.#live(group, newUser[route](), user));
      }
    }
  }

  /** Waits for late writes to land after a fault, and prints the sessions that have returned. */
  async check(fault: string, settleMs: number): Promise<void> {
    const endMs = this.#nowMs;
    await sleep(settleMs);
    const before = new Set(this.#loggedOut);
    for await (const { id, metadata } of this.#reader.listAll()) {
      if (!before.has(id) || this.#returned.has(id)) continue;
      this.#returned.add(id);
      print(
        `  ${id}: ${this.#histories.get(id)}fault until ${endMs} ms; back at ${metadata.createdAt - this.#startMs} ms`,
      );
    }
    print(`${fault}; ${this.#returned.size} sessions have returned`);
  }

  assertNoLogoutUndone(): void {
    print(`${this.#loggedOut.size} logouts, ${this.#returned.size} undone; refused writes: ${this.#refused}`);
    print(`abandoned saves: ${this.#groups.map(({ name, abandonedSaves }) => `${name} ${abandonedSaves}`).join(', ')}`);
    assert.ok(this.#loggedOut.size > 0);
    for (const id of this.#returned)
      assert.match(this.#histories.get(id) ?? '', /abandoned|refused/, `${id} has returned without a late write`);
    // On an overloaded machine, a node may compute for so long that it takes a late close for a prompt one.
    assertSpeed(this.#returned.size === 0, 'sessions have returned after their logout');
    for (const { name, abandonedSaves } of this.#groups) assertSpeed(abandonedSaves > 0, `${name} abandoned no save`);
  }

  /** Resolves when the users are active, so that the first fault meets open connections. */
  async warmUp(): Promise<void> {
    await until('the users log out', async () => this.#loggedOut.size >= this.#loops.length);
  }

  /** Starts a fault while no write is in flight, so that the fault meets a save of every user, and not a logout. */
  async betweenVisits<T>(inject: () => Promise<T>): Promise<T> {
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    try {
      await until('all users have logged out', async () => waiting.length === this.#loops.length);
      return await inject();
    } finally {
      this.#waiting = undefined;
      for (const resume of waiting) resume();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
    await Promise.all([this.#reader, ...this.#clients].map((client) => client.close()));
  }

  get #nowMs(): number {
    return Date.now() - this.#startMs;
  }

  async #live(group: Group, write: Write, user: number): Promise<void> {
    for (let visit = 0; !this.#isOver; visit += 1) {
      const id = `${group.name}:${user}:${visit}`;
      let node = Math.floor(this.#random() * NODES);
      for (const isSave of [true, false]) {
        while (!(await this.#attempt(group, write, node, id, isSave))) {
          if (this.#isOver) return;
          node = (node + 1) % NODES;
          await sleep(20);
          if (isSave && !this.savesAgain) break;
        }
      }
      this.#loggedOut.add(id);
      if (this.#waiting !== undefined) await new Promise<void>((resolve) => this.#waiting?.push(resolve));
      await sleep(this.#random() * 400);
    }
  }

  async #attempt(group: Group, write: Write, node: number, id: string, isSave: boolean): Promise<boolean> {
    const sentAtMs = this.#nowMs;
    const isDone = await write(node, id, isSave).catch(() => false);
    const outcome = isDone ? '' : this.#nowMs - sentAtMs < 0.9 * group.timeoutMs ? ' refused' : ' abandoned';
    if (outcome === ' refused') this.#refused += 1;
    else if (!isDone && isSave) group.abandonedSaves += 1;
    const step = `${isSave ? 'save' : 'logout'} at n${node + 1} ${sentAtMs}-${this.#nowMs} ms${outcome}`;
    this.#histories.set(id, `${this.#histories.get(id) ?? ''}${step}; `);
    return isDone;
  }
}

/** Keeps its connections, so that writes wait both on accepted ones and in the listen queue. */
function redisUser(ports: readonly number[], timeoutMs: number): Write {
  const sockets = new Map<number, ReturnType<typeof connect>>();
  return async (node, id, isSave) => {
    const socket = sockets.get(node) ?? connect(ports[node] ?? 0, '127.0.0.1').on('error', () => {});
    sockets.delete(node);
    // SET is proposed by the node, and HSET is executed by the leader.
    const save = /[02468]$/.test(id) ? `SET ${id} ann` : `HSET ${id} user ann`;
    socket.write(`${isSave ? save : `DEL ${id}`}\r\n`);
    const [reply = '-'] = await once(socket, 'data', { signal: AbortSignal.timeout(timeoutMs) }).catch(() => []);
    if (String(reply).startsWith('-')) socket.destroy();
    else sockets.set(node, socket);
    return !socket.destroyed;
  };
}

function httpUser(nodes: readonly RedisNode[], timeoutMs: number): Write {
  return async (node, id, isSave) => {
    const options = { method: isSave ? 'PUT' : 'DELETE', signal: AbortSignal.timeout(timeoutMs) };
    const sent = request(new URL(`/v1/sessions/${id}`, nodes[node]?.dashboard), options).on('error', () => {});
    const [response] = await once(sent.end(isSave ? '"ann"' : undefined), 'response');
    return response.resume().statusCode < 300;
  };
}

/** One client for each node, so that the logout comes from another client than the abandoned save, without its fence. */
function nativeUser(addresses: readonly string[], timeoutMs: number, opened: Client[]): Write {
  const clients = addresses.map((address) => new Client({ nodes: [address], timeoutMs }));
  opened.push(...clients);
  return async (node, id, isSave) => {
    const client = clients[node] ?? assert.fail();
    const write = isSave ? client.store(id, 'ann', { signal: AbortSignal.timeout(ABORT_MS) }) : client.delete(id);
    return write.then(() => true).catch(() => sleep(timeoutMs - ABORT_MS, false));
  };
}
