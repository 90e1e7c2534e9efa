import {
  encodeCommandBody,
  type Failure,
  fenceDeletion,
  isRequestError,
  type RequestOf,
  timeouts,
} from '@holdfast/protocol';
import type { Identity } from '../identity/identity.ts';
import { OpenRequest } from '../requests/open-request.ts';
import { failureBehindFence } from '../requests/outcome.ts';
import type { Environment } from '../runtime/environment.ts';
import type { AbandonedWrites } from './abandoned-writes.ts';

export interface FencePorts {
  /** Tracks a fence even if the client is full, because the requests that fill it may be waiting for that fence. */
  readonly open: (fence: OpenRequest, signal: AbortSignal | undefined) => void;
  readonly queue: (fence: OpenRequest) => void;
  readonly fail: (deletion: OpenRequest, failure: Failure) => void;
}

export function emptyDeletion(environment: Environment): RequestOf<'delete-by-user'> {
  return fenceDeletion(Buffer.from(environment.randomBytes(16)).toString('hex'));
}

/**
 * Holds a deletion back until the cluster refuses the `AbandonedWrites` that could undo it. A fence is a write without
 * effect that carries the watermark for that. The deletion cannot carry it alone: another client may complete the deletion
 * by its request ID, which has no watermark.
 */
export class Fences {
  readonly #environment: Environment;
  readonly #abandoned: AbandonedWrites;
  readonly #ports: FencePorts;
  /** Waiting deletions share one fence. Those that need another when it or its deletion has ended start the next. */
  #shared: OpenRequest | undefined;

  constructor(environment: Environment, abandoned: AbandonedWrites, ports: FencePorts) {
    this.#environment = environment;
    this.#abandoned = abandoned;
    this.#ports = ports;
  }

  /** Whether a write may be sent now. Starts a fence if it needs one. */
  admit(write: OpenRequest, identity: Identity): boolean {
    if (write.fencing !== undefined || isAwaited(write.fence)) return false;
    write.fence = undefined;
    if (write.identity === identity && !(write.isRepeat && write.attempts === 0)) return true;
    if (!this.#abandoned.fence(write.fenceFor ?? write, identity)) return false;
    if (write.fenceFor !== undefined || !this.#abandoned.needsFence(write, identity)) return true;
    if (!isAwaited(this.#shared)) {
      this.#shared = this.#start(write, write.signal);
      this.#shared.reject = (error) => {
        if (isRequestError(error)) this.#ports.fail(write, failureBehindFence(error.failure));
      };
    }
    write.fence = this.#shared;
    return false;
  }

  /** Holds back a retry of another client's request ID, which a different dispatcher is about to send. */
  precede(retry: OpenRequest, identity: Identity, signal: AbortSignal | undefined): void {
    if (signal?.aborted === true || !this.#abandoned.needsFence(retry, identity)) return;
    const fence = this.#start(retry, signal);
    const others = retry.fencing ?? true;
    retry.fencing = new Promise((resolve) => {
      fence.resolve = () => resolve(others);
      fence.reject = () => resolve(false);
    });
  }

  #start(deletion: OpenRequest, signal: AbortSignal | undefined): OpenRequest {
    const command = emptyDeletion(this.#environment);
    // The fence outlasts its deletion. Otherwise no repeat would be sent while responses take longer than the timeout.
    const timeoutMs = deletion.timeoutMs + timeouts.requestMs;
    const fence = new OpenRequest(command.type, encodeCommandBody(command), [], timeoutMs, () => {}, false, 0);
    fence.fenceFor = deletion;
    fence.hasDefaultTimeout = deletion.hasDefaultTimeout;
    fence.attemptMsMax = deletion.attemptMsMax;
    this.#ports.open(fence, signal);
    // The queue cannot take a request while it is sending.
    this.#environment.soon(() => this.#ports.queue(fence));
    return fence;
  }
}

/** No deletion waits for a fence that has outlasted its own, because that fence may be stuck. */
function isAwaited(fence: OpenRequest | undefined): boolean {
  return fence?.settled === false && fence.fenceFor?.settled === false;
}
