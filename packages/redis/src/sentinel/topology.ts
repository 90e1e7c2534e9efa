/** What the Sentinel port knows about the cluster, and its replies to the SENTINEL command. */
import { createHash } from 'node:crypto';
import { joinHostPort, splitHostPort } from '@holdfast/base';
import { MapReply, type Reply, ReplyError } from '../protocol/reply.ts';

/** Queries accept any name; listings and events use this one. */
export const masterName = 'mymaster';

export interface Topology {
  /** The master as `host:port`, if there is one. The nodes that name themselves follow: those that run 0.2.0. */
  readonly masters: readonly string[];
  /** Sentinel ports of the reachable peers. */
  readonly sentinels: readonly string[];
}

/** A wildcard host becomes the address to which the client connected. */
export function hostAndPort(address: string, localHost: string): readonly [host: string, port: string] {
  const { host, port } = splitHostPort(address);
  return [host === '0.0.0.0' || host === '::' ? localHost : host, String(port)];
}

/** Undefined if there is no master to report. */
export function sentinelReply(subcommand: string, topology: Topology, localHost: string): Reply | undefined {
  const {
    masters: [address],
    sentinels,
  } = topology;
  const master = address === undefined ? undefined : hostAndPort(address, localHost);
  switch (subcommand.toLowerCase()) {
    case 'get-master-addr-by-name':
      return master;
    case 'master':
      return master && masterState(master, sentinels.length);
    case 'masters':
      return master && [masterState(master, sentinels.length)];
    // Some clients replace their configured list with this one, so an isolated node must not answer.
    case 'sentinels':
      return master && sentinels.map((sentinel) => sentinelState(sentinel, localHost));
    case 'replicas':
    case 'slaves':
      return [];
    default:
      return new ReplyError(`ERR unknown subcommand '${subcommand}'. Try SENTINEL HELP.`);
  }
}

export function runIdOf(address: string): string {
  return createHash('sha256').update(address).digest('hex').slice(0, 40);
}

/** Predis reads these fields by position. */
function instanceFields(name: string, [ip, port]: readonly [string, string], flags: string): Record<string, string> {
  return {
    name,
    ip,
    port,
    runid: runIdOf(joinHostPort(ip, Number(port))),
    flags,
    'link-pending-commands': '0',
    'link-refcount': '1',
    'last-ping-sent': '0',
    'last-ok-ping-reply': '0',
    'last-ping-reply': '0',
    'down-after-milliseconds': '1000',
  };
}

/** Older versions of go-redis dial the name. */
function sentinelState(address: string, localHost: string): Reply {
  return new MapReply(Object.entries(instanceFields(address, hostAndPort(address, localHost), 'sentinel')).flat());
}

function masterState(master: readonly [string, string], otherSentinels: number): Reply {
  const fields = {
    ...instanceFields(masterName, master, 'master'),
    'info-refresh': '0',
    'role-reported': 'master',
    'role-reported-time': '0',
    'config-epoch': '0',
    'num-slaves': '0',
    'num-other-sentinels': String(otherSentinels),
    quorum: '1',
    'failover-timeout': '1000',
    'parallel-syncs': '1',
  };
  return new MapReply(Object.entries(fields).flat());
}
