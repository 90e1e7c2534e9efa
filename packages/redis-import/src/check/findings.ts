/** The rules of `import --check`. */
import {
  isProbe,
  isSupported,
  missingFeatureOf,
  missingFeatures,
  shownCommand,
  unsentEventOf,
} from '@holdfast/redis/commands';
import { DATABASES_MAX } from '@holdfast/redis/values';
import type { NotedKeys } from '../key-notes.ts';
import { FINISHED_JOBS_MAX } from './key-sample.ts';

export interface SourceFinding {
  /**
   * `problem`: a feature will not work in Holdfast. `warning`: it works differently, or may not work. `unknown`: Redis
   * hides the necessary information.
   */
  readonly level: 'problem' | 'warning' | 'unknown';
  readonly code: string;
  readonly text: string;
  readonly advice: string;
}

export interface Observations {
  /** The fields of INFO. */
  readonly info: ReadonlyMap<string, string>;
  readonly calls: ReadonlyMap<string, number>;
  readonly isCluster: boolean;
  /** Only some of the server's keys are selected. */
  readonly isScoped: boolean;
  /** The selected databases that have keys. */
  readonly databases: readonly number[];
  readonly notes: readonly NotedKeys[];
  /** The `__keyevent` channels that have subscribers. Redis does not list patterns. */
  readonly eventChannels: readonly string[];
  readonly hasSentinels: boolean;
  readonly idleTimeoutSeconds: number;
  readonly verifiesClients: boolean;
  /** The remaining fields are undefined if the server hides them. */
  readonly policy: string | undefined;
  readonly keyEvents: string | undefined;
  readonly slowestScriptMs: number | undefined;
}

/**
 * Commands that cause no finding, besides probes. Operators and other servers send most of them. The last line lists
 * those with which the import itself inspects keys.
 */
const administrative = new Set(
  `acl bgrewriteaof bgsave debug failover migrate monitor pfdebug pfselftest psync replconf replicaof restore-asking save
  shutdown slaveof sync host: post client|pause client|unpause config|rewrite memory|purge script|debug ft.config
  cluster hpttl`.split(/\s+/),
);
/** A script that takes this long in Redis causes a warning, because it takes many times as long in Holdfast. */
const SLOW_SCRIPT_MS = 20;

export function finding(level: SourceFinding['level'], code: string, text: string, advice: string): SourceFinding {
  return { level, code, text, advice };
}

/** The commands among these that Holdfast would refuse, with their numbers of calls. */
function refusedIn(calls: Observations['calls']): [name: string, count: number][] {
  return [...calls].filter(([name, count]) => count > 0 && !isSupported(name));
}

const baseOf = (name: string): string => name.replace(/\|.*/, '');
const isIgnored = (name: string): boolean =>
  isProbe(name) || administrative.has(name) || administrative.has(baseOf(name));

export function ignoredCommandsIn(calls: Observations['calls']): string[] {
  return refusedIn(calls)
    .flatMap(([name]) => (isIgnored(name) ? shownCommand(name) : []))
    .sort();
}

export function findingsOf(seen: Observations): SourceFinding[] {
  return [features, sizes, eviction, messages, queues, scripts, connections].flatMap((rule) => [...rule(seen)]);
}

function* features({ info, calls, notes, databases, isScoped }: Observations): Generator<SourceFinding> {
  const used = refusedIn(calls).filter(([name]) => !isIgnored(name));
  const callsTo = (feature: unknown): string => {
    const own = used.filter(([name]) => missingFeatureOf(name) === feature).sort((a, b) => b[1] - a[1]);
    const list = own.map(([name, count]) => `${shownCommand(name)} (${count})`).join(', ');
    return list && ` Calls${isScoped ? ' on the whole server, perhaps for other keys' : ''}: ${list}.`;
  };
  const expiring = databases.filter((n) => /(subexpiry|volatile_items)=[1-9]/.test(info.get(`db${n}`) ?? ''));
  for (const [id, feature] of Object.entries(missingFeatures)) {
    const hashes = id === 'fieldExpiry' && expiring.length > 0 ? ` Databases with it: ${expiring.join(', ')}.` : '';
    const evidence = callsTo(feature) + keysWith(notes, id) + hashes;
    const advice = `${feature.advice.replace(/^./, (first) => first.toUpperCase())}.`;
    if (evidence !== '')
      yield finding('problem', 'unsupported', `Holdfast does not support ${feature.name}.${evidence}`, advice);
  }
  if (callsTo(undefined) !== '') {
    const text = `Holdfast lacks other commands that this server has run.${callsTo(undefined)}`;
    const advice = 'If an application sends them, and not an operator or your provider, keep that part of it on Redis.';
    yield finding('warning', 'other-commands', text, advice);
  }
  if (calls.size === 0) {
    const text = 'The server hides INFO commandstats, so unsupported commands and pub/sub may be in use.';
    const advice = 'Grant the user +info, or try the application on a test cluster and run holdfast doctor.';
    yield finding('unknown', 'commands', text, advice);
  }
}

function* sizes({ notes, databases }: Observations): Generator<SourceFinding> {
  const limits =
    'a limit: 8 MiB for a value or member, 32 KiB for a name, 1 GiB or 10 million members for a collection';
  const advice = 'The import skips such keys, and writing them fails. Split them, or keep them in Redis.';
  const [large, doubtful] = [keysWith(notes, 'too-large'), keysWith(notes, 'maybe-too-large')];
  if (large !== '') yield finding('problem', 'too-large', `Some keys exceed ${limits}.${large}`, advice);
  if (doubtful !== '') yield finding('warning', 'too-large', `Some keys may exceed ${limits}.${doubtful}`, advice);
  const beyond = databases.filter((database) => database >= DATABASES_MAX);
  if (beyond.length === 0) return;
  const text = `Holdfast has databases 0 to ${DATABASES_MAX - 1}, but there are keys in ${beyond.join(', ')}.`;
  yield finding('problem', 'databases', text, 'Move them to a lower database, or keep them in Redis.');
}

