/**
 * Before state machine version 3, the receiving node executes writes itself. It commits them on the condition that what
 * they read is unchanged, and executes them again if it is not.
 */
import type { Requester } from '@holdfast/frontend';
import { checkPlan, commit } from './guarded-commit.ts';
import { Abort, ListingNeeded } from './interruptions.ts';
import type { ExecutionEnvironment } from './keyspace.ts';
import { afterPause, mustPause } from './pacing.ts';
import { isOwnFault, replyErrorOf } from './problems.ts';
import { readView } from './requests.ts';
import { executeRun } from './run.ts';
import type { Outcome, Unit } from './unit.ts';

const conflictsBeforePause = 3;
const pauseMsMax = 20;
const noListing = 'ERR keys cannot be listed in a script or transaction yet: upgrade every member of the cluster first';

/** Undefined after a conflict or a pause: nothing was written. */
export async function attemptGuarded(
  requester: Requester,
  units: readonly Unit[],
  environment: ExecutionEnvironment,
  conflicts: number,
): Promise<readonly Outcome[] | undefined> {
  const { clock } = requester.service;
  const attempted = conflicts > conflictsBeforePause ? onFirstKey(units) : units;
  const execute = (stale: boolean) =>
    readView(
      requester,
      (view) =>
        // If the version has switched meanwhile, the next attempt goes to the leader.
        requester.service.state.canExecute() || mustPause(clock, units)
          ? { isPaused: true }
          : executeRun(attempted, { view, clock, environment }, (outcomes, keyspace) => ({
              outcomes,
              plan: checkPlan(keyspace.plan(), outcomes.length),
            })),
      { stale, commands: 0 },
    );
  if (conflicts > conflictsBeforePause) {
    await new Promise<void>((resolve) => clock.after(environment.random() * Math.min(pauseMsMax, conflicts), resolve));
  }
  // After a conflict this node has applied the other write. Only its clock may be wrong, so that a key seems expired.
  const isStale = conflicts % 3 !== 2;
  let result = await execute(isStale);
  if (isStale && 'plan' in result && (result.plan.needsLatest || result.plan.operations.length === 0))
    result = await execute(false);
  if (result instanceof ListingNeeded) return [{ reply: new Abort(noListing) }];
  if (!('plan' in result)) return afterPause(clock, () => undefined);
  const { plan, outcomes } = result;
  try {
    return plan.operations.length === 0 || (await commit(requester, plan)) ? outcomes : undefined;
  } catch (error) {
    if (!isOwnFault(error)) throw error;
    if (units.length > 1) return attemptGuarded(requester, units.slice(0, 1), environment, 0);
    return [{ reply: new Abort(replyErrorOf(error, false).message) }];
  }
}

/** A pipeline over many contended keys may never find them all unchanged, so it proceeds key by key. */
function onFirstKey(units: readonly Unit[]): readonly Unit[] {
  const end = units.findIndex(({ calls }) => calls[0]?.key !== units[0]?.calls[0]?.key);
  return end < 0 ? units : units.slice(0, end);
}
