/** How the simulated nodes keep their history of ended sessions. */
import type { HistoryLimits, SessionHistory } from '@holdfast/sessions';
import type { World } from '../world/world.ts';

const DAY_MS = 86_400_000;

/** Half of the seeds keep so short a history of ended sessions that it reaches the limit of its size or age. */
export function historyLimitsOf({ seed, profile }: Pick<World, 'seed' | 'profile'>): HistoryLimits {
  // No decision of a restore may need the history.
  if (profile.workload === 'restores' && seed % 4 === 1) return { retentionMs: DAY_MS, sizeBytesMax: 0 };
  return { retentionMs: seed % 4 === 2 ? 4_000 : DAY_MS, sizeBytesMax: seed % 4 === 3 ? 8_192 : 1_048_576 };
}

/** Makes some processes checkpoint like a release without a history, as after a rollback: they leave its rows alone. */
export function sometimesRollBack({ seed, hasHealed }: World, history: SessionHistory, bootCounter: number): void {
  if (hasHealed || seed % 3 !== 0 || (seed + bootCounter) % 2 !== 0) return;
  const beginWrite = history.beginWrite.bind(history);
  history.beginWrite = () => beginWrite().slice(0, 0);
}
