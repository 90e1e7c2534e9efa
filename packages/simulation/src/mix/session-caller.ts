import { Requester } from '@holdfast/frontend';
import {
  type Answers,
  checkCommand,
  checkQuery,
  cleanReason,
  createdInFutureMs,
  type EventCursor,
  type Failure,
  idsOf,
  isRequestError,
  isRetryable,
  isWrite,
  type ListItem,
  limits,
  mayBeApplied,
  type Request,
  type RequestOf,
} from '@holdfast/protocol';
import { Violation } from '../invariants/violation.ts';
import { matches, show } from '../model/compare.ts';
import { acknowledgedBy } from '../model/deletions.ts';
import { isWithin, type Position } from '../model/history.ts';
import { type Account, nameOfCommand } from '../model/ledger.ts';
import { checkEvents, checkListing, checkResponse, type Window } from '../model/replies.ts';
import { withRequester } from '../redis/simulated-target.ts';
import { ClientProcess, chooseMachine, type Outcome, outcomeOf } from '../workload/native-client.ts';
import { beginWindow, type Caller, type CallerPorts } from './caller.ts';
import { sessionRequests } from './session-requests.ts';
import type { Shape } from './shape.ts';

const timeoutsMs = [10, 30, 100, 300, 1_000, 3_000, null];
/** Failures that reveal a session's state, which the model must therefore explain. */
const verdicts = ['NOT_FOUND', 'CONFLICT', 'USER_LIMIT'];
/** Writes that can create a session. */
const creators = ['store', 'increment', 'regenerate', 'txn', 'load-members'];
/** Failures that mean that the cluster has discarded old watch events, a client's deduplication state or a cached result. */
const expirations = ['COMPACTED', 'CLIENT_EXPIRED', 'RESULT_DROPPED'];

interface Call {
  readonly request: Request;
  readonly account: Account | undefined;
  readonly outcome: Outcome;
  readonly window: Window;
  /** An earlier attempt ended with an unknown outcome. */
  readonly isRepeat: boolean;
  /** Set only for a native client. */
  readonly process: ClientProcess | undefined;
}

/** An application that uses the native client, or calls a node's request service as the HTTP listener does. */
export class SessionCaller implements Caller {
  readonly #ports: CallerPorts;
  readonly #isHttp: boolean;
  readonly #choosesIds: boolean;
  /** The request timeouts to pick from. Null selects the default, which grows with the election timeout. */
  readonly #timeoutsMs: readonly (number | null)[];
  /** Writes whose outcome is unknown. */
  readonly #abandoned: Call[] = [];
  /** Successful writes whose request IDs this caller chose. */
  readonly #completed: { readonly request: Request; readonly requestId: string; readonly outcome: Outcome }[] = [];
  /** A request ID without its sequence number. */
  #idPrefix: string | undefined;
  #sequence = 0;
  #reasons = 0;
  #process: ClientProcess | undefined;
  #cursor: EventCursor | null = null;

  constructor(ports: CallerPorts, kind: 'native' | 'http' | 'http with IDs') {
    this.#ports = ports;
    this.#isHttp = kind !== 'native';
    this.#choosesIds = kind === 'http with IDs';
    this.#timeoutsMs = timeoutsMs.slice(ports.inputs.random.below(timeoutsMs.length));
  }

