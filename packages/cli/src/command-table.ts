/** Every command, in the order of `--help`. Each is loaded on demand. */
import type { Command } from 'commander';
import type { Io } from './io.ts';

export interface CommandEntry {
  readonly name: string;
  readonly summary: string;
  /** Names of this command in other tools, used for "Did you mean" suggestions. */
  readonly elsewhere?: readonly string[];
  load(io: Io): Promise<Command>;
}

export const commandTable: readonly CommandEntry[] = [
  {
    name: 'start',
    summary: 'run one node',
    elsewhere: ['run', 'serve', 'server', 'up', 'join', 'node'],
    load: async (io) => (await import('./commands/start.ts')).startCommand(io),
  },
  {
    name: 'dev',
    summary: 'run a local cluster for development',
    elsewhere: ['demo', 'playground', 'local', 'cluster'],
    load: async (io) => (await import('./commands/dev.ts')).devCommand(io),
  },
  {
    name: 'proxy',
    summary: 'run a Redis proxy that survives node failures',
    elsewhere: ['sidecar', 'gateway'],
    load: async (io) => (await import('./commands/proxy.ts')).proxyCommand(io),
  },
  {
    name: 'store',
    summary: 'create or replace a session',
    elsewhere: ['set', 'put', 'write', 'create', 'add', 'insert'],
    load: async (io) => (await import('./commands/store.ts')).storeCommand(io),
  },
  {
    name: 'get',
    summary: "print a session's data",
    elsewhere: ['read', 'show', 'cat', 'load', 'fetch'],
    load: async (io) => (await import('./commands/get.ts')).getCommand(io),
  },
  {
    name: 'meta',
    summary: "print a session's metadata",
    elsewhere: ['metadata', 'info', 'stat', 'ttl'],
    load: async (io) => (await import('./commands/get.ts')).metaCommand(io),
  },
  {
    name: 'collection',
    summary: 'page through a hash, set, list, sorted set or stream',
    elsewhere: ['hgetall', 'smembers', 'lrange', 'zrange'],
    load: async (io) => (await import('./commands/collection.ts')).collectionCommand(io),
  },
  {
    name: 'touch',
    summary: 'reset the time to live of a session',
    elsewhere: ['refresh', 'renew', 'expire', 'extend', 'keepalive'],
    load: async (io) => (await import('./commands/touch.ts')).touchCommand(io),
  },
  {
    name: 'persist',
    summary: 'remove the time to live of a session',
    load: async (io) => (await import('./commands/persist.ts')).persistCommand(io),
  },
  {
    name: 'set-user',
    summary: 'set or clear the user of a session',
    elsewhere: ['setuser'],
    load: async (io) => (await import('./commands/set-user.ts')).setUserCommand(io),
  },
  {
    name: 'patch',
    summary: 'change fields of a session',
    elsewhere: ['update', 'edit', 'merge'],
    load: async (io) => (await import('./commands/patch.ts')).patchCommand(io),
  },
  {
    name: 'save',
    summary: 'merge changes made since a session was read',
    load: async (io) => (await import('./commands/patch.ts')).saveCommand(io),
  },
  {
    name: 'increment',
    summary: 'increment a numeric field of a session',
    elsewhere: ['incr', 'inc'],
    load: async (io) => (await import('./commands/increment.ts')).incrementCommand(io),
  },
  {
    name: 'regenerate',
    summary: 'give a session a new id',
    elsewhere: ['rename', 'rotate', 'move', 'mv'],
    load: async (io) => (await import('./commands/regenerate.ts')).regenerateCommand(io),
  },
  {
    name: 'take',
    summary: 'read and delete a session',
    elsewhere: ['pop', 'getdel'],
    load: async (io) => (await import('./commands/take.ts')).takeCommand(io),
  },
  {
    name: 'txn',
    summary: 'change several sessions atomically',
    elsewhere: ['transaction', 'multi', 'tx'],
    load: async (io) => (await import('./commands/txn.ts')).txnCommand(io),
  },
  {
    name: 'delete',
    summary: 'delete sessions by id, user or filter',
    elsewhere: ['rm', 'del', 'destroy', 'logout', 'clear', 'drop', 'flush'],
    load: async (io) => (await import('./commands/delete.ts')).deleteCommand(io),
  },
  {
    name: 'list',
    summary: 'list sessions that match a filter',
    elsewhere: ['ls', 'keys', 'scan', 'all', 'ids', 'sessions', 'find', 'search'],
    load: async (io) => (await import('./commands/list.ts')).listCommand(io),
  },
  {
    name: 'count',
    summary: 'count sessions',
    load: async (io) => (await import('./commands/list.ts')).countCommand(io),
  },
  {
    name: 'history',
    summary: "print when and why a user's sessions ended",
    elsewhere: ['logouts', 'ended', 'why'],
    load: async (io) => (await import('./commands/history.ts')).historyCommand(io),
  },
  {
    name: 'watch',
    summary: 'stream session events as JSON lines',
    elsewhere: ['subscribe', 'events', 'monitor', 'tail', 'listen', 'follow'],
    load: async (io) => (await import('./commands/watch.ts')).watchCommand(io),
  },
  {
    name: 'stats',
    summary: 'print session, shard and storage statistics',
    elsewhere: ['metrics', 'usage'],
    load: async (io) => (await import('./commands/stats.ts')).statsCommand(io),
  },
  {
    name: 'cleanup',
    summary: 'remove expired sessions now',
    elsewhere: ['gc', 'purge', 'sweep', 'prune', 'vacuum', 'compact'],
    load: async (io) => (await import('./commands/stats.ts')).cleanupCommand(io),
  },
  {
    name: 'backup',
    summary: 'create, verify or inspect a backup',
    elsewhere: ['dump', 'snapshot'],
    load: async (io) => (await import('./commands/backup.ts')).backupCommand(io),
  },
  {
    name: 'restore',
    summary: 'restore sessions from a backup',
    load: async (io) => (await import('./commands/restore.ts')).restoreCommand(io),
  },
  {
    name: 'recover',
    summary: 'rebuild a cluster from one node after quorum loss',
    elsewhere: ['force-new-cluster'],
    load: async (io) => (await import('./commands/recover.ts')).recoverCommand(io),
  },
  {
    name: 'downgrade',
    summary: 'check that the previous release can run a stopped node',
    elsewhere: ['rollback'],
    load: async (io) => (await import('./commands/downgrade.ts')).downgradeCommand(io),
  },
  {
    name: 'import',
    summary: 'copy a running Redis into the cluster',
    elsewhere: ['migrate', 'copy', 'sync'],
    load: async (io) => (await import('./commands/import.ts')).importCommand(io),
  },
  {
    name: 'export',
    summary: 'copy the cluster into a running Redis, or print it as JSON',
    load: async (io) => (await import('./commands/export.ts')).exportCommand(io),
  },
  {
    name: 'doctor',
    summary: 'check cluster health and suggest fixes',
    elsewhere: ['diagnose'],
    load: async (io) => (await import('./commands/doctor.ts')).doctorCommand(io),
  },
  {
    name: 'status',
    summary: 'print the status of the cluster and its nodes',
    elsewhere: ['health', 'healthy', 'healthcheck', 'ping', 'ready'],
    load: async (io) => (await import('./commands/cluster.ts')).statusCommand(io),
  },
  {
    name: 'top',
    summary: 'show live cluster health, metrics and events',
    elsewhere: ['dashboard', 'live', 'htop', 'ui'],
    load: async (io) => (await import('./commands/top.ts')).topCommand(io),
  },
  {
    name: 'slowlog',
    summary: 'print slow and large requests',
    elsewhere: ['slow', 'slow-log', 'latency', 'bigkeys'],
    load: async (io) => (await import('./commands/slowlog.ts')).slowlogCommand(io),
  },
  {
    name: 'clients',
    summary: 'print the busiest clients',
    elsewhere: ['client', 'connections', 'traffic'],
    load: async (io) => (await import('./commands/slowlog.ts')).clientsCommand(io),
  },
  {
    name: 'members',
    summary: 'list the members and their roles',
    elsewhere: ['nodes', 'peers', 'member'],
    load: async (io) => (await import('./commands/cluster.ts')).membersCommand(io),
  },
  {
    name: 'promote',
    summary: 'promote a learner to voter',
    elsewhere: ['vote'],
    load: async (io) => (await import('./commands/membership.ts')).promoteCommand(io),
  },
  {
    name: 'remove',
    summary: 'permanently remove a node from the cluster',
    elsewhere: ['leave', 'forget', 'evict', 'decommission', 'kick'],
    load: async (io) => (await import('./commands/membership.ts')).removeCommand(io),
  },
  {
    name: 'replace',
    summary: 'replace a lost node with a new one',
    load: async (io) => (await import('./commands/membership.ts')).replaceCommand(io),
  },
  {
    name: 'drain',
    summary: 'prepare a node for shutdown',
    elsewhere: ['stop', 'shutdown', 'down', 'cordon', 'quit'],
    load: async (io) => (await import('./commands/drain.ts')).drainCommand(io),
  },
  {
    name: 'step-down',
    summary: 'transfer leadership to another node',
    elsewhere: ['stepdown', 'transfer-leader', 'leader', 'elect', 'failover'],
    load: async (io) => (await import('./commands/membership.ts')).stepDownCommand(io),
  },
  {
    name: 'check',
    summary: 'verify that all nodes hold the same data',
    elsewhere: ['verify', 'compare', 'hashkv'],
    load: async (io) => (await import('./commands/cluster.ts')).checkCommand(io),
  },
  {
    name: 'token',
    summary: 'create, list and revoke access tokens',
    elsewhere: ['acl', 'auth', 'user', 'role', 'password'],
    load: async (io) => (await import('./commands/token.ts')).tokenCommand(io),
  },
  {
    name: 'quota',
    summary: 'limit the sessions of a scope, and show its usage',
    load: async (io) => (await import('./commands/quota.ts')).quotaCommand(io),
  },
  {
    name: 'policy',
    summary: 'make logouts final for Redis applications',
    elsewhere: ['policies'],
    load: async (io) => (await import('./commands/policy.ts')).policyCommand(io),
  },
  {
    name: 'key',
    summary: 'create and rotate encryption keys',
    elsewhere: ['encrypt', 'encryption'],
    load: async (io) => (await import('./commands/key.ts')).keyCommand(io),
  },
  {
    name: 'completion',
    summary: 'print a shell completion script',
    load: async (io) => (await import('./commands/completion.ts')).completionCommand(io, commandTable),
  },
  {
    name: 'version',
    summary: 'print the version',
    load: async (io) => (await import('./commands/version.ts')).versionCommand(io),
  },
];

const commonCommands = new Set([
  ...['start', 'dev', 'proxy', 'status', 'doctor', 'top', 'drain', 'token', 'policy', 'backup', 'restore', 'import'],
  ...['store', 'get', 'delete', 'list', 'help'],
]);

export function helpGroupOf(name: string): string {
  return commonCommands.has(name) ? 'Commands:' : 'Advanced commands:';
}

/** Finds the command that other tools call `word`, such as `delete` for `rm`. */
export function commandLike(word: string): string | undefined {
  return commandTable.find(({ elsewhere }) => elsewhere?.includes(word.toLowerCase()))?.name;
}
