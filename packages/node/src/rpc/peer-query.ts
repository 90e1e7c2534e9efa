/** Rare questions between members, one short stream each: `/holdfast/peer/1`. */

import type { Logger } from '@holdfast/base';
import {
  decodeArray,
  decodeFailure,
  encodeArray,
  encodeFailure,
  type Failure,
  Fields,
  limits,
  type Packed,
  problemOf,
  RequestError,
} from '@holdfast/protocol';
import type { LogIndex, NodeId } from '@holdfast/raft';
import { type Clock, type LogPlace, PeerError } from '@holdfast/replica';
import type { LogEntry } from '@holdfast/sessions';
import type { Channel, Host } from '@holdfast/transport';
import { type RedisQuestions, redisCodecs } from '../gateways/redis-codecs.ts';
import {
  decodeJoinReply,
  encodeJoinReply,
  type JoinReply,
  type JoinRequest,
  readMember,
} from '../membership/join-protocol.ts';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import { Conversation } from './conversation.ts';
import type { QueryCodec } from './query-codec.ts';

export const peerQueryProtocol = '/holdfast/peer/1';
const version = 1;
/** From an unknown peer. A member may send a large published message. */
const questionBytesMax = 1_048_576;
const servedMax = 64;
const requestTimeoutMs = 5_000;
const confirmTimeoutMs = 2_000;

/** What members ask each other, and what they answer. */
export interface PeerQuestions extends RedisQuestions {
  /** Shard hashes of the far node as of exactly this applied index; it waits until it is there. */
  'hashes-at': { question: { readonly index: LogIndex }; answer: { readonly shardHashes: readonly string[] } };
  /** Whether replicated state there shows this member. */
  'confirm-member': {
    question: { readonly nodeId: NodeId; readonly peerId: string };
    answer: { readonly member: Member; readonly configurationIndex: LogIndex } | null;
  };
  /** The next applied entries behind a place in the log. */
  'log-entries': {
    question: LogPlace & { readonly indexMax: LogIndex };
    answer: { readonly entries: readonly LogEntry[] };
  };
  /** Input for the health rules. Version 0.1.0 refuses this query. */
  facts: { question: Record<never, never>; answer: { readonly json: string } };
  /** A join, forwarded to the leader. */
  'allocate-member': { question: JoinRequest; answer: JoinReply };
  /** The far node is about to be stopped. The first release does not know this question. */
  drain: { question: { readonly forMs: number }; answer: Record<never, never> };
}
export type PeerQuestionKind = keyof PeerQuestions;
type Handler<K extends PeerQuestionKind> = (
  question: PeerQuestions[K]['question'],
  from: NodeId,
) => Promise<PeerQuestions[K]['answer']> | PeerQuestions[K]['answer'];

type Codec<K extends PeerQuestionKind> = QueryCodec<PeerQuestions[K]>;

const codecs: { readonly [K in PeerQuestionKind]: Codec<K> } = {
  'hashes-at': {
    ask: ({ index }) => [index],
    readQuestion: (fields) => ({ index: fields.integer('index') }),
    answer: ({ shardHashes }) => [shardHashes],
    readAnswer: (fields) => ({ shardHashes: fields.texts('shardHashes') }),
  },
  'confirm-member': {
    ask: ({ nodeId, peerId }) => [nodeId, peerId],
    readQuestion: (fields) => ({ nodeId: fields.integer('nodeId'), peerId: fields.text('peerId') }),
    answer: (found) =>
      found === null
        ? [false]
        : [
            true,
            found.configurationIndex,
            [found.member.nodeId, found.member.peerId, found.member.address, found.member.name],
          ],
    readAnswer: (fields) => {
      if (!fields.boolean('found')) return null;
      const configurationIndex = fields.integer('configurationIndex');
      return { configurationIndex, member: readMember(fields.list('member')) };
    },
  },
  'log-entries': {
    ask: ({ index, term, indexMax }) => [index, term, indexMax],
    readQuestion: (fields) => ({
      index: fields.integer('index'),
      term: fields.integer('term'),
      indexMax: fields.integer('indexMax'),
    }),
    answer: ({ entries }) => [entries.map(({ index, term, payload }) => [index, term, payload])],
    readAnswer: (fields) => ({ entries: readEntries(fields.list('entries')) }),
  },
  facts: {
    ask: () => [],
    readQuestion: () => ({}),
    answer: ({ json }) => [json],
    readAnswer: (fields) => ({ json: fields.text('json') }),
  },
  'allocate-member': {
    ask: ({ peerId, nonce, name, address }) => [peerId, nonce, name, address],
    readQuestion: (fields) => ({
      peerId: fields.text('peerId'),
      nonce: fields.text('nonce'),
      name: fields.text('name'),
      address: fields.text('address'),
    }),
    answer: (reply) => [encodeJoinReply(reply)],
    readAnswer: (fields) => decodeJoinReply(fields.bytes('reply')),
  },
  drain: {
    ask: ({ forMs }) => [forMs],
    readQuestion: (fields) => ({ forMs: fields.integer('forMs') }),
    answer: () => [],
    readAnswer: () => ({}),
  },
  ...redisCodecs,
};

