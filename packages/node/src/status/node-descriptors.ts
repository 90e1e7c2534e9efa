/** Nodes gossip their status, so that any node can report on the whole cluster. */

import { type BackupStatus, backupStatus, type DiskState, parts } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '@holdfast/replica';
import type { Gossip } from '@holdfast/transport';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';
import { choice, integer, members, message, nested, orNull, shortText, versioned } from '../rpc/schema.ts';

/** The length to which a backup's `problem` and `warning` texts are truncated. */
const PROBLEM_LENGTH_MAX = 500;
const PUBLISH_EVERY_MS = 1_000;
/** A change triggers a publication no sooner than this long after the previous publication. */
const PUBLISH_PAUSE_MS = 250;
/** A node whose gossip is this recent counts as up, even without a Raft connection. */
const HEARD_MS = 3_000;
const roles = ['leader', 'follower', 'learner'] as const;

/** A node's self-reported soft state. Never used for correctness. */
export interface NodeDescriptor {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly address: string;
  readonly peerId: string;
  /** Null until the node appears in its own Raft configuration. Leader and follower are voters. */
  readonly role: (typeof roles)[number] | null;
  /** The software version. */
  readonly version: string;
  readonly appliedIndex: number;
  readonly term: number;
  readonly sessions: number;
  readonly disk: DiskState;
  /** Null if the node takes no scheduled backups. */
  readonly backup: BackupStatus | null;
  readonly wallMs: number;
  readonly bootCounter: number;
}

export interface NodeView {
  readonly member: Member;
  /** The member's newest descriptor; undefined until one arrives. */
  readonly descriptor: NodeDescriptor | undefined;
  /** The descriptor is recent. A node can be up, by its Raft connection, while its gossip does not arrive. */
  readonly isFresh: boolean;
  readonly isUp: boolean;
}

export interface NodeDescriptorsOptions {
  /** Undefined on a host without gossip. Only Raft connections then show which nodes are up. */
  readonly gossip: Gossip | undefined;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly directory: MemberDirectory;
  readonly own: () => NodeDescriptor;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  /**
   * Whether the member's Raft connection belongs to a process whose boot counter differs from the gossiped
   * `bootCounter`. The gossip then comes from a second process with the member's private key, and is ignored so that it
   * cannot change the member's address.
   */
  readonly isOtherProcess: (nodeId: NodeId, bootCounter: number) => boolean;
}

interface ReceivedDescriptor {
  readonly descriptor: NodeDescriptor;
  readonly sequence: number;
  atMs: number;
}

/**
 * Publishes this node's descriptor once a second and soon after `changed()`, and keeps the newest of every other
 * member. A descriptor is accepted only if the member that it describes has signed it.
 */
