/** Holdfast's release check. */
import { releaseSteps } from '../stress-tests/release-steps.ts';
import type { Check } from './check.ts';
import { machineFor, problemsOfMachine, root } from './machine.ts';

export const releaseCheck: Check = {
  root,
  steps: releaseSteps,
  harness: ['e2e/src/prove.ts', 'e2e/src/stress-tests/sequence.ts'],
  async prepare(open, pathOf) {
    const problems = await problemsOfMachine();
    return problems.length > 0 ? problems : machineFor(open, pathOf);
  },
};
