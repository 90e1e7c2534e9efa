/** The cluster's topology, and the Sentinel port's replies to SENTINEL and INFO. */
import { createHash } from 'node:crypto';
import { joinHostPort, splitHostPort } from '@holdfast/base';
import { helpFor } from '../commands/help.ts';
import { infoSection } from '../commands/server-info.ts';
import { MapReply, type Reply, ReplyError, Status } from '../protocol/reply.ts';
import { REDIS_VERSION } from '../protocol/version.ts';

const usage = [
  ...['GET-MASTER-ADDR-BY-NAME', 'MASTER', 'SENTINELS', 'REPLICAS', 'CKQUORUM'].map((word) => `${word} <master-name>`),
  'MASTERS',
  'MYID',
];

export interface Topology {
  /** The master as `host:port`, if there is one. */
  readonly master: string | undefined;
  /** Sentinel ports of the reachable peers. */
  readonly sentinels: readonly string[];
}

/** The topology as reported to one client. */
export interface SentinelView extends Topology {
  /** The master name in SENTINEL MASTERS, ROLE and INFO. Commands that take a name accept any. */
  readonly listedName: string;
  /** The current master. If there is none, the most recent one, which listings show as down. */
  readonly lastMaster: string;
  readonly runId: string;
  /** The address to which the client connected. */
  readonly localHost: string;
}

/** A wildcard host becomes the address to which the client connected. */
export function hostAndPort(address: string, localHost: string): readonly [host: string, port: string] {
  const { host, port } = splitHostPort(address);
  return [host === '0.0.0.0' || host === '::' ? localHost : host, String(port)];
}

/**
 * Returns undefined if the subcommand needs a master and there is none.
 * @throws {ReplyError}
 */
export function sentinelReply(subcommand: string, name: string, view: SentinelView): Reply | undefined {
  const { sentinels, localHost } = view;
  const master = view.master === undefined ? undefined : hostAndPort(view.master, localHost);
  const usable = `${sentinels.length + 1} usable Sentinels.`;
  switch (subcommand.toLowerCase()) {
    case 'get-master-addr-by-name':
      return master;
    case 'master':
      return master && masterState(name, view);
    case 'masters':
      return [masterState(view.listedName, view)];
    // Some clients replace their list of Sentinels with this reply, so a node that sees no master must not answer.
    case 'sentinels':
      return master && sentinels.map((sentinel) => sentinelState(sentinel, localHost));
    case 'replicas':
    case 'slaves':
      return [];
    case 'ckquorum':
      if (master === undefined) throw new ReplyError(`NOQUORUM ${usable} This node reaches no quorum, or no master`);
      return new Status(`OK ${usable} Quorum and failover authorization can be reached`);
    case 'myid':
      return view.runId;
    default:
      return helpFor(['sentinel', subcommand], usage);
  }
}

export function sentinelInfo({ master, sentinels, listedName, lastMaster, runId, localHost }: SentinelView): string {
  const address = hostAndPort(lastMaster, localHost).join(':');
  const status = master !== undefined ? 'ok' : 'odown';
  return [
    infoSection('Server', { redis_version: REDIS_VERSION, redis_mode: 'sentinel', run_id: runId, loading: 0 }),
    infoSection('Sentinel', {
      sentinel_masters: 1,
      sentinel_tilt: 0,
      sentinel_running_scripts: 0,
      sentinel_scripts_queue_length: 0,
      sentinel_simulate_failure_flags: 0,
      master0: `name=${listedName},status=${status},address=${address},slaves=0,sentinels=${sentinels.length + 1}`,
    }),
  ].join('\r\n');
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

/** A Sentinel is named by its address, because older versions of go-redis dial the name. */
function sentinelState(address: string, localHost: string): Reply {
  return new MapReply(Object.entries(instanceFields(address, hostAndPort(address, localHost), 'sentinel')).flat());
}

function masterState(name: string, { master, sentinels, lastMaster, localHost }: SentinelView): Reply {
  const flags = master !== undefined ? 'master' : 's_down,o_down,master,disconnected';
  const fields = {
    ...instanceFields(name, hostAndPort(lastMaster, localHost), flags),
    'info-refresh': '0',
    'role-reported': 'master',
    'role-reported-time': '0',
    'config-epoch': '0',
    'num-slaves': '0',
    'num-other-sentinels': String(sentinels.length),
    quorum: '1',
    'failover-timeout': '1000',
    'parallel-syncs': '1',
  };
  return new MapReply(Object.entries(fields).flat());
}
