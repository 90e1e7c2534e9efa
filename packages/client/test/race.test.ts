// Tier: short
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { race } from '../src/connections/race.ts';
import type { ClientClock } from '../src/runtime/environment.ts';

/** Above this, Node.js 20 prints a `MaxListenersExceededWarning`. */
const LISTENERS_MAX = 10;

describe('a race between many silent addresses', () => {
  it("stops them all when one answers, and exceeds no signal's listener limit", async () => {
    const clock: ClientClock = {
      monotonicMs: () => 0,
      after: (_delayMs, run) => {
        const immediate = setImmediate(run);
        return { cancel: () => clearImmediate(immediate) };
      },
    };
    let listeners = 0;
    let stopped = 0;
    const attempt = (address: string, signal: AbortSignal): Promise<string> => {
      if (address !== 'silent') return Promise.resolve(address);
      signal.addEventListener('abort', () => {
        stopped += 1;
      });
      listeners = Math.max(listeners, getEventListeners(signal, 'abort').length);
      return new Promise(() => {});
    };
    const options = { clock, staggerMs: 1, signal: new AbortController().signal };
    const result = await race([...Array<string>(13).fill('silent'), 'alive'], attempt, assert.fail, options);
    assert.deepEqual(result, { winner: 'alive' });
    assert.equal(stopped, 13);
    assert.ok(listeners <= LISTENERS_MAX, `${listeners} listeners`);
  });
});
