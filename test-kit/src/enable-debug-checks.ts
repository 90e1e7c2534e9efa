/** Mocha loads this before any test. */
import { debugChecks } from '../../packages/base/src/debug-checks.ts';

debugChecks.overwritesFreedMemory = true;
