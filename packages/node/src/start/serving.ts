/** Decides when a starting node is ready to serve. */
import { RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import { sleep } from '../rpc/timeout.ts';

const RETRY_MS = 20;
/** The timeout of the first commit attempt. It doubles after each attempt that times out. */
const ATTEMPT_MIN_MS = 1_000;
const ATTEMPT_MAX_MS = 16_000;
const SILENCE_MAX_MS = 3_000;
/** A learner delays serving for up to this long, in the hope of being promoted to voter first. */
const PROMOTION_WAIT_MS = 5_000;

export interface ServingPorts {
  readonly clock: Clock;
  /** Proposes an entry. Resolves to whether it was committed, and applied on this node, within `timeoutMs`. */
  readonly commit: (timeoutMs: number) => Promise<boolean>;
  readonly isVoter: () => boolean;
  /** Called every few seconds during a long wait, so that the node does not appear to hang. */
  readonly onLong: () => void;
}

/**
 * Resolves when a write can be committed through this node. No fixed timeout suits a slow cluster or a lagging node, so
 * the timeout grows between attempts.
 * @throws {RequestError} NOT_READY if `signal` aborts first; any error of `commit`
 */
export async function untilServing(ports: ServingPorts, signal: AbortSignal): Promise<void> {
  let isCommitted = false;
  const commit = async (timeoutMs: number) => {
    isCommitted = await ports.commit(timeoutMs);
    return isCommitted;
  };
  const reportWait = () => {
    // `onLong` logs why no write can commit. Skip it after a commit, when the node only waits to become a voter.
    if (!isCommitted) ports.onLong();
    long = ports.clock.after(SILENCE_MAX_MS, reportWait);
  };
  let long = ports.clock.after(SILENCE_MAX_MS, reportWait);
  try {
    await unlessAborted(attempts({ ...ports, commit }, signal), signal);
  } finally {
    long.cancel();
  }
}

async function attempts({ clock, commit, isVoter }: ServingPorts, signal: AbortSignal): Promise<void> {
  const startedAtMs = clock.monotonicMs();
  let attemptMs = ATTEMPT_MIN_MS;
  while (!signal.aborted) {
    const beganMs = clock.monotonicMs();
    const isCommitted = await commit(attemptMs);
    const nowMs = clock.monotonicMs();
    if (isCommitted && (isVoter() || nowMs - startedAtMs >= PROMOTION_WAIT_MS)) return;
    if (!isCommitted && nowMs - beganMs >= attemptMs) attemptMs = Math.min(ATTEMPT_MAX_MS, 2 * attemptMs);
    await sleep(clock, RETRY_MS);
  }
}

/**
 * Settles like `work`, but rejects once the signal aborts. `work` then keeps running with nothing waiting for it. Do
 * not pass a disk write, because shutdown must wait for all disk writes.
 * @throws {RequestError} NOT_READY
 */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const giveUp = () => reject(new RequestError({ code: 'NOT_READY', problem: 'startup was aborted' }));
    if (signal?.aborted) giveUp();
    signal?.addEventListener('abort', giveUp, { once: true });
    work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', giveUp));
  });
}
