import type { Clock } from '@holdfast/base';
import { failureOf, RequestError, reasonOf } from '@holdfast/protocol';
import { PeerError } from '@holdfast/replica';
import type { Channel, Host, Remote } from '@holdfast/transport';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import type { Callers, Protocol } from './protocol.ts';
import { RpcStream } from './stream.ts';

/** The frame limit for callers that are not known members. All their legitimate requests fit. */
const UNKNOWN_CALLER_FRAME_BYTES_MAX = 65_536;

export interface ServerPorts<Request, C extends Callers> {
  readonly host: Host;
  readonly clock: Clock;
  /** If omitted, every caller is treated as a non-member. */
  readonly directory?: MemberDirectory;
  /** Throws for a request meant for another cluster or node. Runs before the membership check, whose error says less. */
  readonly checkRecipient?: (request: Request) => void;
  /**
   * Serves a request. The stream is closed afterwards, unless the handler has taken over its channel with
   * `stream.detach()`. Errors go to the protocol's `refuse`.
   */
  readonly handle: (request: Request, stream: RpcStream, from: C extends 'members' ? Member : undefined) => unknown;
  readonly onError?: (error: unknown, remote: Remote, request: Request | undefined) => void;
}

export function memberOf(directory: MemberDirectory | undefined, peerId: string): Member | undefined {
  const member = directory?.byPeerId(peerId);
  return member === undefined || directory?.isRemoved(member.nodeId) ? undefined : member;
}

/** Whether a peer has refused a request because the node that sent it is not a member. */
export function isUnknownCaller(error: unknown): boolean {
  return reasonOf(failureOf(error)) === 'unknown-member';
}

/** @throws {RequestError} NOT_AUTHORISED */
function requireMember(directory: MemberDirectory | undefined, peerId: string): Member {
  const member = memberOf(directory, peerId);
  if (member !== undefined) return member;
  const hint = 'this request is restricted to cluster members';
  const problem = `${peerId} is not a known member`;
  throw new RequestError({ code: 'NOT_AUTHORISED', problem, hint, reason: 'unknown-member' });
}

/** Serves one protocol: enforces its limits, refuses non-members if it is for members only, and reports errors. */
export class RpcServer<Request, C extends Callers = 'anyone'> {
  readonly #protocol: Protocol<Request, C>;
  readonly #ports: ServerPorts<Request, C>;
  /** Members' streams are counted separately, so that a flood from other callers cannot lock members out. */
  readonly #streams = { members: new Set<RpcStream>(), others: new Set<RpcStream>() };
  #isClosed = false;

  constructor(protocol: Protocol<Request, C>, ports: ServerPorts<Request, C>) {
    this.#protocol = protocol;
    this.#ports = ports;
  }

  start(): void {
    this.#ports.host.handle(this.#protocol.id, (channel) => void this.#serve(channel));
  }

  /** Resets all current and future streams, except detached ones. */
  close(): void {
    this.#isClosed = true;
    for (const stream of [...this.#streams.members, ...this.#streams.others]) stream.abort(stopping());
  }

  async #serve(channel: Channel): Promise<void> {
    const protocol = this.#protocol;
    const { clock, directory, checkRecipient, handle, onError } = this.#ports;
    const { remote } = channel;
    const isMember = memberOf(directory, remote.peerId) !== undefined;
    const streams = isMember ? this.#streams.members : this.#streams.others;
    const isFull = streams.size >= protocol.streamsMax;
    if (this.#isClosed) return channel.abort(stopping());
    if (isFull && !protocol.reportsOverload) return channel.abort(overloaded(protocol.streamsMax));
    const frameBytesMax = isMember ? protocol.frameBytesMax : UNKNOWN_CALLER_FRAME_BYTES_MAX;
    if (frameBytesMax !== undefined) channel.frameBytesMax = frameBytesMax;
    const stream = new RpcStream(channel, clock);
    let request: Request | undefined;
    try {
      if (isFull) throw overloaded(protocol.streamsMax);
      streams.add(stream);
      request = await stream.receive(protocol.request, protocol.requestTimeoutMs);
      checkRecipient?.(request);
      const from = protocol.callers === 'members' ? requireMember(directory, remote.peerId) : undefined;
      if (from !== undefined && protocol.frameBytesMax !== undefined) channel.frameBytesMax = protocol.frameBytesMax;
      await handle(request, stream, from as Parameters<typeof handle>[2]);
    } catch (error) {
      onError?.(error, remote, request);
      const frame = protocol.refuse(error);
      if (frame === undefined) stream.abort(new PeerError('REFUSED', 'the request failed', { cause: error }));
      else stream.sendBytes(frame);
    }
    await stream.close();
    streams.delete(stream);
  }
}

function stopping(): PeerError {
  return new PeerError('CLOSED', 'the node is stopping');
}

function overloaded(streamsMax: number): RequestError {
  const problem = `the limit of ${streamsMax} concurrent requests has been reached`;
  return new RequestError({ code: 'OVERLOADED', problem });
}
