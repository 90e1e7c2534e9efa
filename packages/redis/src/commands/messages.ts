/** Publish and subscribe. */

import type { Requester } from '@holdfast/frontend';
import type { Caller } from '../access/cluster-access.ts';
import type { SubscriberCounts } from '../cluster/subscriber-counts.ts';
import type { ClientSession } from '../connection/client-session.ts';
import type { Publication, SubscriptionKind } from '../messages/channels.ts';
import { isAboutKeys } from '../messages/channels.ts';
import { reportUnsentEvent } from '../messages/unsent-events.ts';
import { CHANNEL_BYTES_MAX, MESSAGE_BYTES_MAX } from '../protocol/limits.ts';
import { Push, type Reply, ReplyError } from '../protocol/reply.ts';
import { INVALIDATION_CHANNEL } from '../tracking/client-tracker.ts';
import type { ConnectionCommand } from './definition.ts';
import { checkPattern, MatchBudget } from './glob.ts';
import { helpFor } from './help.ts';
import { requireChannel } from './permissions.ts';

const nothing = Buffer.alloc(0);
const ofSubscribers = { kind: 'connection', isForSubscribers: true, isAlone: true } as const;

function nameOf(bytes: Buffer): string {
  if (bytes.length <= CHANNEL_BYTES_MAX) return bytes.toString('latin1');
  throw new ReplyError(`ERR channel is too long: the limit is ${CHANNEL_BYTES_MAX} bytes`);
}

function confirmation(session: ClientSession, verb: string, kind: SubscriptionKind, name?: string): readonly Reply[] {
  const { channels } = session.server;
  session.subscriptions = channels.countOf(session);
  const shardCount = channels.shard.of(session).size;
  const count = kind === 'shard' ? shardCount : session.subscriptions - shardCount;
  return [verb, name === undefined ? null : Buffer.from(name, 'latin1'), count];
}

function subscribing(verb: string, kind: SubscriptionKind): ConnectionCommand {
  const run: ConnectionCommand['run'] = async (session, args) => {
    const { channels, changes, keyEvents, sessions } = session.server;
    const names = args.slice(1).map(nameOf);
    // Authorize ordinary channels now. Patterns, keyspace notifications and invalidations are authorized per message.
    for (const name of kind === 'patterns' ? [] : names) {
      if (kind === 'shard' || (!isAboutKeys(name) && name !== INVALIDATION_CHANNEL))
        requireChannel(session.requester, verb, Buffer.from(name, 'latin1'));
    }
    if (kind === 'patterns') args.slice(1).forEach(checkPattern);
    channels[kind].checkCapacity(session, names);
    const add = (name: string): readonly Reply[] => {
      channels[kind].add(session, name);
      return confirmation(session, verb, kind, name);
    };
    // The connection may close during the awaits below, and must not be subscribed then.
    const subscribe = (): Reply => (sessions.has(session.id) ? new Push(names.map(add)) : null);
    const wantsKeys = kind !== 'shard' && names.some(isAboutKeys);
    if (wantsKeys) for (const name of names) reportUnsentEvent(session.requester, name, kind === 'patterns');
    if (wantsKeys) await changes.follow?.(session.requester);
    const reply = wantsKeys ? await keyEvents.whenWatching(subscribe) : subscribe();
    await session.server.cluster.announceSubscriptions(session.requester);
    return reply;
  };
  // Commands of one group do not wait for each other. A subscription to keyspace notifications gets no group, because
  // the next command could overtake it while it awaits `keyEvents.whenWatching`.
  const group: ConnectionCommand['group'] = (args) =>
    args.some((name) => isAboutKeys(name.toString('latin1', 0, CHANNEL_BYTES_MAX))) ? undefined : 'subscriptions';
  return { ...ofSubscribers, name: verb, access: 'read', arity: -2, group, run };
}

function unsubscribing(verb: string, kind: SubscriptionKind): ConnectionCommand {
  const run: ConnectionCommand['run'] = async (session, args) => {
    const { channels, keyEvents } = session.server;
    const names = args.length > 1 ? args.slice(1).map(nameOf) : [...channels[kind].of(session)];
    if (names.length === 0) return new Push([confirmation(session, verb, kind)]);
    const confirmations = names.map((name) => {
      channels[kind].remove(session, name);
      return confirmation(session, verb, kind, name);
    });
    keyEvents.endIfUnwanted();
    await session.server.cluster.announceSubscriptions(session.requester);
    return new Push(confirmations);
  };
  return { ...ofSubscribers, name: verb, access: 'monitor', arity: -1, group: () => 'subscriptions', run };
}

/** The arguments of PUBLISH or SPUBLISH. @throws {ReplyError} */
export function publicationIn(requester: Requester, database: number, args: readonly Buffer[]): Publication {
  const [, channel = nothing, message = nothing] = args;
  const verb = String(args[0]).toLowerCase();
  requireChannel(requester, verb, channel);
  nameOf(channel);
  if (message.length > MESSAGE_BYTES_MAX)
    throw new ReplyError(`ERR message is too long: the limit is ${MESSAGE_BYTES_MAX} bytes`);
  return { channel, message, database: requester.principal.scope?.db ?? database, isSharded: verb === 'spublish' };
}

function publish({ server, requester, database }: ClientSession, args: readonly Buffer[]): Reply | Promise<Reply> {
  return server.cluster.publish(requester, publicationIn(requester, database, args));
}

const usage = ['CHANNELS [<pattern>]', 'NUMPAT', 'NUMSUB', 'SHARDCHANNELS [<pattern>]', 'SHARDNUMSUB'];

export function pubsub({ server, requester }: Caller, args: readonly Buffer[]): Reply {
  return describeSubscriptions(server.shared.counts, requester, args);
}

export function describeSubscriptions(
  counts: SubscriberCounts,
  { principal }: Requester,
  args: readonly Buffer[],
): Reply {
  const subcommand = String(args[1]).toLowerCase();
  const kind = subcommand.startsWith('shard') ? 'shard' : 'named';
  if (subcommand === 'numpat' && args.length === 2) return counts.names('patterns', principal).length;
  if (/^(shard)?numsub$/.test(subcommand)) {
    return args.slice(2).flatMap((name) => [name, counts.subscribers(kind, name, principal)]);
  }
  if (!/^(shard)?channels$/.test(subcommand) || args.length > 3) return helpFor(args, usage);
  const pattern = args[2] ?? Buffer.from('*');
  checkPattern(pattern);
  const budget = new MatchBudget();
  return counts.names(kind, principal).filter((name) => budget.matchesKey(pattern, name));
}

export const messages: readonly ConnectionCommand[] = [
  subscribing('subscribe', 'named'),
  subscribing('psubscribe', 'patterns'),
  subscribing('ssubscribe', 'shard'),
  unsubscribing('unsubscribe', 'named'),
  unsubscribing('punsubscribe', 'patterns'),
  unsubscribing('sunsubscribe', 'shard'),
  // PUBLISH waits for the connection's earlier writes (`isAlone`), so a subscriber that gets the message can read them.
  {
    kind: 'connection',
    name: 'publish',
    access: 'write',
    arity: 3,
    isAlone: true,
    group: () => 'messages',
    run: publish,
  },
  {
    kind: 'connection',
    name: 'spublish',
    access: 'write',
    arity: 3,
    isAlone: true,
    group: () => 'messages',
    run: publish,
  },
  {
    kind: 'connection',
    name: 'pubsub',
    access: 'read',
    arity: -2,
    run: (session, args) => session.server.cluster.pubsub(session, args),
  },
];
