import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { Random } from '../../../packages/base/test/random.ts';
import { ClusterProcess, command, commandIn } from '../cluster-process.ts';
import { addThreeNodes, type RedisNode } from '../redis-node.ts';
import { assertSpeed } from './criteria.ts';
import { print } from './telling.ts';

const NODES = 3;
const USERS_PER_PROTOCOL = 6;
/** Longer than the pauses that a node does not detect, and short enough that a user logs out within the shortest freeze. */
const TIMEOUT_MS = 2_500;
/** A native save is aborted before its client would send it to another node. Its user then waits out the timeout. */
const ABORT_MS = 300;
/** After a thaw, for late writes to land. */
const SETTLE_MS = 4_000;

/** Sends one write to a node, and resolves to true if that acknowledges it in time. */
type Write = (node: number, id: string, isSave: boolean) => Promise<boolean>;

/** `HOLDFAST_CLONE` names another built clone whose nodes to test. */
export async function proveLateWrites(freezes: number): Promise<void> {
  const { HOLDFAST_CLONE: clone } = process.env;
  await using cluster = await ClusterProcess.start(0);
  const nodes = await addThreeNodes(cluster, [], [], clone === undefined ? command : commandIn(clone));
  const clients: Client[] = [];
  const native = (): Write => nativeUser(cluster.addresses, clients);
  const protocols = { redis: () => redisUser(nodes), http: () => httpUser(nodes), native };
  const loggedOut = new Set<string>();
  const failovers: Record<string, number> = {};
  const random = new Random(1).next;
  let isOver = false;

  /** For the report, with times since the start. */
  const histories = new Map<string, string>();
  const startMs = Date.now();
  const now = (): number => Date.now() - startMs;

  async function attempt(write: Write, node: number, id: string, isSave: boolean): Promise<boolean> {
    const sentAtMs = now();
    const isDone = await write(node, id, isSave).catch(() => false);
    const step = `${isSave ? 'save' : 'logout'} at n${node + 1} ${sentAtMs}-${now()} ms${isDone ? '' : ' abandoned'}`;
    histories.set(id, `${histories.get(id) ?? ''}${step}; `);
    return isDone;
  }

  async function live(protocol: string, write: Write, user: number): Promise<void> {
    for (let visit = 0; !isOver; visit += 1) {
      const id = `${protocol}:${user}:${visit}`;
      let node = Math.floor(random() * NODES);
      for (const isSave of [true, false]) {
        while (!(await attempt(write, node, id, isSave))) {
          node = (node + 1) % NODES;
          if (isSave) failovers[protocol] = (failovers[protocol] ?? 0) + 1;
          await sleep(20);
        }
      }
      loggedOut.add(id);
      await sleep(random() * 400);
    }
  }

  const users = Object.entries(protocols).flatMap(([protocol, create]) =>
    Array.from({ length: USERS_PER_PROTOCOL }, (_, user) => live(protocol, create(), user)),
  );
  await using reader = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  const returned = new Set<string>();
  for (let round = 0; round < freezes; round += 1) {
    const node = cluster.nodes[round % NODES];
    const role = node === (await cluster.leader()) ? 'leader' : 'follower';
    const seconds = round < NODES ? 3 : 3 + Math.round(27 * random() ** 2);
    node?.freeze();
    await sleep(seconds * 1_000);
    node?.thaw();
    const thawedAtMs = now();
    await sleep(SETTLE_MS);
    const before = new Set(loggedOut);
    for await (const { id, metadata } of reader.listAll()) {
      if (!before.has(id) || returned.has(id)) continue;
      returned.add(id);
      print(`  ${id}: ${histories.get(id)}thaw at ${thawedAtMs} ms; back at ${metadata.createdAt - startMs} ms`);
    }
    print(`${round + 1}: froze ${node?.name} (${role}) for ${seconds} s; ${returned.size} sessions have returned`);
  }
  isOver = true;
  await Promise.all(users);
  await Promise.all(clients.map((client) => client.close()));
  print(`${loggedOut.size} logouts; saves that failed over: ${JSON.stringify(failovers)}`);
  assert.ok(loggedOut.size > 0);
  for (const id of returned)
    assert.match(histories.get(id) ?? '', /abandoned/, `${id} has returned without a late write`);
  // A node that is slow, but not paused, may execute a write for some seconds after its client has given up.
  assertSpeed(returned.size === 0, 'sessions have returned after their logout');
  assertSpeed(Object.keys(failovers).length === Object.keys(protocols).length, 'a protocol never failed over');
}

/** Keeps its connections, so that writes wait both on accepted ones and in the listen queue. */
function redisUser(nodes: readonly RedisNode[]): Write {
  const sockets = new Map<number, ReturnType<typeof connect>>();
  return async (node, id, isSave) => {
    const socket = sockets.get(node) ?? connect(nodes[node]?.redisPort ?? 0, '127.0.0.1').on('error', () => {});
    sockets.delete(node);
    // SET is proposed by the node, and HSET is executed by the leader.
    const save = /[02468]$/.test(id) ? `SET ${id} ann` : `HSET ${id} user ann`;
    socket.write(`${isSave ? save : `DEL ${id}`}\r\n`);
    const [reply = '-'] = await once(socket, 'data', { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => []);
    if (String(reply).startsWith('-')) socket.destroy();
    else sockets.set(node, socket);
    return !socket.destroyed;
  };
}

function httpUser(nodes: readonly RedisNode[]): Write {
  return async (node, id, isSave) => {
    const options = { method: isSave ? 'PUT' : 'DELETE', signal: AbortSignal.timeout(TIMEOUT_MS) };
    const sent = request(new URL(`/v1/sessions/${id}`, nodes[node]?.dashboard), options).on('error', () => {});
    const [response] = await once(sent.end(isSave ? '"ann"' : undefined), 'response');
    return response.resume().statusCode < 300;
  };
}

/** One client for each node, so that the logout comes from another client than the abandoned save, without its fence. */
function nativeUser(addresses: readonly string[], opened: Client[]): Write {
  const clients = addresses.map((address) => new Client({ nodes: [address], timeoutMs: TIMEOUT_MS }));
  opened.push(...clients);
  return async (node, id, isSave) => {
    const client = clients[node] ?? assert.fail();
    const write = isSave ? client.store(id, 'ann', { signal: AbortSignal.timeout(ABORT_MS) }) : client.delete(id);
    return write.then(() => true).catch(() => sleep(TIMEOUT_MS - ABORT_MS, false));
  };
}