export class NodeDescriptors {
  readonly #options: NodeDescriptorsOptions;
  readonly #topic: string;
  readonly #reports = new Map<NodeId, ReceivedDescriptor>();
  #sequence = 0;
  #isClosed = false;
  #publishedAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(options: NodeDescriptorsOptions) {
    this.#options = options;
    this.#topic = `/holdfast/${options.clusterId}/nodes`;
  }

  start(): void {
    const { gossip, directory } = this.#options;
    gossip?.subscribe(this.#topic, (message, from) => this.#receive(message, from));
    this.#unsubscribe = directory.subscribe(() => {
      for (const nodeId of this.#reports.keys()) if (directory.get(nodeId) === undefined) this.#reports.delete(nodeId);
    });
    this.#publish();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#unsubscribe?.();
  }

  /** Publishes early, after a change that peers should see soon, such as a new leader. */
  changed(): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    const waitMs = this.#publishedAtMs + PUBLISH_PAUSE_MS - clock.monotonicMs();
    this.#timer?.cancel();
    if (waitMs <= 0) this.#publish();
    else this.#timer = clock.after(waitMs, () => this.#publish());
  }

  /** After a lost connection, the node's earlier gossip no longer shows that it is up. */
  peerDown(nodeId: NodeId): void {
    const report = this.#reports.get(nodeId);
    if (report !== undefined) report.atMs = Number.NEGATIVE_INFINITY;
  }

  /** All members in ascending id, this node among them. */
  list(): NodeView[] {
    const { clock, directory, isPeerConnected, own } = this.#options;
    const nowMs = clock.monotonicMs();
    const self = own();
    return directory.members().map((member) => {
      if (member.nodeId === self.nodeId) return { member, descriptor: self, isFresh: true, isUp: true };
      const report = this.#reports.get(member.nodeId);
      const isHeard = report !== undefined && nowMs - report.atMs <= HEARD_MS;
      return {
        member,
        descriptor: report?.descriptor,
        isFresh: isHeard,
        isUp: isHeard || isPeerConnected(member.nodeId),
      };
    });
  }

  #publish(): void {
    const { gossip, clock, own } = this.#options;
    this.#timer?.cancel();
    this.#sequence += 1;
    this.#publishedAtMs = clock.monotonicMs();
    gossip?.publish(this.#topic, encodeDescriptor(own(), this.#sequence));
    this.#timer = clock.after(PUBLISH_EVERY_MS, () => this.#publish());
  }

  #receive(message: Uint8Array, from: string): void {
    const { clock, directory } = this.#options;
    const member = directory.byPeerId(from);
    if (member === undefined) return;
    let decoded: { descriptor: NodeDescriptor; sequence: number };
    try {
      decoded = decodeDescriptor(message);
    } catch {
      return; // The message is malformed or has another format. Soft state is safe to drop.
    }
    const { descriptor, sequence } = decoded;
    if (descriptor.peerId !== from || descriptor.nodeId !== member.nodeId) return;
    if (this.#options.isOtherProcess(member.nodeId, descriptor.bootCounter)) return;
    const last = this.#reports.get(member.nodeId);
    if (last !== undefined && !isNewer(descriptor, sequence, last)) return;
    this.#reports.set(member.nodeId, { descriptor, sequence, atMs: clock.monotonicMs() });
    // Gossip reveals the new address of a node that has moved.
    directory.observeAddress(member.nodeId, descriptor.address);
  }
}

function isNewer(descriptor: NodeDescriptor, sequence: number, last: ReceivedDescriptor): boolean {
  const boots = descriptor.bootCounter - last.descriptor.bootCounter;
  return boots > 0 || (boots === 0 && sequence > last.sequence);
}

const descriptorMessage = message(
  'the node descriptor',
  4_096,
  versioned(
    null,
    1,
    members({
      sequence: integer,
      descriptor: members<NodeDescriptor>({
        nodeId: integer,
        name: shortText,
        address: shortText,
        peerId: shortText,
        role: parts.choiceOrNull(...roles),
        version: shortText,
        appliedIndex: integer,
        term: integer,
        sessions: integer,
        wallMs: integer,
        bootCounter: integer,
        disk: choice('ok', 'low', 'full'),
        backup: orNull(nested(backupStatus)),
      }),
    }),
  ),
);

export function encodeDescriptor(own: NodeDescriptor, sequence: number): Uint8Array {
  const descriptor = { ...own, wallMs: Math.round(own.wallMs), backup: shortened(own.backup) };
  return descriptorMessage.encode({ sequence, descriptor });
}

/** @throws {RequestError} for anything but a descriptor of this version */
export function decodeDescriptor(bytes: Uint8Array): { descriptor: NodeDescriptor; sequence: number } {
  return descriptorMessage.decode(bytes);
}

function shortened(backup: BackupStatus | null): BackupStatus | null {
  if (backup === null) return null;
  const cut = (text: string | null) => text?.slice(0, PROBLEM_LENGTH_MAX) ?? null;
  return { ...backup, problem: cut(backup.problem), warning: cut(backup.warning) };
}
