/** Mocha loads this before any test. */
import { debugChecks } from '../src/debug-checks.ts';

debugChecks.overwritesFreedMemory = true;
