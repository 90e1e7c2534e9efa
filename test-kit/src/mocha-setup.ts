/** Mocha loads this before any test. */
import { debugChecks } from '../../packages/base/src/debug-checks.ts';

debugChecks.overwritesFreedMemory = true;

/** Mocha's listener discards unhandled rejections. Without it, Node.js throws them, which fails the running test. */
export const mochaHooks: Mocha.RootHookObject = {
  beforeAll: () => void process.removeAllListeners('unhandledRejection'),
};
