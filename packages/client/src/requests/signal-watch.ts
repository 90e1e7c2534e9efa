import { TransientMap } from '@holdfast/base';
import { RequestError } from '@holdfast/protocol';
import type { OpenRequest } from './open-request.ts';

/** An abort reason that cancels a write and ends its retries, but lets the attempt in flight report its outcome. */
export class GracefulAbort extends RequestError {}

/** Reports aborted requests. Each signal gets one listener, however many requests share it. */
export class SignalWatch {
  readonly #onAbort: (request: OpenRequest) => void;
  readonly #watched = new TransientMap<AbortSignal, Watched>();

  constructor(onAbort: (request: OpenRequest) => void) {
    this.#onAbort = onAbort;
  }

  /** Watches the request until `remove`. The signal must not be aborted yet. */
  add(request: OpenRequest, signal: AbortSignal): void {
    request.signal = signal;
    let watched = this.#watched.get(signal);
    if (watched === undefined) {
      const requests = new Set<OpenRequest>();
      const listener = (): void => {
        for (const one of [...requests]) this.#onAbort(one);
      };
      watched = { requests, listener };
      this.#watched.set(signal, watched);
      signal.addEventListener('abort', listener);
    }
    watched.requests.add(request);
  }

  remove(request: OpenRequest): void {
    const { signal } = request;
    const watched = signal && this.#watched.get(signal);
    if (signal === undefined || watched === undefined) return;
    watched.requests.delete(request);
    if (watched.requests.size > 0) return;
    signal.removeEventListener('abort', watched.listener);
    this.#watched.delete(signal);
  }
}

interface Watched {
  readonly requests: Set<OpenRequest>;
  readonly listener: () => void;
}
