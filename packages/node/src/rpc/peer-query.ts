/** Sends and serves the queries of `queries.ts`, one per stream. */
import type { Clock, Logger } from '@holdfast/base';
import { limits, problemOf, RequestError } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import { PeerError } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import { connect } from './client.ts';
import { ok, refusal } from './envelope.ts';
import type { Method, Protocol } from './protocol.ts';
import { type QueryKind, queries, type RequestOf, type ResponseOf } from './queries.ts';
import { members, message, nested, type Part, text, variants, versioned } from './schema.ts';
import { RpcServer } from './server.ts';
import type { RpcStream } from './stream.ts';

type Query<K extends QueryKind = QueryKind> = { readonly kind: K } & RequestOf<K>;
type Handler<K extends QueryKind> = (request: RequestOf<K>, from: NodeId) => Promise<ResponseOf<K>> | ResponseOf<K>;

interface QueryFrame {
  /** The cluster ID, followed by `@epoch` if the cluster has been through disaster recovery. */
  readonly clusterId: string;
  readonly query: { readonly kind: QueryKind };
}

const kinds = Object.keys(queries) as QueryKind[];

function byKind<T>(make: (kind: QueryKind) => T): Record<QueryKind, T> {
  return Object.fromEntries(kinds.map((kind) => [kind, make(kind)])) as Record<QueryKind, T>;
}

const cases = byKind((kind) => {
  const { write, read } = nested(queries[kind].request as Part<object>);
  return { write, read: (...from: Parameters<typeof read>) => ({ ...read(...from), kind }) };
});
const anyQuery = variants<QueryFrame['query'], QueryKind>(cases, ({ kind }) => kind);
const request = message<QueryFrame>(
  'the peer query',
  limits.frameBytesMax,
  versioned(null, 1, members({ clusterId: text, query: anyQuery })),
);

export const queryMethods = byKind((kind) => ({
  request,
  response: message(
    'the response of a peer',
    limits.frameBytesMax,
    ok(nested(queries[kind].response as Part<unknown>)),
  ),
  timeoutMs: queries[kind].timeoutMs,
})) as { readonly [K in QueryKind]: Method<QueryFrame, ResponseOf<K>> };

export const peerQueryProtocol: Protocol<QueryFrame, 'members'> = {
  id: '/holdfast/peer/2',
  callers: 'members',
  request,
  dialTimeoutMs: 2_000,
  requestTimeoutMs: 5_000,
  streamsMax: 64,
  frameBytesMax: limits.frameBytesMax,
  refuse: refusal.encode,
};

export interface PeerQueriesOptions {
  readonly host: Host;
  readonly clock: Clock;
  readonly clusterId: string;
  readonly directory: MemberDirectory;
  readonly log: Logger;
}

/** Sends queries to members and answers theirs. Only the handler for `confirm-member` is built in. */
export class PeerQueries {
  readonly #options: PeerQueriesOptions;
  readonly #handlers = new Map<QueryKind, (request: never, from: NodeId) => unknown>();
  readonly #server: RpcServer<QueryFrame, 'members'>;
  readonly #outbound = new Set<RpcStream>();

