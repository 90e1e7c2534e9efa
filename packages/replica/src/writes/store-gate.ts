import { type DiskRoom, type Failure, needsRoom, sinceVersion } from '@holdfast/protocol';
import { type ConfState, NONE, type NodeId, type RaftStatus } from '@holdfast/raft';
import { bestHeir } from '../members/heirs.ts';
import type { Clock } from '../time/clock.ts';

/** A leader that is low on disk space accepts data for this long while it tries to transfer leadership. */
const HAND_OVER_MS = 2_000;

/** The state of a node's disk space and memory, which it reports in every frame. */
export interface ToldRoom {
  readonly disk: DiskRoom;
  /** The sender is the leader, and refuses writes that add data. */
  readonly refusesStores: boolean;
  /** The sender's memory is exhausted or, if it is the leader, that of any reachable member. */
  readonly lacksMemory?: true;
}

export interface StoreGatePorts {
  readonly clock: Clock;
  readonly raft: { readonly id: NodeId; readonly lead: NodeId; readonly isLeader: boolean; status(): RaftStatus };
  readonly conf: () => ConfState;
  readonly ownRoom: () => DiskRoom;
  readonly lacksMemory: () => boolean;
  readonly version: () => number;
  readonly isReachable: (nodeId: NodeId) => boolean;
  readonly transferLeader: (to: NodeId) => void;
}

/**
 * Decides whether writes may add data. They may while a majority of the voters has disk space, including the leader; a
 * leader without space transfers leadership. The leader reports its decision in every frame, so that each node refuses
 * writes before proposing them. Writes in flight still complete, using the disk reserve.
 *
 * Memory is stricter: one reachable member without it stops all growth. A follower with a full disk only falls behind,
 * but one without memory would go on applying entries until it is killed.
 */
export class StoreGate {
  readonly #ports: StoreGatePorts;
  readonly #heard = new Map<NodeId, ToldRoom>();
  readonly #withoutMemory = new Set<NodeId>();
  #refuses = false;
  #handsOverSinceMs: number | undefined;

  constructor(ports: StoreGatePorts) {
    this.#ports = ports;
  }

  get told(): ToldRoom {
    const { ownRoom, version, raft } = this.#ports;
    const disk = ownRoom();
    if (!this.#lacksMemory()) return { disk, refusesStores: this.#refuses };
    if (version() >= sinceVersion.lacksMemory) return { disk, refusesStores: this.#refuses, lacksMemory: true };
    return { disk: disk === 'ok' ? 'low' : disk, refusesStores: raft.isLeader };
  }

  heard(from: NodeId, told: ToldRoom): void {
    const before = this.#heard.get(from);
    this.#heard.set(from, told);
    if (told.lacksMemory === true) this.#withoutMemory.add(from);
    else if (before?.lacksMemory === true) this.#withoutMemory.delete(from);
    if (before?.disk !== told.disk) this.look();
  }

  forget(nodeId: NodeId): void {
    this.#withoutMemory.delete(nodeId);
    if (this.#heard.delete(nodeId)) this.look();
  }

  /** Why this operation is refused now; undefined if it is allowed. */
  refusal(operationCode: number): Failure | undefined {
    const { raft } = this.#ports;
    if (this.#lacksMemory() || this.#withoutMemory.has(raft.lead))
      return needsRoom(operationCode) ? noMemory : undefined;
    const refuses = raft.isLeader ? this.#refuses : this.#heard.get(raft.lead)?.refusesStores === true;
    return refuses && needsRoom(operationCode) ? noSpace : undefined;
  }

  /** Call periodically, and whenever the local disk state or the leader may have changed. */
  look(): void {
    const { raft, conf, clock, ownRoom, isReachable } = this.#ports;
    const { voters } = conf();
    const lacksRoom = (id: NodeId) => (id === raft.id ? ownRoom() : (this.#heard.get(id)?.disk ?? 'ok')) !== 'ok';
    if (!raft.isLeader || !voters.some(lacksRoom)) {
      this.#refuses = false;
      this.#handsOverSinceMs = undefined;
      return;
    }
    const isUp = (id: NodeId) => id === raft.id || isReachable(id);
    const withRoom = voters.filter((id) => isUp(id) && !lacksRoom(id));
    const hasMajority = withRoom.length > voters.length / 2;
    if (!hasMajority || !lacksRoom(raft.id)) {
      this.#refuses = !hasMajority;
      this.#handsOverSinceMs = undefined;
      return;
    }
    const nowMs = clock.monotonicMs();
    this.#handsOverSinceMs ??= nowMs;
    this.#refuses = nowMs - this.#handsOverSinceMs >= HAND_OVER_MS;
    this.#handOver((id) => withRoom.includes(id));
  }

  #lacksMemory(): boolean {
    const { lacksMemory, raft, isReachable } = this.#ports;
    return (
      lacksMemory() || (this.#withoutMemory.size > 0 && raft.isLeader && [...this.#withoutMemory].some(isReachable))
    );
  }

  #handOver(mayLead: (id: NodeId) => boolean): void {
    const { raft, transferLeader } = this.#ports;
    const status = raft.status();
    const heir = status.leadTransferee === NONE ? bestHeir(status, mayLead) : undefined;
    if (heir !== undefined) transferLeader(heir);
  }
}

const noMemory: Failure = {
  code: 'NO_SPACE',
  problem: 'a node has reached its memory limit: only reads and writes that add no data are accepted',
};

const noSpace: Failure = {
  code: 'NO_SPACE',
  problem:
    'too few nodes have free disk space for their reserve plus unflushed data: only reads and writes that add no data are accepted',
};
