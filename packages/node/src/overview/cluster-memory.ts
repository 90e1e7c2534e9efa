import type { JudgedNode } from '@holdfast/monitoring';
import type { History } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { SeenNode } from '../members/cluster-view.ts';
import type { HeardFigures } from './figures-exchange.ts';
import { LagWatch } from './lag-watch.ts';
import { SampleRing } from './sample-ring.ts';
import { Since } from './since.ts';

/** A learner this close to the commit index could vote. */
const CAUGHT_UP_ENTRIES = 64;
/** From here on people feel it: a write waits for a disk. */
const SLOW_FSYNC_MS = 250;

/** A member, with what it told last; a node knows its own figures as they are now. */
export interface Figured extends SeenNode {
  readonly heard: HeardFigures | undefined;
}

type Rate = 'readsPerSecond' | 'writesPerSecond';

/** What one look at the cluster does not show: how it was, and since when something has been so. */
export class ClusterMemory {
  readonly #clock: Clock;
  readonly #lag = new LagWatch();
  readonly #waitsToVote = new Since();
  readonly #diskSlow = new Since();
  readonly #samples = new SampleRing();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get history(): History {
    return this.#samples.history;
  }

  sinceOf(nodeId: NodeId): Pick<JudgedNode, 'waitsToVoteSinceMs' | 'diskSlowSinceMs' | 'fallsBehindSinceMs'> {
    return {
      waitsToVoteSinceMs: this.#waitsToVote.of(nodeId),
      diskSlowSinceMs: this.#diskSlow.of(nodeId),
      fallsBehindSinceMs: this.#lag.growing.of(nodeId),
    };
  }

  /** Called every second. */
  look(nodes: readonly Figured[], sessions: number): void {
    const [monotonicMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()];
    const up = nodes.filter(({ isUp }) => isUp);
    const behind = new Map<NodeId, number>();
    for (const { member, role, heard } of up) {
      const entries = heard?.behind ?? null;
      if (entries !== null) behind.set(member.nodeId, entries);
      const hasCaughtUp = entries !== null && entries <= CAUGHT_UP_ENTRIES;
      this.#waitsToVote.note(member.nodeId, role === 'learner' && hasCaughtUp, wallMs);
      this.#diskSlow.note(member.nodeId, (heard?.figures.fsyncP99Ms ?? 0) >= SLOW_FSYNC_MS, wallMs);
    }
    const isUp = (nodeId: NodeId) => up.some(({ member }) => member.nodeId === nodeId);
    this.#waitsToVote.keep(isUp);
    this.#diskSlow.keep(isUp);
    this.#lag.look(behind, { monotonicMs, wallMs });
    const [readsPerSecond, writesPerSecond] = [sum(up, 'readsPerSecond'), sum(up, 'writesPerSecond')];
    this.#samples.add({ sessions, readsPerSecond, writesPerSecond }, monotonicMs);
  }
}

/** Of all nodes that tell; null: none does. */
function sum(nodes: readonly Figured[], rate: Rate): number | null {
  const told = nodes.flatMap(({ heard }) => heard?.figures[rate] ?? []);
  return told.length === 0 ? null : told.reduce((total, each) => total + each, 0);
}
