/** Mocha loads this before any test. */
import { inspect } from 'node:util';
import { debugChecks } from '../../packages/base/src/debug-checks.ts';

debugChecks.overwritesFreedMemory = true;

const rejections: string[] = [];
let lastTitle = '';

/**
 * Mocha discards unhandled rejections, although each would end a real process. They fail the run at its end, because an
 * error that is thrown between two tests would make Mocha omit the remaining ones.
 */
export const mochaHooks: Mocha.RootHookObject = {
  beforeAll() {
    process.removeAllListeners('unhandledRejection').on('unhandledRejection', (reason) => {
      // A test that expects a rejection has a listener of its own.
      if (process.listenerCount('unhandledRejection') > 1) return;
      rejections.push(`an unhandled rejection during or after "${lastTitle}": ${inspect(reason)}`);
    });
  },
  beforeEach(this: Mocha.Context) {
    lastTitle = this.currentTest?.fullTitle() ?? '';
  },
  async afterAll() {
    await new Promise(setImmediate);
    if (rejections.length > 0) throw new Error(rejections.splice(0).join('\n'));
  },
};
