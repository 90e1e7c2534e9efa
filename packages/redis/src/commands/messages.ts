/** Publish and subscribe. */

import type { Requester } from '@holdfast/frontend';
import type { ClientSession } from '../connection/client-session.ts';
import type { SubscriptionKind } from '../messages/channels.ts';
import { isAboutKeys } from '../messages/channels.ts';
import { channelBytesMax, messageBytesMax } from '../protocol/limits.ts';
import { Push, type Reply, ReplyError } from '../protocol/reply.ts';
import { invalidationChannel } from '../tracking/tracker.ts';
import type { ConnectionCommand } from './definition.ts';
import { checkPattern, MatchBudget } from './glob.ts';
import { helpFor } from './help.ts';
import { requireChannel } from './permissions.ts';

const nothing = Buffer.alloc(0);

function nameOf(bytes: Buffer): string {
  if (bytes.length <= channelBytesMax) return bytes.toString('latin1');
  throw new ReplyError(`ERR channel is too long: the limit is ${channelBytesMax} bytes`);
}

function confirmation(session: ClientSession, verb: string, name: string | undefined): readonly Reply[] {
  session.subscriptions = session.port.channels.countOf(session);
  return [verb, name === undefined ? null : Buffer.from(name, 'latin1'), session.subscriptions];
}

function subscribing(verb: string, kind: SubscriptionKind): ConnectionCommand {
  const run: ConnectionCommand['run'] = async (session, args) => {
    const { channels, keyEvents, sessions } = session.port;
    const names = args.slice(1).map(nameOf);
    // Patterns, keyspace notifications and invalidations are filtered message by message.
    for (const name of kind === 'named' ? names : []) {
      if (!isAboutKeys(name) && name !== invalidationChannel)
        requireChannel(session.requester, verb, Buffer.from(name, 'latin1'));
    }
    if (kind === 'patterns') args.slice(1).forEach(checkPattern);
    channels[kind].checkRoom(session, names);
    const add = (name: string): readonly Reply[] => {
      channels[kind].add(session, name);
      return confirmation(session, verb, name);
    };
    // The connection may have ended while the watch began.
    const subscribe = (): Reply => (sessions.has(session.id) ? new Push(names.map(add)) : null);
    const reply = names.some(isAboutKeys) ? await keyEvents.whenWatching(subscribe) : subscribe();
    await session.port.shared.announceSubscriptions();
    return reply;
  };
  return { kind: 'connection', name: verb, access: 'read', arity: -2, isForSubscribers: true, isAlone: true, run };
}

function unsubscribing(verb: string, kind: SubscriptionKind): ConnectionCommand {
  const run: ConnectionCommand['run'] = async (session, args) => {
    const { channels, keyEvents } = session.port;
    const names = args.length > 1 ? args.slice(1).map(nameOf) : [...channels[kind].of(session)];
    if (names.length === 0) return new Push([confirmation(session, verb, undefined)]);
    const confirmations = names.map((name) => {
      channels[kind].remove(session, name);
      return confirmation(session, verb, name);
    });
    keyEvents.endIfUnwanted();
    await session.port.shared.announceSubscriptions();
    return new Push(confirmations);
  };
  return { kind: 'connection', name: verb, access: 'monitor', arity: -1, isForSubscribers: true, isAlone: true, run };
}

/** @throws {ReplyError} */
export function checkPublish(requester: Requester, channel: Buffer, message: Buffer): void {
  requireChannel(requester, 'publish', channel);
  nameOf(channel);
  if (message.length > messageBytesMax)
    throw new ReplyError(`ERR message is too long: the limit is ${messageBytesMax} bytes`);
}

function publish(session: ClientSession, [, name = nothing, bytes = nothing]: readonly Buffer[]): Reply {
  const { port, requester } = session;
  checkPublish(requester, name, bytes);
  // Copies: a message that waits would keep all the bytes that came with it.
  const [channel, message] = [Buffer.from(name), Buffer.from(bytes)];
  const database = requester.principal.scope?.db ?? session.database;
  port.publishElsewhere(channel, message, database);
  const receivers = port.shared.counts.receivers(channel, database);
  port.channels.deliver(channel, message, database);
  return receivers;
}

function pubsub({ port, requester }: ClientSession, args: readonly Buffer[]): Reply {
  const { counts } = port.shared;
  const { principal } = requester;
  const subcommand = String(args[1]).toLowerCase();
  if (subcommand === 'numpat' && args.length === 2) return counts.names('patterns', principal).length;
  if (subcommand === 'numsub') {
    return args.slice(2).flatMap((name) => [name, counts.subscribers(name, principal)]);
  }
  if (subcommand !== 'channels' || args.length > 3) return helpFor(args, ['CHANNELS [<pattern>]', 'NUMPAT', 'NUMSUB']);
  const pattern = args[2] ?? Buffer.from('*');
  checkPattern(pattern);
  const budget = new MatchBudget();
  return counts.names('named', principal).filter((name) => budget.matchesKey(pattern, name));
}

export const messages: readonly ConnectionCommand[] = [
  subscribing('subscribe', 'named'),
  subscribing('psubscribe', 'patterns'),
  unsubscribing('unsubscribe', 'named'),
  unsubscribing('punsubscribe', 'patterns'),
  // Whoever gets a message finds what was written before it.
  { kind: 'connection', name: 'publish', access: 'write', arity: 3, isAlone: true, run: publish },
  { kind: 'connection', name: 'pubsub', access: 'read', arity: -2, run: pubsub },
];
