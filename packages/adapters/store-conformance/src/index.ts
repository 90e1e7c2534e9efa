/** A conformance suite for express-session stores. */
import { basicCases } from './basic-cases.ts';
import { concurrentCases } from './concurrent-cases.ts';
import { furtherCases } from './further-cases.ts';
import type { ConformanceCase } from './types.ts';

export { largeStoreCases, outageCases } from './production-cases.ts';
export type { ConformanceCase, Level, Outage, OutageCase, SessionData, Store } from './types.ts';

/** The cases that need only a store and a few sessions. One of them clears the store, so run them against a dedicated store. */
export const conformanceCases: readonly ConformanceCase[] = [...basicCases, ...furtherCases, ...concurrentCases];
