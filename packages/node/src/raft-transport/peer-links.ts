/** The node's channels to all other members: who is dialled, who is let in, and which message takes which lane. */

import type { Logger } from '@holdfast/base';
import { legacyLimits, limits } from '@holdfast/protocol';
import type { Message, NodeId } from '@holdfast/raft';
import {
  type Clock,
  encodedMessageBytes,
  encodeMessages,
  type FrameFacts,
  frameHeaderBytes,
  messagesPerFrameMax,
  type PeerClaim,
  PeerError,
  type Timer,
} from '@holdfast/replica';
import type { Host, Remote } from '@holdfast/transport';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import { RpcServer } from '../rpc/server.ts';
import type { RpcStream } from '../rpc/stream.ts';
import {
  type LaneName,
  laneNames,
  laneProtocol,
  type PeerHello,
  type PeerRefusal,
  peerHandshake,
} from './peer-handshake.ts';
import { PeerLink, type PeerLinkPorts } from './peer-link.ts';

/** A lane on which nothing was sent for so long carries an empty frame: clocks, and proof of life. */
const keepAliveMs = 1_000;
/** Peers whose refusal is remembered. */
const refusedMax = 256;

interface PeerIdentity extends PeerClaim {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** Recovery epoch. */
  readonly epoch: number;
  /** Where this node wants to be dialled; peers that know another address take this one. */
  readonly address?: string;
}

/** Lets a simulation observe Raft messages, and inject the faults that an ordered stream never has. */
export interface RaftTap {
  /** Everything that Raft sends, including what is then dropped for lack of a connection. */
  sent(messages: readonly Message[]): void;
  /** The messages of one frame. `deliver` may be called never, later or repeatedly; it keeps the frame's header. */
  received(from: NodeId, messages: readonly Message[], deliver: (messages: readonly Message[]) => void): void;
}

export interface PeerLinksOptions extends Pick<PeerLinkPorts, 'isOld'> {
  readonly tap?: RaftTap | undefined;
  readonly host: Host;
  readonly clock: Clock;
  /** 0 <= x < 1. */
  readonly random: () => number;
  readonly self: PeerIdentity;
  readonly directory: MemberDirectory;
  /** Written into every frame: what this node's clocks show, and what it has promised. */
  readonly facts: () => FrameFacts;
  /** Whether that node has announced a stall, which a long election timeout lets outlast the limit on silence. */
  readonly isStalled?: (nodeId: NodeId) => boolean;
  readonly log: Logger;
  /**
   * Asks the known members whether a stranger of our cluster joined after our log ends; resolves once the directory
   * knows the answer. See `confirmByMembers`.
   */
  readonly confirm?: (nodeId: NodeId, peerId: string) => Promise<boolean>;
  /** The last word on a peer that is otherwise let in, both ways: for what the node durably remembers of it. */
  readonly admit?: (nodeId: NodeId, peer: PeerClaim, isConnectedElsewhere?: boolean) => PeerRefusal | undefined;
}

/**
 * Sends Raft messages to members and receives theirs. Each node sends on the channels it opened and receives on those
 * the others opened, on two lanes each, so that bulk never delays a heartbeat.
 *
 * Guarantees: `onMessages` gets only what a current member, proved by its connection, says in its own name to this
 * node. Queues are bounded; messages may be lost, never altered; per lane and life of a channel they keep their order.
 * All callbacks but those of `send` come from the network's own events.
 */
export class PeerLinks {
  readonly #options: PeerLinksOptions;
  readonly #links = new Map<NodeId, PeerLink>();
  readonly #sentAtMs = new Map<NodeId, number>();
  readonly #servers: readonly RpcServer<PeerHello>[];
  /** Why each was refused last, by peer id: it comes again every second, and is told once. */
  readonly #refusals = new Map<string, PeerRefusal>();
  #timer: Timer | undefined;
  #unsubscribe: (() => void) | undefined;
  #aliveAtMs = 0;
  #closed = false;

