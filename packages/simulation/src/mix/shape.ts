import type { Random } from '../world/random.ts';
import type { RedisCommand } from './redis-commands.ts';
import type { SessionOperation } from './session-requests.ts';

export type Form = 'command' | 'transaction' | 'watch' | 'script' | 'abandoned';

/** The clients of the mixed workload, and what they send. */
export interface Shape {
  readonly callers: readonly ('native' | 'http' | 'redis')[];
  /** Requests are drawn from these lists. Repeating an item makes it more likely. */
  readonly operations: readonly SessionOperation[];
  readonly commands: readonly RedisCommand[];
  readonly forms: readonly Form[];
  readonly keys: number;
  readonly hasBoundaries: boolean;
  readonly hasQuota: boolean;
  /** The fraction of callers with their own token. `pinnedShare` is the fraction that stay with one node. */
  readonly scopedShare: number;
  readonly pinnedShare: number;
  /**
   * The load comes in waves, with pauses between them. In each wave, a caller waits up to `spreadMs`, and then sends up
   * to `rounds` bursts of up to `burstMax` requests (3 after a failed burst).
   */
  readonly spreadMs: number;
  readonly rounds: number;
  readonly burstMax: number;
  /** The chance that a caller starts a wave with a new process or connection. */
  readonly leaveChance: number;
  /** The chance that a caller gives up a burst whose replies are slow. */
  readonly abandonChance: number;
}

/** Sometimes limits a caller to a few kinds of request. Other kinds might repair a bug's damage before a check sees it. */
export function drawHabits(random: Random, shape: Shape): Shape {
  if (random.chance(0.6)) return shape;
  const few = <T>(all: readonly T[]): T[] => Array.from({ length: random.pick([1, 2, 5]) }, () => random.pick(all));
  return {
    ...shape,
    operations: few(shape.operations),
    commands: few(shape.commands),
    forms: few(shape.forms),
    burstMax: Math.min(shape.burstMax, random.pick([1, 3, 40])),
    leaveChance: random.pick([0, 0, 1]),
    abandonChance: random.pick([0, 0, 0.5]),
  };
}
