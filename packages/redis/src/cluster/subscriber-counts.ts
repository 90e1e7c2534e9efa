import type { Principal } from '@holdfast/frontend';
import type { Fields } from '@holdfast/protocol';
import { MatchBudget, matches } from '../commands/glob.ts';
import { maySeeClient } from '../commands/permissions.ts';
import { Abort } from '../execution/interruptions.ts';
import {
  type Channels,
  type Publication,
  receives,
  type SubscriberGroup,
  type SubscriptionKind,
  subscriptionKinds,
} from '../messages/channels.ts';
import type { Peers } from './peers.ts';

interface CountedAudience {
  readonly bytes: Buffer;
  readonly groups: readonly SubscriberGroup[];
}

interface PeerCounts extends Record<SubscriptionKind, Map<string, CountedAudience>> {
  readonly stream: number;
  sequence: number;
}

/** The subscribers of all reachable nodes. Peers send theirs as they change, so counting never waits. */
export class SubscriberCounts {
  readonly #channels: Channels;
  readonly #peers: Peers;
  readonly #ofPeers = new Map<number, PeerCounts>();

  constructor(channels: Channels, peers: Peers) {
    this.#channels = channels;
    this.#peers = peers;
  }

  /** Applies a peer's `SubscriptionFeed` update. Returns false if one was missed, so that the peer resends all counts. */
  update(from: number, fields: Fields): boolean {
    const [stream, sequence] = [fields.integer('stream'), fields.integer('sequence')];
    if (sequence === 0)
      this.#ofPeers.set(from, { stream, sequence, shard: new Map(), named: new Map(), patterns: new Map() });
    const counts = this.#ofPeers.get(from);
    if (counts?.stream !== stream || counts.sequence !== sequence) return false;
    counts.sequence += 1;
    while (fields.left > 0) {
      const audiences = counts[fields.choice('kind', subscriptionKinds)];
      const bytes = Buffer.from(fields.bytes('name'));
      const groups = readGroups(fields.list('groups'));
      if (groups.length === 0) audiences.delete(bytes.toString('latin1'));
      else audiences.set(bytes.toString('latin1'), { bytes, groups });
    }
    return true;
  }

  /**
   * Counts receivers for PUBLISH. Once `MatchBudget` is spent, the remaining patterns are skipped, so the count may be
   * too low.
   */
  receivers({ channel, database, isSharded }: Publication): number {
    const matching: CountedAudience[] = [];
    const { spend } = new MatchBudget();
    try {
      for (const audience of isSharded ? [] : this.#all('patterns'))
        if (matches(audience.bytes, channel, spend)) matching.push(audience);
    } catch (error) {
      if (!(error instanceof Abort)) throw error;
    }
    matching.push(...this.#named(isSharded ? 'shard' : 'named', channel));
    return total(matching, (group) => receives(group, channel, database));
  }

  subscribers(kind: SubscriptionKind, channel: Buffer, caller: Principal): number {
    return total(this.#named(kind, channel), (group) => maySeeClient(caller, group));
  }

  names(kind: SubscriptionKind, caller: Principal): Buffer[] {
    const visible = this.#all(kind).filter(({ groups }) => groups.some((group) => maySeeClient(caller, group)));
    return [...new Map(visible.map(({ bytes }) => [bytes.toString('latin1'), bytes])).values()];
  }

  #named(kind: SubscriptionKind, channel: Buffer): CountedAudience[] {
    return this.#tables(kind).flatMap((table) => table.get(channel.toString('latin1')) ?? []);
  }

  #all(kind: SubscriptionKind): CountedAudience[] {
    return this.#tables(kind).flatMap((table) => [...table.values()]);
  }

  #tables(kind: SubscriptionKind): ReadonlyMap<string, CountedAudience>[] {
    const remote = this.#peers.reachable.flatMap((nodeId) => this.#ofPeers.get(nodeId)?.[kind] ?? []);
    return [this.#channels[kind].audiences, ...remote];
  }

  forgetUnreachable(): void {
    for (const nodeId of this.#ofPeers.keys())
      if (!this.#peers.reachable.includes(nodeId)) this.#ofPeers.delete(nodeId);
  }
}

function total(audiences: readonly CountedAudience[], isCounted: (group: SubscriberGroup) => boolean): number {
  return audiences.flatMap(({ groups }) => groups.filter(isCounted)).reduce((sum, { count }) => sum + count, 0);
}

function readGroups(fields: Fields): SubscriberGroup[] {
  const groups: SubscriberGroup[] = [];
  while (fields.left > 0) {
    const [count, db, prefix] = [fields.integer('count'), fields.integerOrNull('db'), fields.text('prefix')];
    groups.push({ count, scope: db === null ? undefined : { db, prefix } });
  }
  return groups;
}