  /** Messages of one frame; empty for a proof of life. */
  onMessages: (from: NodeId, messages: readonly Message[], facts: FrameFacts) => void = () => {};
  /** Both lanes to that peer are open. */
  onLinkUp: (nodeId: NodeId) => void = () => {};
  /** A channel from or to that peer closed: reported once until one opens or delivers a frame. Milliseconds after its process died. */
  onLinkDown: (nodeId: NodeId) => void = () => {};
  /** Messages to that peer were dropped. Called from within `send`. */
  onUnreachable: (nodeId: NodeId) => void = () => {};
  /** That member does not let us in; `REMOVED` means that the cluster goes on without us. */
  onRefused: (nodeId: NodeId, refusal: PeerRefusal) => void = () => {};

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    this.#servers = laneNames.map(
      (lane) =>
        new RpcServer(laneProtocol(lane), {
          ...options,
          handle: (hello, stream) => this.#welcome(lane, hello, stream),
        }),
    );
  }

  /** Accepts channels and dials every member. Takes over `host.onPeerDisconnect`. Set the callbacks before. */
  start(): void {
    const { host, directory } = this.#options;
    for (const server of this.#servers) server.start();
    host.onPeerDisconnect = (peerId) => this.#disconnected(peerId);
    this.#unsubscribe = directory.subscribe(() => this.#follow());
    this.#follow();
    this.#keepAlive();
  }

  /** Messages can be sent to that node now. */
  isUp(nodeId: NodeId): boolean {
    return this.#links.get(nodeId)?.isUp === true;
  }

  /** Whether that node is connected under another boot counter. */
  isOtherProcess(nodeId: NodeId, bootCounter: number): boolean {
    const link = this.#links.get(nodeId);
    return link?.isHeard === true && link.bootCounter !== bootCounter;
  }

  /**
   * Sends the messages of one turn: one frame per peer and lane, more only above the frame limit. What cannot be
   * queued is dropped and told by `onUnreachable`.
   *
   * @throws {RangeError} for a message that cannot travel: to a storage thread, or larger than a frame.
   */
  send(messages: readonly Message[]): void {
    this.#options.tap?.sent(messages);
    const unreachable = new Set<NodeId>();
    for (const [to, lanes] of groupByPeer(messages)) {
      const link = this.#links.get(to);
      for (const lane of laneNames) {
        if (lanes[lane].length > 0 && !this.#sendLane(link, lane, lanes[lane])) unreachable.add(to);
      }
      if (lanes.control.length > 0) this.#sentAtMs.set(to, this.#options.clock.monotonicMs());
    }
    for (const nodeId of unreachable) this.onUnreachable(nodeId);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#unsubscribe?.();
    for (const server of this.#servers) server.close();
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }

  #sendLane(link: PeerLink | undefined, lane: LaneName, messages: readonly Message[]): boolean {
    let sent = true;
    let batch: Message[] = [];
    let size = frameHeaderBytes;
    for (const message of messages) {
      // A peer resets the lane on a relayed request. Its origin sends it to the new leader anyway.
      const isRequest = message.type === 'MsgProp' || message.type === 'MsgReadIndex';
      if (isRequest && message.from !== this.#options.self.nodeId) continue;
      const messageSize = encodedMessageBytes(message);
      if (frameHeaderBytes + messageSize > limits.frameBytesMax) {
        throw new RangeError(`${message.type} of ${messageSize} bytes does not fit a frame`);
      }
      // Only a single large entry makes a frame that earlier releases refuse.
      if (
        batch.length > 0 &&
        (size + messageSize > legacyLimits.frameBytesMax || batch.length === messagesPerFrameMax)
      ) {
        sent = this.#sendFrame(link, lane, batch, size) && sent;
        batch = [];
        size = frameHeaderBytes;
      }
      batch.push(message);
      size += messageSize;
    }
    return this.#sendFrame(link, lane, batch, size) && sent;
  }

  #sendFrame(link: PeerLink | undefined, lane: LaneName, messages: readonly Message[], sizeBytes: number): boolean {
    if (link === undefined) return false;
    const header = { epoch: this.#options.self.epoch, ...this.#options.facts() };
    return link.send(lane, encodeMessages(header, messages), sizeBytes);
  }

  #follow(): void {
    const { directory, self } = this.#options;
    for (const [nodeId, link] of this.#links) {
      if (directory.get(nodeId) !== undefined) continue;
      this.#links.delete(nodeId);
      this.#sentAtMs.delete(nodeId);
      link.close();
      this.onLinkDown(nodeId);
    }
    for (const member of directory.members()) {
      if (member.nodeId === self.nodeId) continue;
      const link = this.#links.get(member.nodeId) ?? this.#addLink(member);
      link.moveTo(member);
    }
  }

  #addLink(member: Member): PeerLink {
    const { self } = this.#options;
    const link = new PeerLink(member, {
      ...this.#options,
      selfNodeId: self.nodeId,
      epoch: self.epoch,
      hello: (to) => this.#hello(to),
      onMessages: (from, messages, header) => this.#received(from, messages, header),
      onUp: (id) => this.onLinkUp(id),
      onDown: (id) => this.onLinkDown(id),
      onRefused: (id, refusal) => this.onRefused(id, refusal),
    });
    this.#links.set(member.nodeId, link);
    link.connect();
    return link;
  }

  #received(from: NodeId, messages: readonly Message[], facts: FrameFacts): void {
    const { tap } = this.#options;
    if (tap === undefined) this.onMessages(from, messages, facts);
    else tap.received(from, messages, (delivered) => this.#closed || this.onMessages(from, delivered, facts));
  }

  #hello(to: NodeId): PeerHello {
    const { self, directory } = this.#options;
    return {
      ...self,
      from: self.nodeId,
      to,
      configurationIndex: directory.configurationIndex,
      address: self.address ?? null,
    };
  }

  /** A channel came in. Nothing of it counts before its opener has proved to be a member. */
  async #welcome(lane: LaneName, hello: PeerHello, stream: RpcStream): Promise<void> {
    const { self, directory } = this.#options;
    const { remote } = stream.channel;
    const refusal = await this.#judge(hello, remote.peerId);
    const link = this.#links.get(hello.from);
    if (this.#closed) return;
    if (refusal !== undefined || link === undefined) {
      this.#noteRefusal(lane, remote, refusal ?? 'NOT_A_MEMBER');
      stream.send(peerHandshake.response, refusal ?? 'NOT_A_MEMBER');
      return;
    }
    this.#refusals.delete(remote.peerId);
    stream.send(peerHandshake.response, { ...self, configurationIndex: directory.configurationIndex });
    link.accept(lane, stream.detach(), hello.bootCounter);
    if (hello.address !== null) directory.observeAddress(hello.from, hello.address);
  }

  async #judge(hello: PeerHello, peerId: string): Promise<PeerRefusal | undefined> {
    const { self, directory, confirm, admit } = this.#options;
    if (hello.clusterId !== self.clusterId) return 'WRONG_CLUSTER';
    if (hello.epoch !== self.epoch) return 'WRONG_EPOCH';
    // Whoever was removed may know this node by an earlier id only; nobody else will tell it.
    if (directory.isRemoved(hello.from)) return admit?.(hello.from, hello) ?? 'REMOVED';
    if (hello.to !== self.nodeId) return 'WRONG_NODE';
    if (directory.get(hello.from) === undefined) await confirm?.(hello.from, peerId);
    const member = directory.get(hello.from);
    if (member === undefined || member.peerId !== peerId || hello.from === self.nodeId) return 'NOT_A_MEMBER';
    const link = this.#links.get(hello.from);
    // An upgraded peer may have a new address, at which the next dial must check it.
    if (link?.isOld === true && hello.address !== null) directory.observeAddress(hello.from, hello.address);
    if (link?.isOld === true) return 'UPGRADE_REQUIRED';
    // A restart at the same address does not wait for the old connection to time out.
    const refusal = admit?.(hello.from, hello, link?.isHeard === true && hello.address !== member.address);
    return refusal ?? (hello.bootCounter < (link?.bootCounter ?? 0) ? 'STALE_BOOT' : undefined);
  }

  #noteRefusal(lane: LaneName, { peerId, address }: Remote, refusal: PeerRefusal): void {
    if (this.#refusals.get(peerId) === refusal) return;
    if (this.#refusals.size >= refusedMax) this.#refusals.clear();
    this.#refusals.set(peerId, refusal);
    this.#options.log('warn', 'refused a peer', { peerId, address, lane, refusal });
  }

  #disconnected(peerId: string): void {
    const member = this.#options.directory.byPeerId(peerId);
    if (member === undefined) return;
    this.#links.get(member.nodeId)?.dropAll(new PeerError('CLOSED', 'the connection was lost'));
  }

  #keepAlive(): void {
    const nowMs = this.#options.clock.monotonicMs();
    // A process that stood still itself has not read what the others sent meanwhile: it may not call them silent.
    const stoodStill = nowMs - this.#aliveAtMs > 2 * keepAliveMs;
    this.#aliveAtMs = nowMs;
    for (const [nodeId, link] of this.#links) {
      if (!stoodStill && this.#options.isStalled?.(nodeId) !== true) link.checkSilence(nowMs);
      if (nowMs - (this.#sentAtMs.get(nodeId) ?? Number.NEGATIVE_INFINITY) < keepAliveMs) continue;
      if (this.#sendFrame(link, 'control', [], frameHeaderBytes)) this.#sentAtMs.set(nodeId, nowMs);
    }
    this.#timer = this.#options.clock.after(keepAliveMs, () => this.#keepAlive());
  }
}

/** Which lane each message takes; both keep the order of `messages`. */
function groupByPeer(messages: readonly Message[]): Map<NodeId, Record<LaneName, Message[]>> {
  const peers = new Map<NodeId, Record<LaneName, Message[]>>();
  for (const message of messages) {
    let lanes = peers.get(message.to);
    if (lanes === undefined) {
      lanes = { control: [], append: [] };
      peers.set(message.to, lanes);
    }
    lanes[message.type === 'MsgApp' || message.type === 'MsgProp' ? 'append' : 'control'].push(message);
  }
  return peers;
}