export interface PeerQueriesOptions {
  readonly host: Host;
  readonly clock: Clock;
  readonly clusterId: string;
  readonly directory: MemberDirectory;
  readonly log: Logger;
}

/** Asks members and answers them. `confirm-member` is answered from the directory without a handler. */
export class PeerQueries {
  readonly #options: PeerQueriesOptions;
  readonly #handlers: { [K in PeerQuestionKind]?: Handler<K> } = {};
  readonly #conversations = new Set<Conversation>();

  constructor(options: PeerQueriesOptions) {
    this.#options = options;
    const { directory } = options;
    this.handle('confirm-member', ({ nodeId, peerId }) => {
      const member = directory.confirm(nodeId, peerId);
      return member === undefined ? null : { member, configurationIndex: directory.configurationIndex };
    });
  }

  start(): void {
    this.#options.host.handle(peerQueryProtocol, (channel) => void this.#serve(channel));
  }

  /** Answers questions of one kind. What it throws reaches the asker as a RequestError. */
  handle<K extends PeerQuestionKind>(kind: K, handler: Handler<K>): void {
    // The mapped type ties handler and kind together; assignment through a type parameter needs this view of it.
    (this.#handlers as Record<K, Handler<K>>)[kind] = handler;
  }

  /**
   * Every question but `publish` may be asked again.
   * @throws {RequestError} what the far node answered; UNREACHABLE when nothing was sent; TIMEOUT after `timeoutMs` or
   * when the stream broke
   */
  ask<K extends PeerQuestionKind>(
    nodeId: NodeId,
    question: { readonly kind: K } & PeerQuestions[K]['question'],
    timeoutMs: number,
  ): Promise<PeerQuestions[K]['answer']> {
    const { clusterId } = this.#options;
    return this.#talk(nodeId, timeoutMs, (conversation, leftMs) => askOn(conversation, clusterId, question, leftMs));
  }

  /** How long a question that takes no work is on its way there and back. @throws {RequestError} as `ask` */
  roundTripMs(nodeId: NodeId, timeoutMs: number): Promise<number> {
    const { clock, clusterId } = this.#options;
    return this.#talk(nodeId, timeoutMs, async (conversation, leftMs, { peerId }) => {
      const askedAtMs = clock.monotonicMs();
      await askOn(conversation, clusterId, { kind: 'confirm-member', nodeId, peerId }, leftMs);
      return clock.monotonicMs() - askedAtMs;
    });
  }

  close(): void {
    for (const conversation of this.#conversations) conversation.abort(new PeerError('CLOSED', 'the node is stopping'));
  }

  async #talk<A>(
    nodeId: NodeId,
    timeoutMs: number,
    talk: (conversation: Conversation, leftMs: number, member: Member) => Promise<A>,
  ): Promise<A> {
    const { clock, directory } = this.#options;
    const member = directory.get(nodeId);
    if (member === undefined) {
      throw new RequestError({ code: 'UNREACHABLE', addresses: [], problem: `node ${nodeId} is not a member` });
    }
    const untilMs = clock.monotonicMs() + timeoutMs;
    const conversation = new Conversation(await this.#dial(member, timeoutMs), clock);
    this.#conversations.add(conversation);
    try {
      return await talk(conversation, Math.max(0, untilMs - clock.monotonicMs()), member);
    } catch (error) {
      throw asRequestError(error, timeoutMs);
    } finally {
      this.#conversations.delete(conversation);
      void conversation.close();
    }
  }

  async #dial(member: Member, timeoutMs: number): Promise<Channel> {
    const { host, clock } = this.#options;
    const abort = new AbortController();
    const timer = clock.after(timeoutMs, () => abort.abort(new Error('timed out')));
    try {
      return await host.dial(member.address, peerQueryProtocol, { peerId: member.peerId, signal: abort.signal });
    } catch (error) {
      throw new RequestError(
        { code: 'UNREACHABLE', addresses: [member.address], problem: problemOf(error) },
        { cause: error },
      );
    } finally {
      timer.cancel();
    }
  }

  async #serve(channel: Channel): Promise<void> {
    const { clock, log, directory } = this.#options;
    if (directory.byPeerId(channel.remote.peerId) !== undefined) channel.frameBytesMax = limits.frameBytesMax;
    const conversation = new Conversation(channel, clock);
    if (this.#conversations.size >= servedMax) {
      conversation.abort(new PeerError('REFUSED', 'too many concurrent peer queries'));
      return;
    }
    this.#conversations.add(conversation);
    try {
      const answer = await this.#answer(await conversation.next(requestTimeoutMs), channel.remote.peerId);
      channel.frameBytesMax = limits.frameBytesMax;
      conversation.send(encodeArray(['ok', answer]));
    } catch (error) {
      log('debug', 'a peer query failed', { peerId: channel.remote.peerId, problem: problemOf(error) });
      const failure: Failure =
        error instanceof RequestError ? error.failure : { code: 'INTERNAL', problem: problemOf(error) };
      conversation.send(encodeArray(['refused', encodeFailure(failure)]));
    }
    // The asker closes when it has read the answer.
    await conversation.next(requestTimeoutMs).catch(() => undefined);
    this.#conversations.delete(conversation);
    void conversation.close();
  }

  async #answer(frame: Uint8Array, peerId: string): Promise<readonly Packed[]> {
    const { clusterId, directory } = this.#options;
    const from = directory.byPeerId(peerId);
    const fields = open(frame, from === undefined ? questionBytesMax : limits.frameBytesMax);
    if (fields.integer('version') !== version) {
      throw new RequestError({ code: 'UPGRADE_REQUIRED', problem: 'the members use incompatible protocol versions' });
    }
    const askedIn = fields.text('clusterId');
    if (askedIn !== clusterId) {
      throw new RequestError({ code: 'WRONG_CLUSTER', expected: askedIn, actual: clusterId });
    }
    if (from === undefined || directory.isRemoved(from.nodeId)) {
      throw new RequestError({
        code: 'NOT_AUTHORISED',
        problem: `${peerId} is not a known member`,
        hint: 'this query is restricted to cluster members',
      });
    }
    const kind = fields.choice('kind', Object.keys(codecs) as PeerQuestionKind[]);
    const question = fields.list('question');
    fields.end();
    return this.#answerKind(kind, question, from.nodeId);
  }

  async #answerKind<K extends PeerQuestionKind>(kind: K, fields: Fields, from: NodeId): Promise<readonly Packed[]> {
    const codec: Codec<K> = codecs[kind];
    const handler = this.#handlers[kind] as Handler<K> | undefined;
    if (handler === undefined) {
      throw new RequestError({ code: 'NOT_READY', problem: `this node is not ready for ${kind} queries` });
    }
    const question = codec.readQuestion(fields);
    fields.end();
    return codec.answer(await handler(question, from));
  }
}

