import { testService } from '../../../test-kit/src/test-service.ts';
import { LocalAccess } from '../src/access/local-access.ts';
import type { SharedState } from '../src/cluster/shared-state.ts';
import type { ExecutionEnvironment } from '../src/execution/keyspace.ts';
import { RunDispatcher } from '../src/execution/run-dispatcher.ts';
import { SlowRuns } from '../src/execution/slow-runs.ts';

/** The dispatcher of a node without peers. Each run brings its own request service. */
export const testAccess = new LocalAccess(testService(), {} as SharedState, {} as never);

export function testDispatcher(soon: (run: () => void) => void, environment: ExecutionEnvironment): RunDispatcher {
  return new RunDispatcher(soon, environment, testAccess, new SlowRuns());
}
