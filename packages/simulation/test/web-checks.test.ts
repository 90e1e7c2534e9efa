import assert from 'node:assert/strict';
import type { Call } from '../src/stores/calls.ts';
import type { Conditions } from '../src/stores/conditions.ts';
import { checkWebHistory } from '../src/stores/web-checks.ts';
import { fieldNames, type WebHistory, type WebSession } from '../src/stores/web-history.ts';

const caller = { name: 'fastify 0', timeoutMs: 1_000, availabilityChanges: 0 };
const conditions = { hasRestores: false, mustExpire: () => false } as unknown as Conditions;

function callOf(name: string, start: number, end: number): Call {
  const restores = { restoresRegistered: 0, restoresStarted: 0 };
  return { name, caller, start, end, startMs: start, endMs: end, outcome: 'done', metOutage: false, ...restores };
}

/** Checks a history in which `read` sees a change whose save, from position 5 to 8, has failed with ENOENT. */
function check(read: Call): void {
  const [call, request] = [callOf('first save', 1, 2), { read: undefined }];
  const failed: Call = { ...callOf('save', 5, 8), outcome: 'refused', code: 'ENOENT' };
  const session: WebSession = {
    ...{ name: 's0', id: 's0', user: 'ann', maxAgeMs: undefined, regenerations: [] },
    renewals: [{ call, isCertain: true }],
    writes: [
      ...fieldNames.map((field) => ({ call, request, field, value: undefined, isCertain: true })),
      { call: failed, request, field: 'theme', value: 1, isCertain: true },
    ],
    observations: [{ call: read, exists: true, data: { theme: 1 } }],
  };
  const options = { idleMs: 1_000 } as WebHistory['options'];
  checkWebHistory({ framework: 'fastify', options, sessions: [session], logouts: [] }, conditions);
}

describe('the check of web sessions', () => {
  it('lets a read see the change of a save that reports ENOENT only during that save', () => {
    check(callOf('read', 6, 7));
    assert.throws(() => check(callOf('read', 3, 4)), /has theme=1/);
    assert.throws(() => check(callOf('read', 9, 10)), /has theme=1/);
  });
});
