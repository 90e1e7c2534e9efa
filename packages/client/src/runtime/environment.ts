import { randomBytes } from 'node:crypto';
import { uptime } from 'node:os';
import { type Clock, ElapsedTime } from '@holdfast/base';
import { clearTimeout, monotonicMs, setTimeout } from '@holdfast/transport/timers';
import { atTurnEnd } from '@holdfast/transport/turn';

export type ClientClock = Pick<Clock, 'monotonicMs' | 'after'>;

/** Everything that a client takes from its process besides the network. The simulator supplies its own. */
export interface Environment {
  readonly clock: ClientClock;
  /** A monotonic clock that also counts the time for which the machine sleeps. */
  readonly steadyMs: () => number;
  readonly wallMs: () => number;
  /** 0 <= x < 1. */
  readonly random: () => number;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Runs at the end of this turn of the event loop. */
  readonly soon: (run: () => void) => void;
}

/** The key of the client option that holds an `Environment`. It is not part of the public API. */
export const environmentOption = Symbol('environment');

export const systemClock: ClientClock = {
  monotonicMs: () => monotonicMs(),
  after(delayMs, run) {
    const handle = setTimeout(run, Math.max(0, delayMs));
    return { cancel: () => clearTimeout(handle) };
  },
};

export function systemEnvironment(): Environment {
  const elapsed = new ElapsedTime({
    awakeMs: systemClock.monotonicMs,
    uptimeMs: () => uptime() * 1_000,
    wallMs: () => Date.now(),
  });
  return {
    clock: systemClock,
    steadyMs: () => elapsed.nowMs(),
    wallMs: () => Date.now(),
    random: Math.random,
    randomBytes: (count) => new Uint8Array(randomBytes(count)),
    soon: atTurnEnd,
  };
}