function* eviction({ info, policy, isCluster }: Observations): Generator<SourceFinding> {
  if (policy === 'noeviction') return;
  const remedy = isCluster
    ? 'Cluster clients use only database 0, which is never evicted: give their keys TTLs and provide room for all, or ' +
      'connect each cache with a standalone client to a database other than 0'
    : 'Give each cache a database other than 0';
  const advice = `By default, a full Holdfast refuses writes instead of evicting. ${remedy}, and start the nodes with --redis-cache DB:SIZE.`;
  const evicted = info.get('evicted_keys');
  const effect = evicted === undefined ? 'may evict' : `has evicted ${evicted}`;
  const text = `The eviction policy is ${policy ?? 'hidden'}, and the server ${effect} keys.`;
  yield finding(Number(evicted) > 0 ? 'problem' : policy ? 'warning' : 'unknown', 'eviction', text, advice);
}

function* messages({ info, calls, hasSentinels, keyEvents, eventChannels }: Observations): Generator<SourceFinding> {
  const subscribed = ['pubsub_channels', 'pubsub_patterns'].reduce((sum, name) => sum + Number(info.get(name) ?? 0), 0);
  // Sentinels use one channel themselves, which must not count as an application's pub/sub.
  if (hasSentinels ? subscribed > 1 : subscribed > 0 || calls.get('publish') || calls.get('spublish')) {
    const text =
      'Pub/sub is in use. It works, but if a node fails, subscribers can miss messages without a disconnect.';
    const advice = 'Switch publishers and subscribers together, and set a timeout wherever a caller awaits a message.';
    yield finding('warning', 'pub-sub', text, advice);
  }
  if (keyEvents === '') return;
  const unsent = [...new Set(eventChannels.flatMap((channel) => unsentEventOf(channel) ?? []))].sort();
  if (unsent.length > 0) {
    const text = `Clients subscribe to keyspace events that Holdfast never sends: ${unsent.join(', ')}.`;
    yield finding('warning', 'unsent-events', text, 'Subscribe to set and del instead, or keep those keys in Redis.');
  }
  const advice =
    'If you subscribe to them: Holdfast sends expired and del, but reports every kind of write as set. Listeners for ' +
    "hset, rpush, expire and the like, such as Redisson's, stay silent.";
  yield keyEvents === undefined
    ? finding('unknown', 'notifications', 'The server denies CONFIG GET, so keyspace notifications may be on.', advice)
    : finding('warning', 'notifications', `Keyspace notifications are on (${keyEvents}).`, advice);
}

function* queues({ calls, notes }: Observations): Generator<SourceFinding> {
  if (calls.get('xadd')) {
    const text = `Streams are in use, with ${calls.get('xadd')} calls of XADD. They work, but a job queue such as BullMQ or RQ is much slower than on Redis.`;
    const advice =
      'Expect hundreds of jobs a second at most, and slower sessions beside a busy queue. Give such a queue its own server.';
    yield finding('warning', 'queues', text, advice);
  }
  const backlogs = keysWith(notes, 'finished-jobs');
  if (backlogs === '') return;
  const text =
    `A BullMQ queue keeps over ${FINISHED_JOBS_MAX} finished jobs. If you set or lower removeOnComplete or removeOnFail, one ` +
    `script deletes the excess. Holdfast may abort that script, and a job that succeeded then ends as failed.${backlogs}`;
  yield finding('warning', 'finished-jobs', text, 'First remove old jobs in batches, with queue.clean(0, 1000).');
}

function* scripts({ calls, slowestScriptMs }: Observations): Generator<SourceFinding> {
  const advice = 'Scripts are slower in Holdfast, which aborts them after 250 to 1,500 ms. Try your longest one there.';
  if (slowestScriptMs === undefined && (calls.get('eval') || calls.get('evalsha')))
    yield finding('unknown', 'scripts', 'The server denies SLOWLOG, so its Lua scripts may be slow.', advice);
  if (slowestScriptMs !== undefined && slowestScriptMs >= SLOW_SCRIPT_MS)
    yield finding('warning', 'scripts', `The slow log has a Lua script that took ${slowestScriptMs} ms.`, advice);
}

function* connections({ idleTimeoutSeconds: seconds, verifiesClients }: Observations): Generator<SourceFinding> {
  const advice = (option: string): string => `Set ${option} on the proxies or nodes to which clients connect.`;
  if (seconds > 0) {
    const text = `The server closes connections that are idle for ${seconds} s. By default, Holdfast keeps leaked connections open.`;
    yield finding('warning', 'idle-timeout', text, advice(`--redis-idle-timeout ${seconds}s`));
  }
  if (verifiesClients) {
    const text = 'The server requires client certificates. By default, Holdfast does not.';
    yield finding('warning', 'client-certificates', text, advice('--redis-client-ca'));
  }
}

function keysWith(notes: readonly NotedKeys[], reason: string): string {
  const note = notes.find((each) => each.reason === reason);
  if (note === undefined) return '';
  const names = note.keys.slice(0, 3).map((key) => (key.length > 80 ? `${key.slice(0, 80)}…` : key));
  return ` Keys found: ${note.count} (${names.join(', ')}${note.count > names.length ? ', …' : ''}).`;
}
