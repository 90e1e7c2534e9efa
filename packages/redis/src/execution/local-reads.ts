import type { Clock } from '@holdfast/base';
import type { StateView, ViewQuery } from '@holdfast/protocol';
import type { Call } from '../commands/call.ts';
import { ListingNeeded, WorkTimeExceeded } from './interruptions.ts';
import type { ExecutionEnvironment } from './keyspace.ts';
import { needsTurn, requestTurn } from './pacing.ts';
import { executeRun } from './run.ts';
import type { Outcome, Unit } from './unit.ts';

/** The commands with which libraries read sessions. */
const sessionReads: ReadonlySet<string> = new Set(['get', 'exists', 'hget', 'hmget', 'hgetall']);
const SESSION_ARGUMENTS_MAX = 16;

export interface LocalReadPorts {
  readonly clock: Clock;
  readonly environment: ExecutionEnvironment;
  /** A linearizable read of the local replica. */
  readonly readView: <T extends object>(read: (view: StateView) => T, options: ViewOptions) => Promise<T>;
}

type ViewOptions = Pick<ViewQuery, 'commands' | 'isInteractive'>;

/**
 * Executes read-only commands locally, at least the first. Returns undefined if only the leader can execute them.
 * @param finish called before the next query runs. Replies that it encodes are thus freed while they are cheap to collect.
 */
export async function readLocally<Result>(
  units: readonly Unit[],
  ports: LocalReadPorts,
  finish: (outcomes: readonly Outcome[]) => Result,
): Promise<Result | undefined> {
  const { clock, environment } = ports;
  const isInteractive = units.every(({ calls }) => calls.every(isSessionRead));
  const read = (view: StateView) => {
    const waitMs = needsTurn(clock, units, view) ? requestTurn(clock, 'local') : 0;
    if (waitMs > 0) return { waitMs };
    return executeRun(units, { view, clock, environment }, (outcomes) => ({
      finished: outcomes[0]?.reply instanceof WorkTimeExceeded ? undefined : finish(outcomes),
    }));
  };
  // Only the first attempt counts the commands, and so may use a lease. If each could, a slow run whose result is
  // discarded would start the very pause that its repetition then waits for.
  for (let commands = units.length; ; commands = 0) {
    const result = await ports.readView(read, { commands, isInteractive });
    if (result instanceof ListingNeeded) return undefined;
    if (!('waitMs' in result)) return result.finished;
    await new Promise<void>((resolve) => clock.after(result.waitMs, resolve));
  }
}

function isSessionRead({ command, args }: Call): boolean {
  return sessionReads.has(command.name) && args.length <= SESSION_ARGUMENTS_MAX;
}