  leave(): void {
    this.#idPrefix = undefined;
    if (this.#process?.isIdle !== true) return;
    this.#process.close();
    this.#process = undefined;
  }

  abandon(): boolean {
    if (this.#process === undefined) return false;
    this.#process.crash();
    this.#process = undefined;
    return true;
  }

  burst(size: number, { operations }: Shape): Promise<boolean> {
    const { inputs, principal } = this.#ports;
    if (this.#completed.length > 0) void this.#repeatOldWrite();
    const draw = (): Request => sessionRequests[inputs.random.pick(operations)](inputs.begin(principal.scope));
    return this.run(Array.from({ length: size }, draw));
  }

  /** Sends and checks the requests. Resolves to true if fewer than half ended in a retryable failure. */
  async run(requests: readonly Request[], requestId?: string): Promise<boolean> {
    const calls = await Promise.all(requests.filter(isValid).map((request) => this.#call(request, requestId)));
    // The history position of each session's last write. A native client's later requests for that session must take
    // effect after that write.
    const written = new Map<string, Position>();
    for (const call of calls) {
      if (call === undefined) continue;
      const ids = this.#isHttp || call.isRepeat || call.request.type === 'read-members' ? [] : idsIn(call.request);
      const from = Math.max(call.window.from, ...ids.map((id) => written.get(id) ?? 0));
      const position = this.#check({ ...call, window: { ...call.window, from } });
      if (call.account !== undefined && position !== undefined) for (const id of ids) written.set(id, position);
      if (call.process !== undefined && !call.isRepeat) this.#fence(call);
    }
    return (
      2 * calls.filter((call) => call?.outcome.ok === false && isRetryable(call.outcome.failure)).length <
      requests.length
    );
  }

  /** Once a native client has deleted a session, no write that it had abandoned may bring it back. */
  #fence(call: Call): void {
    const { request, outcome, process, window } = call;
    if (!outcome.ok) {
      if (creators.includes(request.type) && outcome.failure.code === 'OUTCOME_UNKNOWN') this.#abandoned.push(call);
      return;
    }
    const deletions =
      request.type === 'regenerate' ? [{ id: request.id }] : acknowledgedBy(request, outcome.answer, undefined);
    for (const write of this.#abandoned.filter((other) => other.process === process)) {
      // Deleting all of a user's sessions does not wait for pending writes, so it blocks only those abandoned before it
      // was sent.
      const user = write.request.type === 'store' && write.window.to < window.from ? write.request.user : null;
      if (deletions.some((each) => ('id' in each ? idsIn(write.request).includes(each.id) : each.user === user)))
        write.account?.fence(window.to);
    }
  }

  /** Resends a completed write, whose cached response may be gone. The model detects if it is applied again. */
  async #repeatOldWrite(): Promise<void> {
    const { request, requestId, outcome } = this.#ports.inputs.random.pick(this.#completed);
    this.#ports.world.counts.repeatedRequests += 1;
    const again = await this.#send(request, requestId);
    if (again.ok && !matches(outcome, again))
      throw new Violation('commands once', `${requestId} returned ${show(outcome)}, and then ${show(again)}`);
  }

  newRequestId(): string {
    const { random, state } = this.#ports.inputs;
    if (this.#idPrefix === undefined) {
      // Include the time to keep the ID unique: a workload that restarts after a recovery draws the same random bytes.
      const clientId = Buffer.from(random.bytes(16));
      clientId.writeDoubleBE(this.#ports.world.scheduler.nowMs, 8);
      this.#idPrefix = `${clientId.toString('hex')}:${state.timeMs}`;
    }
    return `${this.#idPrefix}:${++this.#sequence}`;
  }

  /** Sends a request, and may retry an unknown outcome. Returns undefined instead if an identical write is pending. */
  async #call(given: Request, givenId: string | undefined): Promise<Call | undefined> {
    const { world, inputs, principal, name } = this.#ports;
    const request = given.type === 'watch' ? { ...given, from: this.#cursor } : given;
    const reason = this.#nextReason();
    const sender = { by: principal.name, reason: reason ?? null };
    const account = isWrite(request)
      ? world.model.open(nameOfCommand(request, principal.scope), sender, () => show(request))
      : undefined;
    if (isWrite(request) && account === undefined) return undefined;
    world.counts.operations += 1;
    world.trace.line(name, () => `sends ${show(request)}`);
    const endWindow = beginWindow(world);
    const requestId = this.#choosesIds && account !== undefined ? this.newRequestId() : givenId;
    const sent = request.type === 'list' ? this.#listAll(request) : this.#send(request, requestId, reason);
    const process = this.#process;
    let outcome = await sent;
    let isRepeat = false;
    while (
      !outcome.ok &&
      outcome.failure.code === 'OUTCOME_UNKNOWN' &&
      outcome.failure.requestId &&
      inputs.random.chance(0.6)
    ) {
      isRepeat = true;
      world.counts.repeatedRequests += 1;
      if (inputs.random.chance(0.3)) this.leave();
      outcome = await this.#send(request, outcome.failure.requestId, reason);
    }
    world.trace.line(name, () => `gets ${show(outcome)} for ${request.type}`);
    if (requestId !== undefined && outcome.ok) this.#completed.push({ request, requestId, outcome });
    return { request, account, outcome, window: endWindow(), isRepeat, process };
  }

  /** No reason, a short one and one of the greatest size, in turn. Each names its call. */
  #nextReason(): string | undefined {
    const reason = `${this.#ports.name} ${++this.#reasons} `;
    return [undefined, reason, cleanReason(reason + '"é🎉'.repeat(20))][this.#reasons % 3];
  }

  #send(request: Request, requestId?: string, reason?: string): Promise<Outcome> {
    const { world, machines, inputs, principal, token } = this.#ports;
    const timeoutMs = inputs.random.pick(this.#timeoutsMs) ?? undefined;
    if (!this.#isHttp) {
      this.#process ??= new ClientProcess(world, machines, token, inputs.random.pick([2, 1_024, 1_024]));
      return this.#process.call(request, timeoutMs, requestId, reason);
    }
    const options = { ...(timeoutMs !== undefined && { timeoutMs }), ...(requestId && { requestId }), reason };
    const machine = chooseMachine(machines, inputs.random);
    return outcomeOf(
      withRequester(machine, ({ service }) => new Requester(service, principal).execute(request, options)),
    );
  }

  async #listAll(query: RequestOf<'list'>): Promise<Outcome> {
    const items: ListItem[] = [];
    for (let cursor: string | null = null; ;) {
      const outcome: Outcome = await this.#send({ ...query, cursor });
      if (!outcome.ok) return outcome;
      const page = outcome.answer as Answers['list'];
      items.push(...page.items);
      if (page.cursor === null) return { ok: true, answer: { items } };
      ({ cursor } = page);
    }
  }

  /** Checks a call against the model. Returns the history position at which it took effect, if known. */
  #check({ request, account, outcome, window, isRepeat }: Call): Position | undefined {
    const { world, principal } = this.#ports;
    const { model, counts } = world;
    const { scope } = principal;
    if (!outcome.ok && !this.#isVerdict(request, outcome.failure)) {
      const { failure } = outcome;
      if (failure.code === 'COMPACTED') this.#cursor = null;
      if (failure.code === 'NO_SPACE') counts.noSpace += 1;
      if (account !== undefined) counts[mayBeApplied(failure) ? 'unknown' : 'refusedWrites'] += 1;
      account?.end(isRepeat || mayBeApplied(failure), () => show(failure));
      return undefined;
    }
    if (idsIn(request).some((id) => !isWithin(scope, id)) || (principal.role === 'read' && account !== undefined))
      throw new Violation('scopes hold', `${principal.name} gets ${show(outcome)} for ${show(request)}`);
    counts[account === undefined ? 'reads' : 'acknowledged'] += 1;
    const result = outcome.ok ? outcome.answer : undefined;
    if (request.type === 'list') checkListing(model, request.filter, (result as Answers['list']).items, window, scope);
    else if (request.type === 'count')
      checkListing(model, request.filter, (result as Answers['count']).count, window, scope);
    else if (request.type === 'watch') {
      checkEvents(model, request, result as Answers['watch'], scope);
      this.#cursor = (result as Answers['watch']).next;
    } else if (request.type === 'stats')
      checkListing(model, {}, (result as Answers['stats']).totalSessions, window, scope);
    else if ('stale' in request && request.stale) {
      if (outcome.ok) checkResponse(model, request, outcome, { ...window, from: 0, earliestMs: 0 });
    } else if (request.type !== 'cleanup') {
      const position = checkResponse(model, request, outcome, window, scope, account);
      if (outcome.ok || outcome.failure.code === 'NOT_FOUND')
        model.oracle.acknowledged(acknowledgedBy(request, result, scope), window);
      return position;
    }
    return undefined;
  }

  /** Whether a failure, such as CONFLICT, must match the model. All other failures are refusals or unknown outcomes. */
  #isVerdict(request: Request, failure: Failure): boolean {
    const { principal, isCalm } = this.#ports;
    const isUnjustified = isCalm
      ? !this.#mayRefuse(request, failure)
      : failure.code === 'FORBIDDEN' && principal.role === 'root';
    if (isUnjustified) throw new Violation('valid writes succeed', `${show(request)} fails with ${show(failure)}`);
    if (failure.code !== 'VALIDATION') return verdicts.includes(failure.code);
    return isWrite(request) && createdInFutureMs(failure) === undefined;
  }

  /** Whether a healthy cluster may have a reason for this failure. */
  #mayRefuse(request: Request, failure: Failure): boolean {
    const { principal, world, hasQuota } = this.#ports;
    const { thresholds, inputBytesMax } = world.profile;
    const ids = idsIn(request);
    switch (failure.code) {
      case 'FORBIDDEN':
        if (principal.role === 'root') return false;
        return request.type === 'load-members' || ids.length === 0 || ids.some((id) => !isWithin(principal.scope, id));
      case 'QUOTA_EXCEEDED':
        return hasQuota;
      case 'TOO_LARGE':
        return (
          request.type === 'txn' || 'sessions.commandWorkBytes' in thresholds || inputBytesMax === limits.valueBytesMax
        );
      case 'NOT_SUPPORTED':
        // The key may have become a stream, which `read-members` refuses if `entriesOnly` is omitted.
        return request.type === 'read-members' && request.entriesOnly === undefined;
      case 'VALIDATION':
        return isWrite(request) || request.type === 'read-members';
      default:
        return isRetryable(failure) || [...verdicts, ...expirations].includes(failure.code);
    }
  }
}

function idsIn(request: Request): readonly string[] {
  return isWrite(request) ? idsOf(request) : 'id' in request ? [request.id] : [];
}

/** Whether the request passes validation. Some random combinations of inputs exceed a limit. */
export function isValid(request: Request): boolean {
  try {
    if (isWrite(request)) checkCommand(request);
    else checkQuery(request);
    return true;
  } catch (error) {
    if (!isRequestError(error)) throw error;
    return false;
  }
}
