/** The supported subcommands, for COMMAND and for reports of unsupported ones. The commands parse their own arguments. */

/** The arity of each subcommand, by command. All of these commands also have HELP. */
const arities: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  client: {
    caching: 3,
    capa: -3,
    getname: 2,
    getredir: 2,
    id: 2,
    info: 2,
    kill: -3,
    list: -2,
    maint_notifications: -3,
    'no-evict': 3,
    'no-touch': 3,
    reply: 3,
    setinfo: 4,
    setname: 3,
    tracking: -3,
    trackinginfo: 2,
    unblock: -3,
  },
  cluster: {
    'count-failure-reports': 3,
    info: 2,
    keyslot: 3,
    links: 2,
    myid: 2,
    myshardid: 2,
    nodes: 2,
    replicas: 3,
    shards: 2,
    slaves: 3,
    slots: 2,
  },
  command: { count: 2, getkeys: -3, info: -2, list: -2 },
  config: { get: -3, resetstat: 2, set: -4 },
  function: { flush: -2, list: -2 },
  memory: { usage: -3 },
  module: { list: 2 },
  object: { encoding: 3, refcount: 3 },
  pubsub: { channels: -2, numpat: 2, numsub: -2, shardchannels: -2, shardnumsub: -2 },
  script: { exists: -3, flush: -2, kill: 2, load: 3 },
  slowlog: { get: -2, len: 2, reset: 2 },
  xgroup: { create: -5, createconsumer: 5, delconsumer: 5, destroy: 4, setid: -5 },
  xinfo: { consumers: 4, groups: 3, stream: -3 },
};

/** The arity by lowercase subcommand, for each command that has subcommands. */
export const subcommands: ReadonlyMap<string, ReadonlyMap<string, number>> = new Map(
  Object.entries(arities).map(([command, own]) => [command, new Map(Object.entries({ ...own, help: 2 }))]),
);

/** Whether a supported command has subcommands, but not this one. Both names are lowercase. */
export function lacksSubcommand(command: string, subcommand: string): boolean {
  return subcommands.get(command)?.has(subcommand) === false;
}
