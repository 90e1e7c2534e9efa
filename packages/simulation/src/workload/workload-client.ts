import {
  type Answers,
  type ClientCommand,
  createdInFutureMs,
  type Failure,
  isPermanent,
  type Request,
  type Session,
  type StateQuery,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import type { World } from '../world/world.ts';
import { ClientProcess, type Outcome } from './native-client.ts';

const timeoutsMs = [10, 100, 300, 1_000, 1_000, 3_000];
/** The most times that `submit` retries a write with an unknown outcome. */
const REPEATS_MAX = 2;
const PAUSE_MS_MAX = 150;
/** The chance of restarting the client before a call. Without restarts, it would stay with one healthy node. */
const RESTART_CHANCE = 0.25;
/** Errors that the state machine returns when it applies a write, so the outcome is known. */
const verdicts = ['CONFLICT', 'NOT_FOUND', 'USER_LIMIT', 'QUOTA_EXCEEDED'];

/** A write's outcome: a response, `fail` (certainly not applied) or `info` (unknown). */
export type Submitted = Outcome | 'fail' | 'info';

/** An application that uses the native client. It trusts the reported outcomes, and retries writes of unknown outcome. */
export class WorkloadClient {
  readonly number: number;
  /** The last failure in `submit` that was not one of the `verdicts`. */
  lastFailure: Failure | undefined;
  readonly #world: World;
  readonly #machines: readonly Machine[];
  #process: ClientProcess | undefined;

  /** @param machines given only one machine, the client never uses another node */
  constructor(world: World, machines: readonly Machine[], number: number) {
    this.number = number;
    this.#world = world;
    this.#machines = machines;
  }

  /** Undefined if the query fails. */
  async query<Q extends StateQuery>(query: Q): Promise<Answers[Q['type']] | undefined> {
    const outcome = await this.#call(query);
    return outcome.ok ? outcome.answer : undefined;
  }

  async get(id: string): Promise<Session | undefined | 'fail'> {
    const outcome = await this.#call({ type: 'get', id, stale: false });
    if (outcome.ok) return outcome.answer;
    return outcome.failure.code === 'NOT_FOUND' ? undefined : 'fail';
  }

  async getWithRetries(id: string): Promise<Session | undefined> {
    for (; ; await this.#world.scheduler.sleep(PAUSE_MS_MAX)) {
      const session = await this.get(id);
      if (session !== 'fail') return session;
    }
  }

  /** Sends a write. If the outcome is unknown, it may retry with the same request ID. */
  async submit(command: ClientCommand): Promise<Submitted> {
    const { scheduler, random, counts } = this.#world;
    let requestId: string | undefined;
    for (let repeatsLeft = random.clients.below(REPEATS_MAX + 1); ; repeatsLeft -= 1) {
      const outcome = await this.#call(command, requestId);
      if (outcome.ok || verdicts.includes(outcome.failure.code)) counts.acknowledged += 1;
      if (outcome.ok) return outcome;
      const { failure } = outcome;
      if (failure.code === 'NO_SPACE') counts.noSpace += 1;
      if (verdicts.includes(failure.code)) return { ok: false, failure };
      this.lastFailure = failure;
      // The write was applied, but its result is lost. The linearizability history can express that only as unknown.
      if (failure.code === 'RESULT_DROPPED') return 'info';
      if (failure.code !== 'OUTCOME_UNKNOWN') return requestId === undefined ? 'fail' : 'info';
      if (repeatsLeft === 0) return 'info';
      requestId = failure.requestId;
      await scheduler.sleep(random.clients.between(0, PAUSE_MS_MAX));
    }
  }

  /** Repeats a write until it succeeds, fails for good, or fails in a way that `isFinal` accepts. */
  async submitWithRetries(
    command: ClientCommand,
    waitToRetry: () => Promise<void>,
    isFinal = (_failure: Failure): boolean => false,
  ): Promise<Outcome> {
    for (let requestId: string | undefined; ; await waitToRetry()) {
      const outcome = await this.#call(command, requestId);
      if (outcome.ok) this.#world.counts.acknowledged += 1;
      if (outcome.ok || isFinal(outcome.failure) || isPermanent(outcome.failure)) return outcome;
      const { failure, cause } = outcome;
      // The node refuses the client ID because its timestamp is ahead of the cluster's time. Give up, since every retry
      // would fail until the cluster's time has caught up.
      if (cause !== undefined && createdInFutureMs(cause) !== undefined) return { ok: false, failure: cause };
      if (failure.code === 'OUTCOME_UNKNOWN') requestId = failure.requestId;
    }
  }

  /** Ends the client's process. The next request starts another. */
  close(): void {
    this.#process?.close();
    this.#process = undefined;
  }

  #call<R extends Request>(request: R, requestId?: string): Promise<Outcome<Answers[R['type']]>> {
    const { counts, random } = this.#world;
    counts[requestId === undefined ? 'operations' : 'repeatedRequests'] += 1;
    // Restart less often if nodes get drained, so that a client lives long enough to be redirected.
    const restartChance = RESTART_CHANCE / (this.#world.profile.faults.has('drain') ? 10 : 1);
    if (this.#machines.length > 1 && this.#process?.isIdle && random.clients.chance(restartChance)) this.close();
    this.#process ??= new ClientProcess(this.#world, this.#machines);
    return this.#process.call(request, random.clients.pick(timeoutsMs), requestId);
  }
}
