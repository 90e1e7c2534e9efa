/**
 * CLUSTER and ASKING. In cluster mode, a proxy describes itself as a Redis Cluster of one primary that owns every slot.
 * The description ignores Holdfast's own nodes and their health, so a client never has a reason to look elsewhere.
 */
import { createHash } from 'node:crypto';
import { splitHostPort } from '@holdfast/base';
import type { ClusterMode } from '../backend.ts';
import type { ClientSession } from '../connection/client-session.ts';
import { MapReply, ok, type Reply, ReplyError, VerbatimText } from '../protocol/reply.ts';
import { SLOT_COUNT, slotOf } from '../values/key-slot.ts';
import { wrongArity } from './call.ts';
import type { ConnectionCommand } from './definition.ts';
import { helpFor } from './help.ts';

interface Primary {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  readonly isEncrypted: boolean;
}

interface Subcommand {
  /** The name of its only argument, if it takes one. */
  readonly argument?: string;
  readonly run: (primary: Primary, argument: Buffer) => Reply;
}

const LAST_SLOT = SLOT_COUNT - 1;
const infoLines = Object.entries({
  cluster_state: 'ok',
  cluster_slots_assigned: SLOT_COUNT,
  cluster_slots_ok: SLOT_COUNT,
  cluster_slots_pfail: 0,
  cluster_slots_fail: 0,
  cluster_known_nodes: 1,
  cluster_size: 1,
  cluster_current_epoch: 1,
  cluster_my_epoch: 1,
  cluster_stats_messages_sent: 0,
  cluster_stats_messages_received: 0,
  total_cluster_links_buffer_limit_exceeded: 0,
}).map(([name, value]) => `${name}:${value}\r\n`);

const subcommands = new Map<string, Subcommand>([
  ['count-failure-reports', aboutNode(0)],
  ['info', { run: () => new VerbatimText(infoLines.join('')) }],
  ['keyslot', { argument: '<key>', run: (_, key) => slotOf(key) }],
  ['links', { run: () => [] }],
  ['myid', { run: ({ id }) => id }],
  ['myshardid', { run: ({ id }) => idFrom(id) }],
  ['nodes', { run: nodes }],
  ['replicas', aboutNode([])],
  ['shards', { run: shards }],
  ['slaves', aboutNode([])],
  ['slots', { run: ({ id, host, port }) => [[0, LAST_SLOT, [host, port, id, new MapReply([])]]] }],
]);
const usage = Array.from(subcommands, ([name, { argument = '' }]) => `${name.toUpperCase()} ${argument}`.trim());

function aboutNode(reply: Reply): Subcommand {
  return {
    argument: '<node-id>',
    run({ id }, requested) {
      if (String(requested) === id) return reply;
      throw new ReplyError(`ERR Unknown node ${requested.subarray(0, 128)}`);
    },
  };
}

/** There is no cluster bus, so its port is 0. As in Redis, an IPv6 address has no brackets. */
function nodes({ id, host, port }: Primary): Reply {
  return new VerbatimText(`${id} ${host}:${port}@0 myself,master - 0 0 1 connected 0-${LAST_SLOT}\n`);
}

function shards({ id, host, port, isEncrypted }: Primary): Reply {
  const address = { [isEncrypted ? 'tls-port' : 'port']: port, ip: host, endpoint: host };
  const node = { id, ...address, role: 'master', 'replication-offset': 0, health: 'online' };
  return [new MapReply(['slots', [0, LAST_SLOT], 'nodes', [new MapReply(Object.entries(node).flat())]])];
}

function idFrom(text: string): string {
  return createHash('sha1').update(text).digest('hex');
}

function requireClusterMode({ server }: ClientSession): ClusterMode {
  const { clusterMode } = server.backend;
  // Libraries compare this whole message to detect a standalone server, so it carries no advice.
  if (clusterMode === undefined) throw new ReplyError('ERR This instance has cluster support disabled');
  return clusterMode;
}

function cluster(session: ClientSession, args: readonly Buffer[]): Reply {
  const { advertise: address = session.localAddress, isEncrypted = false } = requireClusterMode(session);
  const name = String(args[1]).toLowerCase();
  if (name === 'countkeysinslot' || name === 'getkeysinslot')
    throw new ReplyError('ERR Holdfast does not index keys by slot: use SCAN or DBSIZE');
  const subcommand = subcommands.get(name);
  if (subcommand === undefined) return helpFor(args, usage);
  if (args.length !== (subcommand.argument === undefined ? 2 : 3)) throw wrongArity(`cluster|${name}`);
  // The ID depends only on the address, so it survives restarts, and proxies behind one load balancer share it.
  return subcommand.run({ id: idFrom(address), ...splitHostPort(address), isEncrypted }, args[2] ?? Buffer.alloc(0));
}

function asking(session: ClientSession): Reply {
  requireClusterMode(session);
  return ok;
}

export const clusterCommands: readonly ConnectionCommand[] = [
  { kind: 'connection', access: 'monitor', name: 'cluster', arity: -2, run: cluster },
  { kind: 'connection', access: 'monitor', name: 'asking', arity: 1, run: asking },
];
