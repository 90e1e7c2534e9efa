import type { Clock } from '@holdfast/base';
import { dataBytes, type PauseWatch } from '@holdfast/frontend';
import { limits, problemOf, type ReplyTarget, type RequestSink } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Channel, Host } from '@holdfast/transport';
import type { MemberDirectory } from '../membership/member-directory.ts';
import { dial } from '../rpc/client.ts';
import { memberOf } from '../rpc/server.ts';
import { ForwardingConnection } from './forwarding-connection.ts';
import {
  congested,
  encodeRefusal,
  encodeReply,
  FORWARDED_BYTES_MAX,
  forwardingProtocol,
  submitRequest,
} from './forwarding-protocol.ts';

/**
 * A forwarded read of this many bytes is refused once `LARGE_SHARE` of the reply queue is used. Otherwise all other
 * replies would wait behind large values.
 */
const LARGE_BYTES = 65_536;
const LARGE_SHARE = 1 / 64;

export interface ForwardingPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly logTimeMs: () => number;
  readonly pauses: PauseWatch;
  /** The cluster ID with its recovery epoch; see `qualifiedClusterId`. */
  readonly clusterId: string;
  readonly directory: MemberDirectory;
  readonly connectedPeers: () => readonly NodeId[];
  /** Serves the requests of peers, which are never forwarded again. */
  readonly local: RequestSink;
  /** A factor of at most 1 that lowers the queue limit on a node with little memory. */
  readonly queueScale?: number | undefined;
}

/**
 * Keeps a connection to one peer, for forwarding client requests while the local replica is unavailable, and serves the
 * requests that other members forward. This is separate from Raft's own forwarding of proposals and ReadIndex requests
 * to the leader.
 */
export class Forwarding {
  readonly #ports: ForwardingPorts;
  readonly #channels = new Set<Channel>();
  readonly #queuedBytesMax: number;
  #connection: ForwardingConnection | undefined;
  #connecting: Promise<void> | undefined;
  #dials = 0;
  #isClosed = false;

  constructor(ports: ForwardingPorts) {
    this.#ports = ports;
    this.#queuedBytesMax = (ports.queueScale ?? 1) * FORWARDED_BYTES_MAX;
  }

  get sink(): RequestSink | undefined {
    return this.#connection?.isUsable === true ? this.#connection : undefined;
  }

  start(): void {
    this.#ports.host.handle(forwardingProtocol.id, (channel) => this.#serve(channel));
  }

  /** Dials the next peer in rotation, unless there is a usable connection. Never rejects. */
  async connect(): Promise<void> {
    if (this.sink !== undefined) return;
    this.#connecting ??= this.#dial().finally(() => {
      this.#connecting = undefined;
    });
    await this.#connecting;
  }

  close(): void {
    this.#isClosed = true;
    for (const channel of this.#channels) void channel.close();
  }

  async #dial(): Promise<void> {
    const { host, clock, directory, connectedPeers } = this.#ports;
    const peers = connectedPeers().flatMap((nodeId) => directory.get(nodeId) ?? []);
    const peer = peers[this.#dials++ % peers.length];
    if (peer === undefined) return;
    const channel = await dial({ host, clock }, forwardingProtocol, peer).catch(() => undefined);
    if (channel === undefined) return;
    this.#channels.add(channel);
    const onClose = (): void => void this.#channels.delete(channel);
    this.#connection = new ForwardingConnection(channel, this.#ports, onClose, this.#queuedBytesMax);
    if (this.#isClosed) this.close();
  }

  #serve(channel: Channel): void {
    const { clusterId, local } = this.#ports;
    if (!this.#admit(channel)) return;
    const queuedBytesMax = this.#queuedBytesMax;
    const target: ReplyTarget = {
      reply: (number, operation, response) => {
        try {
          // Dropping a write's reply is safe: the sender treats OVERLOADED as an unknown outcome, and retries.
          const isRead = operation === 'get' || operation === 'redis-get';
          const share = isRead && dataBytes(operation, response) >= LARGE_BYTES ? LARGE_SHARE : 1;
          if (channel.queuedBytes > share * queuedBytesMax) channel.send(encodeRefusal(number, congested));
          else channel.send(encodeReply(number, operation, response));
        } catch (error) {
          channel.send(encodeRefusal(number, { code: 'INTERNAL', problem: problemOf(error) }));
        }
      },
      fail: (number, failure) => channel.send(encodeRefusal(number, failure)),
    };
    this.#channels.add(channel);
    channel.frameBytesMax = limits.frameBytesMax;
    channel.onClose = () => this.#channels.delete(channel);
    const isOpen = (): boolean => this.#channels.has(channel);
    channel.onFrame = (frame) => {
      try {
        if (this.#admit(channel)) submitRequest(frame, clusterId, local, target, this.#sinceMsOf, isOpen);
      } catch (error) {
        channel.abort(new Error(problemOf(error)));
      }
    };
  }

  readonly #sinceMsOf = (sinceLogTimeMs: number): number | undefined => {
    const { clock, logTimeMs, pauses } = this.#ports;
    const nowMs = clock.monotonicMs();
    if (pauses.delayMs(nowMs) > 0) return undefined;
    return nowMs - Math.max(0, logTimeMs() - sinceLogTimeMs);
  };

  /** Checked for every request, since a member can be removed while it is connected. */
  #admit(channel: Channel): boolean {
    if (!this.#isClosed && memberOf(this.#ports.directory, channel.remote.peerId) !== undefined) return true;
    channel.abort(new Error('only members can forward requests'));
    return false;
  }
}
