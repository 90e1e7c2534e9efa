import type { Timer } from '@holdfast/base';
import { backoffMs } from '@holdfast/protocol';
import type { Environment } from '../runtime/environment.ts';
import { jittered } from '../runtime/waits.ts';
import type { OpenRequest } from './open-request.ts';

/** Holds requests during the backoff before a retry. */
export class Retries {
  readonly #environment: Environment;
  readonly #release: (request: OpenRequest) => void;
  #waiting: OpenRequest[] = [];
  #timer: Timer | undefined;

  constructor(environment: Environment, release: (request: OpenRequest) => void) {
    this.#environment = environment;
    this.#release = release;
  }

  /** All waiting requests share one timer. Its delay grows with the attempt count of the request that starts it. */
  add(request: OpenRequest): void {
    this.#waiting.push(request);
    const environment = this.#environment;
    this.#timer ??= environment.clock.after(jittered(environment, backoffMs(request.attempts)), this.#releaseAll);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  readonly #releaseAll = (): void => {
    this.#timer = undefined;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const request of waiting) if (!request.settled) this.#release(request);
  };
}
