/**
 * Conformance suite for storage engines: run it against your own engine module. The checks are named
 * functions, so that any test runner can run them:
 *
 *     for (const { name, run } of engineChecks({ backend: './my-engine.js', newLocation })) it(name, run);
 */
import { contentChecks } from './content-checks.ts';
import { damageChecks } from './damage-checks.ts';
import { restartChecks } from './restart-checks.ts';
import type { EngineCheck, EngineUnderTest } from './under-test.ts';

export type { EngineCheck, EngineUnderTest } from './under-test.ts';

/** Returns independent checks. Each takes at most a few seconds and rejects on failure. */
export function engineChecks(engine: EngineUnderTest): readonly EngineCheck[] {
  return [...contentChecks(engine), ...restartChecks(engine), ...damageChecks(engine)];
}
