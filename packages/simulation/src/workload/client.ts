import type { Operation } from '@holdfast/linearizability';
import {
  type Answers,
  bornTooLateMs,
  type ClientCommand,
  type Failure,
  isPermanent,
  type Request,
  type Session,
  type StateQuery,
} from '@holdfast/protocol';
import type { Machine } from '../cluster/machine.ts';
import type { World } from '../world/world.ts';
import { type Answered, absent, type Ending, isAnswer, outputOf, valueIn } from './endings.ts';
import { ClientProcess, type Outcome } from './native-client.ts';
import { commandOf, type Plan } from './operations.ts';

const TIMEOUT_MS_MIN = 300;
const TIMEOUT_MS_MAX = 4_000;
/** How often a write with an unknown outcome is repeated by its request ID. */
const REPEATS_MAX = 2;
const PAUSE_MS_MAX = 150;
/** Before a call, the process is replaced with this probability. A native client stays with its node while that works. */
const RESTART_CHANCE = 0.25;
const NANOSECONDS_PER_MS = 1_000_000;

/** What a write came to: answered, certainly not done, or unknown. */
export type Submitted = Answered | 'fail' | 'info';

/** An application that uses the native client. It believes what the client reports, and repeats unknown writes. */
export class Client {
  readonly number: number;
  /** Why the last write that was not answered failed. */
  lastFailure: Failure | undefined;
  readonly #world: World;
  readonly #machines: readonly Machine[];
  #process: ClientProcess | undefined;

  /** @param machines with only one, it never uses another node */
  constructor(world: World, machines: readonly Machine[], number: number) {
    this.number = number;
    this.#world = world;
    this.#machines = machines;
  }

  /** Runs one operation to its end. @returns it as history, or undefined when it says nothing */
  async run(plan: Plan): Promise<Operation | undefined> {
    const { operation, via } = plan;
    const { scheduler, trace, counts, profile } = this.#world;
    const calledMs = scheduler.nowMs;
    const name = `${operation.op} ${operation.key.split('/').slice(-2).join('/')}`;
    trace.line(`client ${this.number}`, () => `${name} by ${via}`);
    const ending =
      operation.op === 'get'
        ? await this.#read(operation.key)
        : await this.#write(commandOf(operation, plan, profile.valueBytesMax));
    const returnedMs = scheduler.nowMs;
    const node = this.#process?.address ?? '';
    trace.line(`client ${this.number}`, () => `${name} through ${node} is ${describe(ending)}`);
    if (ending.status === 'info') counts.unknown += 1;
    else if (ending.status === 'ok') counts[operation.op === 'get' ? 'reads' : 'acknowledged'] += 1;
    if (ending.status === 'fail' && operation.op === 'get') return undefined;
    return {
      ...operation,
      client: this.number,
      node,
      callNs: Math.round(calledMs * NANOSECONDS_PER_MS),
      returnNs: Math.round(returnedMs * NANOSECONDS_PER_MS),
      status: ending.status,
      ...(ending.status === 'ok' ? { output: ending.output } : {}),
    };
  }

  /** Asks a question that is no operation on one key, and gives the answer if there is one. */
  async ask<Q extends StateQuery>(query: Q): Promise<Answers[Q['type']] | undefined> {
    const outcome = await this.#call(query);
    return outcome.ok ? outcome.answer : undefined;
  }

  /** Undefined if there is no such session. */
  async get(id: string): Promise<Session | undefined | 'fail'> {
    const outcome = await this.#call({ type: 'get', id, stale: false });
    if (outcome.ok) return outcome.answer;
    return outcome.failure.code === 'NOT_FOUND' ? undefined : 'fail';
  }

  async getUntilAnswered(id: string): Promise<Session | undefined> {
    for (; ; await this.#world.scheduler.sleep(PAUSE_MS_MAX)) {
      const session = await this.get(id);
      if (session !== 'fail') return session;
    }
  }

