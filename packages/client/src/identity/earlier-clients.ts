import {
  createdInFutureMs,
  encodeCommandBody,
  fenceCommand,
  isDeletion,
  isPermanent,
  isRequestError,
  timeouts,
} from '@holdfast/protocol';
import { type LateEffects, lateEffectsOf, undoTest } from '../late-writes/abandoned-writes.ts';
import type { Dispatcher } from '../requests/dispatcher.ts';
import { OpenRequest } from '../requests/open-request.ts';
import type { Environment } from '../runtime/environment.ts';
import type { RequestId } from './identity.ts';

/** A retry that has no result, so that a copy of its write may still be applied. */
interface UnresolvedRetry {
  readonly id: RequestId;
  readonly effects: LateEffects;
  /** A session that the write names. */
  readonly sessionId: string;
  /** Resolves when the call has ended, with or without a result. */
  readonly ended: Promise<void>;
  /** As for the client's own writes, this is long after the call's deadline. */
  readonly keptUntilMs: number;
}

/**
 * Retries the writes of other clients, such as this program before a restart. A connection carries one client ID, so
 * each ID gets its own dispatcher. Idle dispatchers are closed when a new one is needed.
 *
 * A deletion cannot carry a fence for such a retry, as it does for `AbandonedWrites`, because their client IDs differ.
 * It therefore waits until a separate write has fenced the retry's request ID.
 */
export class EarlierClients {
  readonly #environment: Environment;
  readonly #open: (id: RequestId) => Dispatcher;
  /** Keyed by client ID in hex. */
  readonly #dispatchers = new Map<string, Dispatcher>();
  /** Keyed by `keyOf`, oldest first. */
  readonly #unresolved = new Map<string, UnresolvedRetry>();
  #isClosed = false;

  constructor(environment: Environment, open: (id: RequestId) => Dispatcher) {
    this.#environment = environment;
    this.#open = open;
  }

  /** Whether a retry without a result may still create a session. */
  get mayCreate(): boolean {
    return [...this.#unresolved.values()].some(({ effects }) => effects.createdIds.length > 0);
  }

  repeat(request: OpenRequest, id: RequestId, signal: AbortSignal | undefined): Promise<unknown> {
    const outcome = this.#send(request, id, signal);
    const effects = isDeletion(request.operation) ? undefined : lateEffectsOf(request);
    const [sessionId] = request.ids;
    if (effects === undefined || sessionId === undefined) return outcome;
    const keptUntilMs = this.#environment.steadyMs() + request.timeoutMs + timeouts.quietClientMs;
    this.#unresolved.delete(keyOf(id));
    this.#unresolved.set(keyOf(id), { id, effects, sessionId, ended: this.#resolveBy(outcome, id), keptUntilMs });
    return outcome;
  }

  /**
   * Starts to fence the retries that could undo a write's deletions.
   * @param id the write's own request ID, if it is a retry too
   * @returns whether all are fenced; undefined if there are none
   */
  fence(write: OpenRequest, id: RequestId | undefined, signal: AbortSignal | undefined): Promise<boolean> | undefined {
    if (this.#unresolved.size === 0) return undefined;
    this.#forgetOld();
    const mayUndo = undoTest(write);
    if (mayUndo === undefined) return undefined;
    const own = id && keyOf(id);
    const retries = [...this.#unresolved].filter(([key, { effects }]) => key !== own && mayUndo(effects));
    if (retries.length === 0) return undefined;
    const fenced = retries.map(async ([key, retry]) => {
      await retry.ended;
      if (this.#unresolved.has(key) && !write.settled && !this.#isClosed)
        await this.#resolveBy(this.#send(this.#fenceOf(retry, write.timeoutMs), retry.id, signal), retry.id);
      return !this.#unresolved.has(key);
    });
    return Promise.all(fenced).then((each) => !each.includes(false));
  }

  /** The response is not decoded, because it is that of the original write if that came first. */
  #fenceOf({ sessionId }: UnresolvedRetry, timeoutMs: number): OpenRequest {
    const command = fenceCommand(sessionId, Buffer.from(this.#environment.randomBytes(16)).toString('hex'));
    return new OpenRequest(command.type, encodeCommandBody(command), [], timeoutMs, () => undefined, false, 0);
  }

  /** Forgets a retry once the outcome of a write under its ID shows that no later copy can be applied. */
  async #resolveBy(outcome: Promise<unknown>, id: RequestId): Promise<void> {
    if (await outcome.then(() => true, rulesOutCopies)) this.#unresolved.delete(keyOf(id));
  }

  #forgetOld(): void {
    const nowMs = this.#environment.steadyMs();
    for (const [key, { keptUntilMs }] of this.#unresolved) {
      if (nowMs < keptUntilMs) return;
      this.#unresolved.delete(key);
    }
  }

  #send(request: OpenRequest, id: RequestId, signal: AbortSignal | undefined): Promise<unknown> {
    const name = Buffer.from(id.clientId).toString('hex');
    let dispatcher = this.#dispatchers.get(name);
    if (dispatcher === undefined) {
      this.#closeIdle();
      dispatcher = this.#open(id);
      this.#dispatchers.set(name, dispatcher);
    }
    return dispatcher.repeat(request, id.sequence, signal);
  }

  #closeIdle(): void {
    for (const [name, dispatcher] of this.#dispatchers) {
      if (!dispatcher.isIdle) continue;
      this.#dispatchers.delete(name);
      void dispatcher.close();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#dispatchers.values()].map((dispatcher) => dispatcher.close()));
  }
}

function keyOf({ clientId, sequence }: RequestId): string {
  return `${Buffer.from(clientId).toString('hex')}:${sequence}`;
}

/** Whether the cluster answers every copy with this error, or with the refusal that left the outcome unknown. */
function rulesOutCopies(error: unknown): boolean {
  const refusal = isRequestError(error) && error.code === 'OUTCOME_UNKNOWN' ? error.cause : error;
  return isRequestError(refusal) && (isPermanent(refusal.failure) || createdInFutureMs(refusal.failure) !== undefined);
}