  constructor(options: PeerQueriesOptions) {
    this.#options = options;
    const { directory, clusterId, log } = options;
    this.#server = new RpcServer(peerQueryProtocol, {
      ...options,
      checkRecipient({ clusterId: expected }) {
        if (expected !== clusterId) throw new RequestError({ code: 'WRONG_CLUSTER', expected, actual: clusterId });
      },
      handle: async ({ query: { kind, ...request } }, stream, from) => {
        const handler = this.#handlers.get(kind);
        if (handler === undefined) {
          throw new RequestError({ code: 'NOT_READY', problem: `this node is not ready for ${kind} queries` });
        }
        stream.send<unknown>(queryMethods[kind].response, await handler(request as never, from.nodeId));
      },
      onError: (error, { peerId }) => log('debug', 'a peer query failed', { peerId, problem: problemOf(error) }),
    });
    this.handle('confirm-member', ({ nodeId, peerId }) => {
      const member = directory.confirm(nodeId, peerId);
      return member === undefined ? null : { member, configurationIndex: directory.configurationIndex };
    });
  }

  start(): void {
    this.#server.start();
  }

  /** An error that `handler` throws reaches the caller as a RequestError. */
  handle<K extends QueryKind>(kind: K, handler: Handler<K>): void {
    this.#handlers.set(kind, handler);
  }

  /**
   * @throws {RequestError} the peer's refusal, which is VALIDATION if its release lacks the query; UNREACHABLE if
   * nothing was sent; TIMEOUT if no response came in time or the stream broke
   */
  async query<K extends QueryKind>(nodeId: NodeId, query: Query<K>): Promise<ResponseOf<K>> {
    return this.#call(this.#member(nodeId), query);
  }

  /**
   * Like `query`, but on a new connection, which closes afterwards. The timeout restarts once the connection is open,
   * because a handshake with a distant peer can use up most of the time.
   */
  async querySeparately<K extends QueryKind>(nodeId: NodeId, query: Query<K>): Promise<ResponseOf<K>> {
    return this.#call(this.#member(nodeId), query, true);
  }

  close(): void {
    this.#server.close();
    for (const stream of this.#outbound) stream.abort(new PeerError('CLOSED', 'the node is stopping'));
  }

  #member(nodeId: NodeId): Member {
    const member = this.#options.directory.get(nodeId);
    if (member !== undefined) return member;
    throw new RequestError({ code: 'UNREACHABLE', addresses: [], problem: `node ${nodeId} is not a member` });
  }

  async #call<K extends QueryKind>(member: Member, query: Query<K>, isSeparate = false): Promise<ResponseOf<K>> {
    const { clock, clusterId } = this.#options;
    const method: Method<QueryFrame, ResponseOf<K>> = queryMethods[query.kind];
    const { timeoutMs } = method;
    const untilMs = clock.monotonicMs() + timeoutMs;
    const endpoint = { ...peerQueryProtocol, dialTimeoutMs: timeoutMs };
    // Omitting the peer ID forces a new connection, because the transport reuses one only for dials with a peer ID.
    const target = isSeparate ? { address: member.address } : member;
    const stream = await connect(this.#options, endpoint, target).catch((cause: unknown) => {
      throw new RequestError(
        { code: 'UNREACHABLE', addresses: [member.address], problem: problemOf(cause) },
        { cause },
      );
    });
    this.#outbound.add(stream);
    try {
      if (stream.channel.remote.peerId !== member.peerId) {
        throw new RequestError({ code: 'UNREACHABLE', addresses: [member.address], problem: 'another node answered' });
      }
      const leftMs = isSeparate ? timeoutMs : Math.max(0, untilMs - clock.monotonicMs());
      return await stream.call(method, { clusterId, query }, leftMs);
    } catch (cause) {
      if (cause instanceof RequestError) throw cause;
      // Abort the stream, because a graceful close would wait for queued data that the network may never deliver.
      if (isSeparate) stream.abort(new PeerError('CLOSED', 'the query has failed'));
      if (cause instanceof PeerError) throw new RequestError({ code: 'TIMEOUT', timeoutMs }, { cause });
      throw new RequestError({ code: 'INTERNAL', problem: problemOf(cause) }, { cause });
    } finally {
      this.#outbound.delete(stream);
      void stream.close();
    }
  }
}

/**
 * Asks all known members whether an unknown caller is a member, since the entry that added it may not be in the local
 * log yet. One confirmation suffices, unless it comes from a member whose configuration is older than ours. A confirmed
 * caller counts as a member until the local log catches up and decides.
 */
export function confirmByMembers(
  queries: PeerQueries,
  directory: MemberDirectory,
  selfNodeId: NodeId,
): (nodeId: NodeId, peerId: string) => Promise<boolean> {
  const pending = new Map<string, Promise<boolean>>();
  return (nodeId, peerId) => {
    const key = `${nodeId} ${peerId}`;
    const inFlight = pending.get(key);
    if (inFlight !== undefined) return inFlight;
    const votes = directory
      .members()
      .filter((member) => member.nodeId !== selfNodeId && member.peerId !== peerId)
      .map(async (member) => {
        const found = await queries.query(member.nodeId, { kind: 'confirm-member', nodeId, peerId });
        const isRight = found !== null && found.member.nodeId === nodeId && found.member.peerId === peerId;
        if (!isRight || !directory.addProvisional(found.member, found.configurationIndex)) throw new Error('no');
        return true;
      });
    const response = Promise.any(votes)
      .catch(() => false)
      .finally(() => pending.delete(key));
    pending.set(key, response);
    return response;
  };
}
