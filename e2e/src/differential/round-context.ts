import type { Random } from '../../../packages/simulation/src/world/random.ts';
import type { RedisNode } from '../redis-node.ts';

export interface Totals {
  /** Replies that equalled those of Redis, by protocol. */
  redis: number;
  native: number;
  http: number;
  /** Acknowledged, on the counters that all clients share. */
  increments: number;
  largeWrites: number;
  /** Redis commands that wrote nothing, such as those without a leader. */
  refused: number;
  /** Redis pipelines with an unknown outcome, after which the keys matched a prefix of the pipeline. */
  interrupted: number;
  kills: number;
}

/** What the clients of one round share. */
export interface RoundContext {
  readonly random: Random;
  /** Grows when a node joins. Any of them may be down. */
  readonly nodes: readonly RedisNode[];
  readonly referencePort: number;
  readonly isBefore72: boolean;
  readonly totals: Totals;
  readonly isOver: () => boolean;
}
