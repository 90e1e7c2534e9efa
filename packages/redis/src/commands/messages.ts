/** Publish and subscribe. */

import type { Requester } from '@holdfast/frontend';
import type { ClientSession, PortFacts } from '../connection/client-session.ts';
import type { Publication, SubscriptionKind } from '../messages/channels.ts';
import { isAboutKeys } from '../messages/channels.ts';
import { channelBytesMax, messageBytesMax } from '../protocol/limits.ts';
import { Push, type Reply, ReplyError } from '../protocol/reply.ts';
import { invalidationChannel } from '../tracking/tracker.ts';
import type { ConnectionCommand } from './definition.ts';
import { checkPattern, MatchBudget } from './glob.ts';
import { helpFor } from './help.ts';
import { callOnNode } from './on-node.ts';
import { requireChannel } from './permissions.ts';

const nothing = Buffer.alloc(0);

function nameOf(bytes: Buffer): string {
  if (bytes.length <= channelBytesMax) return bytes.toString('latin1');
  throw new ReplyError(`ERR channel is too long: the limit is ${channelBytesMax} bytes`);
}

function confirmation(session: ClientSession, verb: string, kind: SubscriptionKind, name?: string): readonly Reply[] {
  const { channels } = session.port;
  session.subscriptions = channels.countOf(session);
  const shardCount = channels.shard.of(session).size;
  const count = kind === 'shard' ? shardCount : session.subscriptions - shardCount;
  return [verb, name === undefined ? null : Buffer.from(name, 'latin1'), count];
}

function announce(session: ClientSession): Promise<unknown> {
  const { backend, shared } = session.port;
  return backend.remote?.announceSubscriptions(session.requester) ?? shared.announceSubscriptions();
}

function subscribing(verb: string, kind: SubscriptionKind): ConnectionCommand {
  const run: ConnectionCommand['run'] = async (session, args) => {
    const { channels, changes, keyEvents, sessions } = session.port;
    const names = args.slice(1).map(nameOf);
    // Patterns, keyspace notifications and invalidations are filtered message by message.
    for (const name of kind === 'patterns' ? [] : names) {
      if (kind === 'shard' || (!isAboutKeys(name) && name !== invalidationChannel))
        requireChannel(session.requester, verb, Buffer.from(name, 'latin1'));
    }
    if (kind === 'patterns') args.slice(1).forEach(checkPattern);
    channels[kind].checkRoom(session, names);
    const add = (name: string): readonly Reply[] => {
      channels[kind].add(session, name);
      return confirmation(session, verb, kind, name);
    };
    // The connection may have ended while the watch began.
    const subscribe = (): Reply => (sessions.has(session.id) ? new Push(names.map(add)) : null);
    const wantsKeys = kind !== 'shard' && names.some(isAboutKeys);
    if (wantsKeys && changes.follow !== undefined) await changes.follow(session.requester);
    const reply = wantsKeys ? await keyEvents.whenWatching(subscribe) : subscribe();
    await announce(session);
    return reply;
  };
  return { kind: 'connection', name: verb, access: 'read', arity: -2, isForSubscribers: true, isAlone: true, run };
}

function unsubscribing(verb: string, kind: SubscriptionKind): ConnectionCommand {
  const run: ConnectionCommand['run'] = async (session, args) => {
    const { channels, keyEvents } = session.port;
    const names = args.length > 1 ? args.slice(1).map(nameOf) : [...channels[kind].of(session)];
    if (names.length === 0) return new Push([confirmation(session, verb, kind)]);
    const confirmations = names.map((name) => {
      channels[kind].remove(session, name);
      return confirmation(session, verb, kind, name);
    });
    keyEvents.endIfUnwanted();
    await announce(session);
    return new Push(confirmations);
  };
  return { kind: 'connection', name: verb, access: 'monitor', arity: -1, isForSubscribers: true, isAlone: true, run };
}

/** The arguments of PUBLISH or SPUBLISH. @throws {ReplyError} */
export function publicationIn(requester: Requester, database: number, args: readonly Buffer[]): Publication {
  const [, channel = nothing, message = nothing] = args;
  const verb = String(args[0]).toLowerCase();
  requireChannel(requester, verb, channel);
  nameOf(channel);
  if (message.length > messageBytesMax)
    throw new ReplyError(`ERR message is too long: the limit is ${messageBytesMax} bytes`);
  return { channel, message, database: requester.principal.scope?.db ?? database, isSharded: verb === 'spublish' };
}

function publish({ port, requester, database }: ClientSession, args: readonly Buffer[]): Reply | Promise<Reply> {
  const publication = publicationIn(requester, database, args);
  return port.backend.remote?.publish(requester, publication) ?? publishOnNode(port, publication);
}

/** Returns the number of receivers. */
export function publishOnNode(port: PortFacts, given: Publication): number {
  // Copies: a message that waits would keep all the bytes that came with it.
  const publication = { ...given, channel: Buffer.from(given.channel), message: Buffer.from(given.message) };
  port.backend.publishElsewhere(publication);
  const receivers = port.shared.counts.receivers(publication);
  port.channels.deliver(publication);
  return receivers;
}

const usage = ['CHANNELS [<pattern>]', 'NUMPAT', 'NUMSUB', 'SHARDCHANNELS [<pattern>]', 'SHARDNUMSUB'];

function pubsub(session: ClientSession, args: readonly Buffer[]): Reply | Promise<Reply> {
  const { port, requester } = session;
  if (port.backend.remote !== undefined) return callOnNode(session, args);
  const { counts } = port.shared;
  const { principal } = requester;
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
  // Whoever gets a message finds what was written before it.
  { kind: 'connection', name: 'publish', access: 'write', arity: 3, isAlone: true, run: publish },
  { kind: 'connection', name: 'spublish', access: 'write', arity: 3, isAlone: true, run: publish },
  { kind: 'connection', name: 'pubsub', access: 'read', arity: -2, run: pubsub },
];