  /** Writes what is no operation on one key. */
  async submit(command: ClientCommand): Promise<Submitted> {
    const { scheduler, random, counts } = this.#world;
    let requestId: string | undefined;
    for (let repeatsLeft = random.clients.below(REPEATS_MAX + 1); ; repeatsLeft -= 1) {
      const outcome = await this.#call(command, requestId);
      if (outcome.ok) return outcome;
      const { failure } = outcome;
      if (failure.code === 'NO_SPACE') counts.noSpace += 1;
      if (isAnswer(failure)) return { ok: false, failure };
      this.lastFailure = failure;
      // It was applied, but a history has no status for a write without a result.
      if (failure.code === 'RESULT_DROPPED') return 'info';
      if (failure.code !== 'OUTCOME_UNKNOWN') return requestId === undefined ? 'fail' : 'info';
      if (repeatsLeft === 0) return 'info';
      requestId = failure.requestId;
      await scheduler.sleep(random.clients.between(0, PAUSE_MS_MAX));
    }
  }

  /** Repeats a write until it succeeds, fails for good, or fails in a way that `isFinal` accepts. */
  async submitUntilAnswered(
    command: ClientCommand,
    waitToRetry: () => Promise<void>,
    isFinal = (_failure: Failure): boolean => false,
  ): Promise<Outcome> {
    for (let requestId: string | undefined; ; await waitToRetry()) {
      const outcome = await this.#call(command, requestId);
      if (outcome.ok || isFinal(outcome.failure) || isPermanent(outcome.failure)) return outcome;
      const { failure, cause } = outcome;
      // No repeat can succeed until the cluster's time has reached the birth of the client ID.
      if (cause !== undefined && bornTooLateMs(cause) !== undefined) return { ok: false, failure: cause };
      if (failure.code === 'OUTCOME_UNKNOWN') requestId = failure.requestId;
    }
  }

  /** Ends its process. The next call starts another. */
  close(): void {
    this.#process?.close();
    this.#process = undefined;
  }

  async #read(key: string): Promise<Ending> {
    const type = this.#world.random.clients.chance(0.8) ? 'get' : 'meta';
    const outcome = await this.#call({ type, id: key, stale: false });
    if (!outcome.ok) {
      return outcome.failure.code === 'NOT_FOUND' ? { status: 'ok', output: absent } : { status: 'fail' };
    }
    const { answer } = outcome;
    if (!('data' in answer)) return { status: 'ok', output: { ok: true, rev: answer.revision } };
    return { status: 'ok', output: { ok: true, value: valueIn(answer.data), rev: answer.metadata.revision } };
  }

  async #write(command: ClientCommand): Promise<Ending> {
    const submitted = await this.submit(command);
    return typeof submitted === 'string'
      ? { status: submitted }
      : { status: 'ok', output: outputOf(command, submitted) };
  }

  #call<R extends Request>(request: R, requestId?: string): Promise<Outcome<Answers[R['type']]>> {
    const { counts, random } = this.#world;
    counts[requestId === undefined ? 'operations' : 'repeatedRequests'] += 1;
    if (this.#machines.length > 1 && this.#process?.isIdle && random.clients.chance(RESTART_CHANCE)) this.close();
    this.#process ??= new ClientProcess(this.#world, this.#machines);
    return this.#process.call(request, random.clients.between(TIMEOUT_MS_MIN, TIMEOUT_MS_MAX), requestId);
  }
}

function describe(ending: Ending): string {
  if (ending.status !== 'ok') return ending.status === 'info' ? 'unknown' : 'refused';
  const { ok, rev, value, deleted } = ending.output;
  const parts = [ok ? 'ok' : 'not met'];
  if (value !== undefined) parts.push(value);
  if (rev !== undefined) parts.push(`revision ${rev}`);
  if (deleted !== undefined) parts.push(`${deleted} deleted`);
  return parts.join(', ');
}
