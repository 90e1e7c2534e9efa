import type { Clock } from '@holdfast/base';
import type { StateView } from '@holdfast/protocol';
import { ListingNeeded, WorkTimeExceeded } from './interruptions.ts';
import type { ExecutionEnvironment } from './keyspace.ts';
import { afterPause, mustPause } from './pacing.ts';
import { executeRun } from './run.ts';
import type { Outcome, Unit } from './unit.ts';

export interface LocalReadPorts {
  readonly clock: Clock;
  readonly environment: ExecutionEnvironment;
  /** A linearizable read of the local replica. */
  readonly readView: <T extends object>(read: (view: StateView) => T) => Promise<T>;
}

/** Executes read-only commands locally, at least the first. Returns undefined if only the leader can execute them. */
export async function readLocally(
  units: readonly Unit[],
  ports: LocalReadPorts,
): Promise<readonly Outcome[] | undefined> {
  const { clock, environment } = ports;
  const result = await ports.readView((view) =>
    mustPause(clock, units) ? [] : executeRun(units, { view, clock, environment }, (outcomes) => outcomes),
  );
  if (result instanceof ListingNeeded || result[0]?.reply instanceof WorkTimeExceeded) return undefined;
  return result.length > 0 ? result : afterPause(clock, () => readLocally(units, ports));
}
