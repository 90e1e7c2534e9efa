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
/** A native save is aborted before its client would send it to another node. Its user then waits out the timeout. */
const ABORT_MS = 300;

interface Plan {
  readonly protocols: readonly ('redis' | 'http' | 'native')[];
  /** After this time a client closes its connection and goes to the next node. */
  readonly timeoutMs: number;
  readonly pauseMsMin: number;
  readonly pauseMsMax: number;
  /** After a pause, for late writes to land. */
  readonly settleMs: number;
}

/** Sends one write to a node, and resolves to true if that acknowledges it in time. */
type Write = (node: number, id: string, isSave: boolean) => Promise<boolean>;

export function proveShortPauses(pauses: number): Promise<void> {
  const protocols = ['redis', 'http'] as const;
  return prove(pauses, { protocols, timeoutMs: 1_000, pauseMsMin: 500, pauseMsMax: 5_000, settleMs: 1_500 });
}

export function proveLateWrites(freezes: number): Promise<void> {
  const protocols = ['redis', 'http', 'native'] as const;
  return prove(freezes, { protocols, timeoutMs: 2_500, pauseMsMin: 3_000, pauseMsMax: 30_000, settleMs: 4_000 });
}

/** `HOLDFAST_CLONE` names another built clone whose nodes to test. */
async function prove(pauses: number, plan: Plan): Promise<void> {
  const { timeoutMs, pauseMsMin, pauseMsMax } = plan;
  const { HOLDFAST_CLONE: clone } = process.env;
  await using cluster = await ClusterProcess.start(0);
  const nodes = await addThreeNodes(cluster, [], [], clone === undefined ? command : commandIn(clone));
  const clients: Client[] = [];
  const protocols = {
    redis: () => redisUser(nodes, timeoutMs),
    http: () => httpUser(nodes, timeoutMs),
    native: () => nativeUser(cluster.addresses, timeoutMs, clients),
  };
  const loggedOut = new Set<string>();
  /** The saves that got no answer in time, by protocol. */
  const abandoned: Record<string, number> = {};
  let refused = 0;
  const random = new Random(1).next;
  let isOver = false;

  /** For the report, with times since the start. */
  const histories = new Map<string, string>();
  const startMs = Date.now();
  const now = (): number => Date.now() - startMs;

  async function attempt(write: Write, node: number, id: string, isSave: boolean): Promise<boolean> {
    const sentAtMs = now();
    const isDone = await write(node, id, isSave).catch(() => false);
    const outcome = isDone ? '' : now() - sentAtMs < 0.9 * timeoutMs ? ' refused' : ' abandoned';
    const [protocol = ''] = id.split(':');
    if (outcome === ' refused') refused += 1;
    else if (!isDone && isSave) abandoned[protocol] = (abandoned[protocol] ?? 0) + 1;
    const step = `${isSave ? 'save' : 'logout'} at n${node + 1} ${sentAtMs}-${now()} ms${outcome}`;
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
          await sleep(20);
        }
      }
      loggedOut.add(id);
      await sleep(random() * 400);
    }
  }

  const users = plan.protocols.flatMap((protocol) =>
    Array.from({ length: USERS_PER_PROTOCOL }, (_, user) => live(protocol, protocols[protocol](), user)),
  );
  await using reader = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  const returned = new Set<string>();
  // The pauses have their own generator, so that every build gets the same ones.
  const pauseRandom = new Random(2).next;
  for (let round = 0; round < pauses; round += 1) {
    const leader = await cluster.leader();
    const followers = cluster.nodes.filter((other) => other !== leader);
    const node = round % NODES === 1 ? leader : followers[round % followers.length];
    // The first pause outlasts the timeout, so that even the shortest run abandons writes.
    const pauseMs = Math.round(
      round === 0 ? 1.6 * timeoutMs : pauseMsMin + (pauseMsMax - pauseMsMin) * pauseRandom() ** 2,
    );
    node?.freeze();
    await sleep(pauseMs);
    node?.thaw();
    const thawedAtMs = now();
    await sleep(plan.settleMs);
    const before = new Set(loggedOut);
    for await (const { id, metadata } of reader.listAll()) {
      if (!before.has(id) || returned.has(id)) continue;
      returned.add(id);
      print(`  ${id}: ${histories.get(id)}thaw at ${thawedAtMs} ms; back at ${metadata.createdAt - startMs} ms`);
    }
    const role = node === leader ? 'leader' : 'follower';
    print(`${round + 1}: paused ${node?.name} (${role}) for ${pauseMs} ms; ${returned.size} sessions have returned`);
  }
  isOver = true;
  await Promise.all(users);
  await Promise.all(clients.map((client) => client.close()));
  print(
    `${loggedOut.size} logouts, ${returned.size} undone; abandoned saves: ${JSON.stringify(abandoned)}; refused writes: ${refused}`,
  );
  assert.ok(loggedOut.size > 0);
  for (const id of returned)
    assert.match(histories.get(id) ?? '', /abandoned|refused/, `${id} has returned without a late write`);
  // On an overloaded machine, a node may compute for so long that it takes a late close for a prompt one.
  assertSpeed(returned.size === 0, 'sessions have returned after their logout');
  assertSpeed(Object.keys(abandoned).length === plan.protocols.length, 'a protocol abandoned no write');
}

/** Keeps its connections, so that writes wait both on accepted ones and in the listen queue. */
function redisUser(nodes: readonly RedisNode[], timeoutMs: number): Write {
  const sockets = new Map<number, ReturnType<typeof connect>>();
  return async (node, id, isSave) => {
    const socket = sockets.get(node) ?? connect(nodes[node]?.redisPort ?? 0, '127.0.0.1').on('error', () => {});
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
