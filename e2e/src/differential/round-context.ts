import type { Random } from '../../../packages/simulation/src/world/random.ts';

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
  /** Those of the proxies, or else of the nodes, any of which may be down. */
  readonly redisPorts: () => readonly number[];
  readonly referencePort: number;
  readonly isBefore72: boolean;
  readonly totals: Totals;
  readonly isOver: () => boolean;
}
