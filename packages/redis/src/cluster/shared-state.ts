import type { Clock, Timer } from '@holdfast/base';
import { encodeArray, type Fields, type Packed } from '@holdfast/protocol';
import { Channels, type SubscriptionKind } from '../messages/channels.ts';
import { MessageBacklog } from '../messages/message-backlog.ts';
import { fieldsOf, Peers, type PeerTransport, type RequestKind, requestKinds } from './peers.ts';
import { ScanCursors } from './scan-cursors.ts';
import { ScriptCache } from './script-cache.ts';
import { SubscriberCounts } from './subscriber-counts.ts';
import { SubscriptionFeed } from './subscription-feed.ts';

const REPAIR_INTERVAL_MS = 1_000;

/**
 * The state besides keys that makes the nodes act as one Redis server: scripts, SCAN cursors, messages and subscriber
 * counts. It is volatile, as in Redis, and bypasses the log. A node without a Redis listener keeps it too, because that
 * node executes commands while it is the leader.
 */
export class SharedState {
  readonly channels: Channels;
  readonly backlog: MessageBacklog;
  readonly counts: SubscriberCounts;
  readonly scripts: ScriptCache;
  readonly cursors: ScanCursors;
  readonly #peers: Peers;
  readonly #random: () => number;
  readonly #feeds = new Map<number, SubscriptionFeed>();
  #hadSubscribers = false;
  #announcement: Promise<unknown> | undefined;
  #timer: Timer | undefined;

  /** @param onSubscription called when the subscribers of a channel or pattern change */
  constructor(
    transport: PeerTransport,
    random: () => number,
    onSubscription?: (kind: SubscriptionKind, name: string) => void,
  ) {
    this.#peers = new Peers(transport);
    this.#random = random;
    this.channels = new Channels((kind, name) => {
      this.#hadSubscribers = true;
      onSubscription?.(kind, name);
      for (const feed of this.#feeds.values()) feed.note(kind, name);
      void this.announceSubscriptions();
    });
    this.backlog = new MessageBacklog(this.channels, transport.clock);
    this.counts = new SubscriberCounts(this.channels, this.#peers);
    this.scripts = new ScriptCache(this.#peers);
    this.cursors = new ScanCursors(this.#peers, random());
  }

  /**
   * Sends subscriber counts periodically. This updates new or restarted peers, retries failed updates, and detects a
   * peer's recovery.
   */
  start(clock: Clock): void {
    this.#timer = clock.after(REPAIR_INTERVAL_MS, () => this.start(clock));
    this.backlog.trim(clock.monotonicMs());
    this.counts.forgetUnreachable();
    for (const [nodeId, feed] of this.#currentFeeds())
      if (this.#hadSubscribers || !feed.hasStarted || this.#peers.of(nodeId).isSilent) void feed.send();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /**
   * Resolves when all peers, except unresponsive or failing ones, have this node's current subscriber counts. It never
   * rejects.
   */
  announceSubscriptions(): Promise<unknown> {
    this.#announcement ??= Promise.resolve().then(() => {
      this.#announcement = undefined;
      return Promise.all(
        this.#currentFeeds().map(
          ([nodeId, feed]) => feed.isFailing || this.#peers.of(nodeId).unlessSilent(feed.send()),
        ),
      );
    });
    return this.#announcement;
  }

  /** Probes each peer with an empty request. */
  async hasSilentPeer(): Promise<boolean> {
    await this.#peers.broadcast(['has-scripts', []]);
    return this.#peers.reachable.some((nodeId) => this.#peers.of(nodeId).isSilent);
  }

  respond(from: number, body: Uint8Array): Uint8Array {
    const fields = fieldsOf(body);
    return encodeArray(this.#respond(from, fields.choice('kind', requestKinds), fields));
  }

  #respond(from: number, kind: RequestKind, fields: Fields): readonly Packed[] {
    switch (kind) {
      case 'get-script': {
        const source = this.scripts.get(fields.text('sha'));
        return source === undefined ? [] : [source];
      }
      case 'has-scripts':
        return [fields.texts('shas').filter((sha) => this.scripts.get(sha))];
      case 'load-script':
        this.scripts.add(fields.bytes('script'), true);
        return [];
      case 'flush-scripts':
        this.scripts.clear();
        return [];
      case 'cursor': {
        const position = this.cursors.cache.get(fields.integer('cursor'));
        return position === undefined ? [] : [position.prefix, position.cursor];
      }
      case 'subscriptions':
        return this.counts.update(from, fields) ? [true] : [];
    }
  }

  #currentFeeds(): [nodeId: number, feed: SubscriptionFeed][] {
    const { reachable } = this.#peers;
    for (const nodeId of this.#feeds.keys()) {
      if (reachable.includes(nodeId)) continue;
      this.#feeds.delete(nodeId);
      this.#peers.forget(nodeId);
    }
    for (const nodeId of reachable) {
      if (this.#feeds.has(nodeId)) continue;
      this.#feeds.set(
        nodeId,
        new SubscriptionFeed(this.channels, (request) => this.#peers.request(nodeId, request), this.#random),
      );
    }
    return [...this.#feeds];
  }
}