/** Asks on a channel that was opened for it. @throws {RequestError} what the far node answered @throws {PeerError} */
export async function askOn<K extends PeerQuestionKind>(
  conversation: Conversation,
  clusterId: string,
  question: { readonly kind: K } & PeerQuestions[K]['question'],
  timeoutMs: number,
): Promise<PeerQuestions[K]['answer']> {
  const codec: Codec<K> = codecs[question.kind];
  conversation.channel.frameBytesMax = limits.frameBytesMax;
  conversation.send(encodeArray([version, clusterId, question.kind, codec.ask(question)]));
  const fields = open(await conversation.next(timeoutMs), limits.frameBytesMax);
  if (fields.choice('kind', ['ok', 'refused']) === 'refused') {
    throw new RequestError(decodeFailure(fields.bytes('failure')));
  }
  return codec.readAnswer(fields.list('answer'));
}

/**
 * For `PeerLinks`: asks all known members whether a stranger joined after our log ends. One that confirms it with a
 * configuration not older than ours is believed: members vouch for members, and the directory forgets the
 * word as soon as our own log knows better.
 */
export function confirmByMembers(
  queries: PeerQueries,
  directory: MemberDirectory,
  selfNodeId: NodeId,
): (nodeId: NodeId, peerId: string) => Promise<boolean> {
  const pending = new Map<string, Promise<boolean>>();
  return (nodeId, peerId) => {
    const key = `${nodeId} ${peerId}`;
    const asked = pending.get(key);
    if (asked !== undefined) return asked;
    const votes = directory
      .members()
      .filter((member) => member.nodeId !== selfNodeId && member.peerId !== peerId)
      .map(async (member) => {
        const found = await queries.ask(member.nodeId, { kind: 'confirm-member', nodeId, peerId }, confirmTimeoutMs);
        const isRight = found !== null && found.member.nodeId === nodeId && found.member.peerId === peerId;
        if (!isRight || !directory.addProvisional(found.member, found.configurationIndex)) throw new Error('no');
        return true;
      });
    const answer = Promise.any(votes)
      .catch(() => false)
      .finally(() => pending.delete(key));
    pending.set(key, answer);
    return answer;
  };
}

function readEntries(fields: Fields): LogEntry[] {
  const entries: LogEntry[] = [];
  while (fields.left > 0) {
    const entry = fields.list('an entry');
    entries.push({ index: entry.integer('index'), term: entry.integer('term'), payload: entry.bytes('payload') });
    entry.end();
  }
  return entries;
}

function open(frame: Uint8Array, sizeBytesMax: number): Fields {
  if (frame.length > sizeBytesMax) throw new PeerError('MALFORMED', `peer message is too large: ${frame.length} bytes`);
  return new Fields(decodeArray(frame, 'the peer frame'), 'the peer frame');
}

function asRequestError(error: unknown, timeoutMs: number): RequestError {
  if (error instanceof RequestError) return error;
  if (error instanceof PeerError && error.code !== 'MALFORMED') {
    return new RequestError({ code: 'TIMEOUT', timeoutMs }, { cause: error });
  }
  return new RequestError({ code: 'INTERNAL', problem: problemOf(error) }, { cause: error });
}
